/**
 * Status overrides. An operator's override is stored under `/quorate/mark/`, separately from the registration. It lasts
 * until an operator clears it or the instance has been gone for a day. Each override is attached to an internal lease,
 * which is renewed while the instance is listed and once more when it is removed.
 */
import { assert } from '../../../base/assert.js';
import { type Key, NO_LEASE } from '../../../base/ids.js';
import { OVERRIDE_ROOT, overrideKey, REGISTRY_ROOT } from '../../model/registry-keys.js';
import { OVERRIDE_RETENTION_MS } from '../bounds.js';
import type { KeyEntry } from '../kv/key-index.js';
import { grant } from '../leases/grant.js';
import type { Lease } from '../leases/leases.js';
import type { Parts } from '../parts.js';
import { overrideJson, parseOverride, type StatusMark } from './instance-status-json.js';

/** @param instance the instance's registry key */
export function overrideOf({ keys }: Parts, instance: Key): StatusMark | undefined {
  const entry = keys.index.get(overrideKey(instance));
  return entry?.live ? parseOverride(keys.newest(entry).value) : undefined;
}

/** Sets the override in the open revision, or clears it if `mark` is undefined. */
export function setOverride(parts: Parts, instance: Key, mark: StatusMark | undefined): void {
  const { keys, leases } = parts;
  const key = overrideKey(instance);
  const entry = keys.index.get(key);
  const lease = entry?.live ? leases.get(entry.lease) : undefined;
  if (mark !== undefined) keys.put(key, overrideJson(mark), (lease ?? createOverrideLease(parts)).id);
  else if (entry?.live) {
    keys.delete(key, entry);
    if (lease !== undefined) leases.remove(lease);
  }
}

function createOverrideLease(parts: Parts): Lease {
  const granted = grant(parts, NO_LEASE, OVERRIDE_RETENTION_MS, 'machine');
  assert(granted.kind === 'granted', 'the override retention time must be positive');
  return granted.lease;
}

/**
 * Deletes a leased key in the open revision. If the key is an instance, restarts the retention period of its override.
 */
export function deleteLeased(parts: Parts, key: Key, entry: KeyEntry): void {
  parts.keys.delete(key, entry);
  if (key.startsWith(REGISTRY_ROOT)) renewOverride(parts, overrideKey(key));
}

function renewOverride({ keys, leases, clock }: Parts, mark: Key): void {
  const entry = keys.index.get(mark);
  const lease = entry?.live ? leases.get(entry.lease) : undefined;
  if (lease !== undefined) leases.renew(lease, clock);
}

/**
 * Called when an internal lease is due. Renews it and returns true if it belongs to the override of a listed instance.
 */
export function renewIfListed(parts: Parts, lease: Lease): boolean {
  const [mark] = lease.keys;
  if (!mark?.startsWith(OVERRIDE_ROOT)) return false;
  if (!parts.keys.index.get(`${REGISTRY_ROOT}${mark.slice(OVERRIDE_ROOT.length)}` as Key)?.live) return false;
  renewOverride(parts, mark);
  return true;
}
