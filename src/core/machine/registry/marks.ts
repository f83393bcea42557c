/**
 * Marks of operators. What an operator has set of an instance is kept under `/quorate/mark/`, apart from its registration, until he ends it or the instance has
 * been gone for a day: each mark hangs on a lease of the machine that begins anew while the instance is listed, and when it leaves the list.
 */
import { assert } from '../../../base/assert.js';
import { type Key, NO_LEASE } from '../../../base/ids.js';
import { MARK_ROOT, markKey, REGISTRY_ROOT } from '../../model/registry-keys.js';
import { MARK_KEPT_MS } from '../bounds.js';
import type { KeyEntry } from '../kv/key-index.js';
import { grant } from '../leases/grant.js';
import type { Lease } from '../leases/leases.js';
import type { Parts } from '../parts.js';
import { markJson, parseMark, type StatusMark } from './instance-status-json.js';

/** @param instance its key in the registry */
export function markOf({ keys }: Parts, instance: Key): StatusMark | undefined {
  const entry = keys.index.get(markKey(instance));
  return entry?.live ? parseMark(keys.newest(entry).value) : undefined;
}

/** In the revision that is being made. Undefined: the mark ends. */
export function setMark(parts: Parts, instance: Key, mark: StatusMark | undefined): void {
  const { keys, leases } = parts;
  const key = markKey(instance);
  const entry = keys.index.get(key);
  const lease = entry?.live ? leases.get(entry.lease) : undefined;
  if (mark !== undefined) keys.put(key, markJson(mark), (lease ?? leaseOfMark(parts)).id);
  else if (entry?.live) {
    keys.delete(key, entry);
    if (lease !== undefined) leases.remove(lease);
  }
}

function leaseOfMark(parts: Parts): Lease {
  const granted = grant(parts, NO_LEASE, MARK_KEPT_MS, 'machine');
  assert(granted.kind === 'granted', 'a day is a positive time');
  return granted.lease;
}

/** Deletes a key of a lease, in the revision that is being made. If it is that of an instance, its mark has a day from now on. */
export function deleteLeased(parts: Parts, key: Key, entry: KeyEntry): void {
  parts.keys.delete(key, entry);
  if (key.startsWith(REGISTRY_ROOT)) keepOn(parts, markKey(key));
}

function keepOn({ keys, leases, clock }: Parts, mark: Key): void {
  const entry = keys.index.get(mark);
  const lease = entry?.live ? leases.get(entry.lease) : undefined;
  if (lease !== undefined) leases.renew(lease, clock);
}

/** A lease of the machine is due: whether it is that of a mark whose instance is listed, and has begun anew. */
export function isKeptOn(parts: Parts, lease: Lease): boolean {
  const [mark] = lease.keys;
  if (!mark?.startsWith(MARK_ROOT)) return false;
  if (!parts.keys.index.get(`${REGISTRY_ROOT}${mark.slice(MARK_ROOT.length)}` as Key)?.live) return false;
  keepOn(parts, mark);
  return true;
}
