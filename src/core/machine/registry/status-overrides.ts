/**
 * Status and weight overrides. They are stored under `/quorate/mark/` and `/quorate/weight/`, separately from the
 * registration, and last until an operator clears them or the instance has been gone for a day, or for a year in
 * maintenance mode (the status DOWN). Each override is attached to an internal lease, which is renewed while the instance
 * is listed and once more when it is removed.
 */
import { assert } from '../../../base/assert.js';
import { type Key, NO_LEASE } from '../../../base/ids.js';
import { objectBytes } from '../../../base/json/json-object.js';
import { instanceOverrideRoots, REGISTRY_ROOT, statusOverrideKey, weightKey } from '../../model/registry-keys.js';
import { INSTANCE_OVERRIDE_RETENTION_MS, MAINTENANCE_RETENTION_MS } from '../bounds.js';
import type { KeyEntry } from '../kv/key-index.js';
import { grant } from '../leases/grant.js';
import type { Lease } from '../leases/leases.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import { parseStatusOverride, type StatusOverride, statusOverrideJson } from './instance-status-json.js';
import { parseWeightOverride, type WeightOverride } from './instance-weight-json.js';

/** @param instance the instance's registry key */
export function statusOverrideOf({ keys }: Parts, instance: Key): StatusOverride | undefined {
  const entry = keys.index.get(statusOverrideKey(instance));
  return entry?.live ? parseStatusOverride(keys.newest(entry).value) : undefined;
}

/** Sets the override in the open revision, or clears it if `override` is undefined. */
export function setStatusOverride(parts: Parts, instance: Key, override: StatusOverride | undefined): void {
  const isMaintenance = override?.status === 'DOWN' && parts.level >= replaySince.lastingMaintenance;
  const retentionMs = isMaintenance ? MAINTENANCE_RETENTION_MS : INSTANCE_OVERRIDE_RETENTION_MS;
  writeRecord(parts, statusOverrideKey(instance), override && statusOverrideJson(override), retentionMs);
}

export function weightOverrideOf({ keys }: Parts, instance: Key): WeightOverride | undefined {
  const entry = keys.index.get(weightKey(instance));
  return entry?.live ? parseWeightOverride(keys.newest(entry).value) : undefined;
}

/** Sets the weight override in the open revision, or clears it. */
export function setWeightOverride(parts: Parts, instance: Key, override: WeightOverride | undefined): void {
  writeRecord(parts, weightKey(instance), override && objectBytes({ ...override }), INSTANCE_OVERRIDE_RETENTION_MS);
}

function writeRecord(parts: Parts, key: Key, json: Uint8Array | undefined, retentionMs: number): void {
  const { keys, leases } = parts;
  const entry = keys.index.get(key);
  const lease = entry?.live ? leases.get(entry.lease) : undefined;
  const isKept = json !== undefined && (parts.level < replaySince.lastingMaintenance || lease?.ttlMs === retentionMs);
  if (json !== undefined) keys.put(key, json, (isKept && lease ? lease : createOverrideLease(parts, retentionMs)).id);
  else if (entry?.live) keys.delete(key, entry);
  if (lease !== undefined && !isKept) leases.remove(lease);
}

function createOverrideLease(parts: Parts, retentionMs: number): Lease {
  const granted = grant(parts, NO_LEASE, retentionMs, 'machine');
  assert(granted.kind === 'granted', 'the override retention time must be positive');
  return granted.lease;
}

/**
 * Deletes a leased key in the open revision. If the key is an instance, restarts the retention period of its overrides.
 */
export function deleteLeased(parts: Parts, key: Key, entry: KeyEntry): void {
  parts.keys.delete(key, entry);
  if (!key.startsWith(REGISTRY_ROOT)) return;
  renewOverride(parts, statusOverrideKey(key));
  renewOverride(parts, weightKey(key));
}

function renewOverride({ keys, leases, clock }: Parts, key: Key): void {
  const entry = keys.index.get(key);
  const lease = entry?.live ? leases.get(entry.lease) : undefined;
  if (lease !== undefined) leases.renew(lease, clock);
}

/**
 * Called when an internal lease is due. Renews it and returns true if it belongs to the override of a listed instance.
 */
export function renewIfListed(parts: Parts, lease: Lease): boolean {
  const [key] = lease.keys;
  const root = instanceOverrideRoots.find((each) => key?.startsWith(each));
  if (!key || !root) return false;
  if (!parts.keys.index.get(`${REGISTRY_ROOT}${key.slice(root.length)}` as Key)?.live) return false;
  renewOverride(parts, key);
  return true;
}
