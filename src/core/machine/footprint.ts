/**
 * Memory accounting for the quota. Values live on disk behind a fixed-size cache. The memory that grows with the data
 * is the key and version index, the leases, and the per-instance state for health checks and DNS.
 *
 * The size is computed from record counts and never measured, so all members get the same number at the same log index,
 * even after a restart. The costs are upper bounds measured with 64-bit Node 20. test/core/machine/footprint.isolated.long.test.ts
 * checks them against V8's real usage.
 *
 * Never raise these flat charges: an upgrade would push a nearly full cluster over its quota. Large records pay extra
 * in surcharge.ts.
 */

import { REGISTRY_ROOT } from '../model/registry-keys.js';
import { type Acl, OPEN_ACL } from '../model/znode-acl.js';

/**
 * The cost of a key, excluding its characters: its index entry, its slots in both maps, and its future tombstone.
 * Prepaying the tombstone means that a delete never needs quota.
 */
const KEY_BYTES = 300;
/** The cost of each retained version other than a key's newest. */
const VERSION_BYTES = 64;
export const LEASE_BYTES = 400;
/** The extra cost of a key that is attached to a lease. */
export const LEASED_KEY_BYTES = 64;
/** The cost of a service instance, excluding its key and lease. */
const INSTANCE_BYTES = 2_048;
/** The costs of a znode's record, one ACL entry, its slot in its parent's child set, and its own child set. */
const ZNODE_BYTES = 320;
const ACL_ENTRY_BYTES = 200;
export const CHILD_BYTES = 64;
export const PARENT_BYTES = 300;
/** The cost of a znode's link to an instance, with its entry in the index of links. */
const LINK_BYTES = 320;

export interface FootprintCounts {
  /** The number of indexed keys (including deleted ones), the number of live keys, and the total length of all keys. */
  readonly keys: number;
  readonly live: number;
  readonly characters: number;
  /** The number of retained versions, not counting each key's newest. */
  readonly older: number;
  readonly leases: number;
  readonly leased: number;
  readonly instances: number;
}

/** Returns the accounted memory in bytes. */
export function memoryOf({ keys, live, characters, older, leases, leased, instances }: FootprintCounts): number {
  return (
    keys * KEY_BYTES +
    characters +
    // A deleted key's tombstone was already paid for in KEY_BYTES.
    (older - (keys - live)) * VERSION_BYTES +
    leases * LEASE_BYTES +
    leased * LEASED_KEY_BYTES +
    instances * INSTANCE_BYTES
  );
}

/** Returns the cost of a key with one version, plus the instance cost if it is a registry key. */
export function memoryOfKey(key: string): number {
  return KEY_BYTES + key.length + (key.startsWith(REGISTRY_ROOT) ? INSTANCE_BYTES + LEASED_KEY_BYTES : 0);
}

export function memoryOfZnode(path: string, acl: Acl): number {
  let bytes = ZNODE_BYTES + path.length;
  if (acl !== OPEN_ACL) for (const { scheme, id } of acl) bytes += ACL_ENTRY_BYTES + 2 * (scheme.length + id.length);
  return bytes;
}

export function memoryOfLink(instance: string): number {
  return LINK_BYTES + instance.length;
}

/** Returns a lower bound on the bytes that a compaction would reclaim from deleted keys and superseded versions. */
export function historyBytesOf({ keys, live, older }: Pick<FootprintCounts, 'keys' | 'live' | 'older'>): number {
  return (keys - live) * KEY_BYTES + Math.max(0, older - (keys - live)) * VERSION_BYTES;
}
