/**
 * What the state takes of a member's memory. Values are on disk, and a cache of fixed size holds some of them; what grows with the data is the index of
 * keys and versions, the leases, and what members keep of each instance to check it and to answer DNS.
 *
 * Reckoned from what there is, never measured: so all members come to the same number at the same entry, and after a restart, too. The costs are upper
 * ones, measured with Node 20 on 64 bits; test/core/machine/footprint.test.ts holds them to what V8 really needs.
 *
 * These flat charges must not rise: an upgrade would make a cluster near its quota full. Large records pay more in surcharge.ts.
 */

import { REGISTRY_ROOT } from '../model/registry-keys.js';
import { type Acl, OPEN_ACL } from '../model/znode-acl.js';

/** A key beside its characters: with its entry, its places in both maps, and the version that its deletion will add. So deletions never need room. */
const KEY_BYTES = 300;
/** A version that is kept beside the newest one of its key. */
const VERSION_BYTES = 64;
export const LEASE_BYTES = 400;
/** A key that hangs on a lease. */
export const LEASED_KEY_BYTES = 64;
/** An instance beside its key and lease. */
const INSTANCE_BYTES = 2_048;
/** A znode: its record, an entry of its ACL, its place among its siblings, and the set of its children. */
const ZNODE_BYTES = 320;
const ACL_ENTRY_BYTES = 200;
export const CHILD_BYTES = 64;
export const PARENT_BYTES = 300;

export interface Contents {
  /** Keys of which a version is kept, those of them that exist, and their characters. */
  readonly keys: number;
  readonly live: number;
  readonly characters: number;
  /** Versions that are kept beside the newest ones. */
  readonly older: number;
  readonly leases: number;
  readonly leased: number;
  readonly instances: number;
}

/** Bytes. */
export function memoryOf({ keys, live, characters, older, leases, leased, instances }: Contents): number {
  return (
    keys * KEY_BYTES +
    characters +
    // A key that is deleted has the version that was reckoned with its birth.
    (older - (keys - live)) * VERSION_BYTES +
    leases * LEASE_BYTES +
    leased * LEASED_KEY_BYTES +
    instances * INSTANCE_BYTES
  );
}

/** Of a key with one version, and of the instance that it may be. */
export function memoryOfKey(key: string): number {
  return KEY_BYTES + key.length + (key.startsWith(REGISTRY_ROOT) ? INSTANCE_BYTES + LEASED_KEY_BYTES : 0);
}

export function memoryOfZnode(path: string, acl: Acl): number {
  let bytes = ZNODE_BYTES + path.length;
  if (acl !== OPEN_ACL) for (const { scheme, id } of acl) bytes += ACL_ENTRY_BYTES + 2 * (scheme.length + id.length);
  return bytes;
}

/** Bytes of it, at least, that a compaction gives back: keys that are deleted, and versions that were replaced. */
export function historyOf({ keys, live, older }: Pick<Contents, 'keys' | 'live' | 'older'>): number {
  return (keys - live) * KEY_BYTES + Math.max(0, older - (keys - live)) * VERSION_BYTES;
}
