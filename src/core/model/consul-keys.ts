/** Where Consul's API keeps the records that decide who may renew its leases. The others are in protocols/consul/names.ts. */
export const consulRoot = '/quorate/consul/';

/** Who holds a key, on the lease of the session. */
export const lockRoot = `${consulRoot}lock/`;
/** Nobody else may lock the key; on a lease that outlives the session by its lock delay. */
export const delayRoot = `${consulRoot}delay/`;
export const sessionRoot = `${consulRoot}session/`;
/** Empty records on the leases of sessions. One keeps the lease of the lock delay from being revoked as unused. */
export const claimRoot = `${consulRoot}claim/`;
/** By node and id: the key of the instance that has a check; empty for a check of the node. */
export const checkRoot = `${consulRoot}check/`;
/** By node and id, on a lease while a service says in time that it is well. */
export const ttlRoot = `${consulRoot}ttl/`;
