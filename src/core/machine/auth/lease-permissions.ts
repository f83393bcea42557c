/** As in etcd, renewing a lease, revoking it or attaching a key to it requires write permission for all of its keys. */

import { asBuffer } from '../../../base/bytes.js';
import type { Key, LeaseId, Principal } from '../../../base/ids.js';
import { agentRoot, checkRoot, claimRoot, companionRoots, sessionRoot, ttlRoot } from '../../model/consul-keys.js';
import { need, type RequiredPermission } from '../../model/grant.js';
import { instancePermission } from '../../model/instance-permission.js';
import type { Permissions } from '../../model/permissions.js';
import type { KeySpace } from '../kv/key-space.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import { type LeasedKeys, permissionForLeasedKey } from './leased-keys.js';

const maxCachedWriters = 8;

/**
 * Returns true if the lease is reserved for a user other than the caller. A ZooKeeper session always belongs to its
 * user. Other leases belong to their user only while they have no keys, as after another registration took over the
 * instance; once keys are attached, permissions on those keys decide. An empty session with an unknown user is reserved
 * for administrators.
 */
export function isForeignLease({ auth, leases }: Parts, id: LeaseId, principal: Principal): boolean {
  const lease = leases.get(id);
  if (!lease) return false;
  const isEmpty = lease.keys.size === 0;
  const isSession = lease.session !== undefined;
  if (lease.owner === undefined) return isSession && isEmpty;
  return (isSession || isEmpty) && lease.owner !== auth.holderOf(principal)?.user.id;
}

/** Returns the missing permission to revoke a lease or attach a key to it. A lease that does not exist is left for the command to report. */
export function missingForLease(
  permissions: Permissions,
  id: LeaseId,
  parts: Parts,
  principal: Principal,
): RequiredPermission | undefined {
  return missingForOwner(permissions, id, parts, principal) ?? missingForLeasedKeys(permissions, parts.leases.get(id));
}

/** Checks that the lease is not reserved for another user. */
function missingForOwner(
  permissions: Permissions,
  id: LeaseId,
  parts: Parts,
  principal: Principal,
): RequiredPermission | undefined {
  const isChecked = !permissions.isAdmin && parts.level >= replaySince.leaseOwners;
  return isChecked && isForeignLease(parts, id, principal) ? need.admin : undefined;
}

function missingForLeasedKeys(permissions: Permissions, lease: LeasedKeys | undefined): RequiredPermission | undefined {
  if (!lease || lease.writers?.includes(permissions)) return undefined;
  // Do not name the key: the caller may not be allowed to see it, and the iteration order differs between members.
  for (const key of lease.keys) if (!permissions.allows(permissionForLeasedKey(key))) return need.leasedKeys;
  if (lease.keys.size > 1) lease.writers = [permissions, ...(lease.writers ?? [])].slice(0, maxCachedWriters);
  return undefined;
}

/**
 * The lease of a Consul session, check or agent may be renewed by any caller with permission for it.
 * Revoking such a lease, or attaching keys to it outside the Consul API, requires an administrator.
 */
export function mayRenewLease(permissions: Permissions, id: LeaseId, parts: Parts, principal: Principal): boolean {
  if (missingForOwner(permissions, id, parts, principal)) return false;
  const lease = parts.leases.getClientLease(id);
  if (!lease || !missingForLeasedKeys(permissions, lease)) return true;
  for (const key of lease.keys) if (!permissions.allows(permissionToRenew(key, parts.keys))) return false;
  return true;
}

function permissionToRenew(key: Key, keys: KeySpace): RequiredPermission {
  if (key.startsWith(sessionRoot) || key.startsWith(claimRoot)) return need.session;
  if (key.startsWith(agentRoot)) return need.node(key.slice(agentRoot.length));
  for (const root of companionRoots) if (key.startsWith(root)) return need.keys('write', key.slice(root.length) as Key);
  if (!key.startsWith(ttlRoot)) return permissionForLeasedKey(key);
  const pointer = keys.index.get(`${checkRoot}${key.slice(ttlRoot.length)}` as Key);
  return pointer?.live
    ? instancePermission('register', asBuffer(keys.newest(pointer).value).toString() as Key)
    : need.admin;
}
