/** Who keeps a lease alive, ends it or hangs a key on it decides about all its keys, and so must be allowed to write them (etcd). */

import { asBuffer } from '../../base/bytes.js';
import type { Key } from '../../base/ids.js';
import { checkRoot, claimRoot, delayRoot, lockRoot, sessionRoot, ttlRoot } from '../../model/consul-keys.js';
import { type Need, need } from '../../model/grant.js';
import { instanceNeed } from '../../model/instance-need.js';
import type { Rights } from '../../model/rights.js';
import type { KeySpace } from '../key-space.js';
import { isReserved } from '../reserved.js';

export interface LeasedKeys {
  readonly keys: ReadonlySet<Key>;
  /** Some that may write all its keys: without them each put would look at every key of its lease. No part of the state. */
  writers?: readonly Rights[];
}

const mostWriters = 8;

/** @param lease undefined: there is none, which the command will say */
export function lacksForLease(rights: Rights, lease: LeasedKeys | undefined): Need | undefined {
  if (!lease || lease.writers?.includes(rights)) return undefined;
  // Not which key: that is not the caller's to know, and members have them in different orders.
  for (const key of lease.keys) if (!rights.allows(needToHold(key))) return need.leasedKeys;
  if (lease.keys.size > 1) lease.writers = [rights, ...(lease.writers ?? [])].slice(0, mostWriters);
  return undefined;
}

export function onKeyLeased(lease: LeasedKeys, key: Key): void {
  lease.writers &&= lease.writers.filter((rights) => rights.allows(needToHold(key)));
}

/** Leases of Consul's sessions and checks are renewed by those whom they serve. To end them or add to them past that API is for administrators. */
export function mayRenewLease(rights: Rights, lease: LeasedKeys | undefined, keys: KeySpace): boolean {
  if (!lease || !lacksForLease(rights, lease)) return true;
  for (const key of lease.keys) if (!rights.allows(needToRenew(key, keys))) return false;
  return true;
}

function needToHold(key: Key): Need {
  return isReserved(key) ? instanceNeed('register', key) : need.keys('write', key);
}

function needToRenew(key: Key, keys: KeySpace): Need {
  if (key.startsWith(sessionRoot) || key.startsWith(claimRoot)) return need.session;
  for (const root of [lockRoot, delayRoot])
    if (key.startsWith(root)) return need.keys('write', key.slice(root.length) as Key);
  if (!key.startsWith(ttlRoot)) return needToHold(key);
  const pointer = keys.index.get(`${checkRoot}${key.slice(ttlRoot.length)}` as Key);
  return pointer?.live ? instanceNeed('register', asBuffer(keys.newest(pointer).value).toString() as Key) : need.admin;
}
