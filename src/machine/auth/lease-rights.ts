/** Who keeps a lease alive, ends it or hangs a key on it decides about all its keys, and so must be allowed to write them (etcd). */
import type { Key } from '../../base/ids.js';
import { type Need, need } from '../../model/grant.js';
import { REGISTRY_ROOT } from '../../model/registry-keys.js';
import type { Rights } from '../../model/rights.js';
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

function needToHold(key: Key): Need {
  if (!isReserved(key)) return need.keys('write', key);
  if (!key.startsWith(REGISTRY_ROOT)) return need.admin;
  const [namespace = '', service = ''] = key.slice(REGISTRY_ROOT.length).split('/');
  return need.service('register', namespace, service);
}
