/**
 * Status overrides. An operator's override is stored under `/quorate/mark/`, separately from the registration. It lasts
 * until an operator clears it or the instance has been gone for a day. Each override is attached to an internal lease,
 * which is renewed while the instance is listed and once more when it is removed.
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

/** @param instance the instance's registry key */
export function markOf({ keys }: Parts, instance: Key): StatusMark | undefined {
  const entry = keys.index.get(markKey(instance));
  return entry?.live ? parseMark(keys.newest(entry).value) : undefined;
}

/** Sets the override in the open revision, or clears it if `mark` is undefined. */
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
  assert(granted.kind === 'granted', 'the override retention time must be positive');
  return granted.lease;
}

/**
 * Deletes a leased key in the open revision. If the key is an instance, restarts the retention period of its override.
 */
export function deleteLeased(parts: Parts, key: Key, entry: KeyEntry): void {
  parts.keys.delete(key, entry);
  if (key.startsWith(REGISTRY_ROOT)) keepOn(parts, markKey(key));
}

function keepOn({ keys, leases, clock }: Parts, mark: Key): void {
  const entry = keys.index.get(mark);
  const lease = entry?.live ? leases.get(entry.lease) : undefined;
  if (lease !== undefined) leases.renew(lease, clock);
}

/**
 * Called when an internal lease is due. Renews it and returns true if it belongs to the override of a listed instance.
 */
export function isKeptOn(parts: Parts, lease: Lease): boolean {
  const [mark] = lease.keys;
  if (!mark?.startsWith(MARK_ROOT)) return false;
  if (!parts.keys.index.get(`${REGISTRY_ROOT}${mark.slice(MARK_ROOT.length)}` as Key)?.live) return false;
  keepOn(parts, mark);
  return true;
}
