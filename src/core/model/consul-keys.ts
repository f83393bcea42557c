/**
 * Key prefixes of the Consul records that lease permissions, quotas and edits of raw keys depend on. The rest are in
 * protocols/consul/names.ts.
 */
export const consulRoot = '/quorate/consul/';

/** Holds a KV entry's flags and lock index, when either is nonzero. */
export const itemRoot = `${consulRoot}item/`;
export const eventRoot = `${consulRoot}event/`;
/** Records which session holds the lock on a key. Attached to the session's lease. */
export const lockRoot = `${consulRoot}lock/`;
/** Blocks other sessions from locking a key. Attached to a lease that outlives the session by its lock delay. */
export const delayRoot = `${consulRoot}delay/`;
/** The records that accompany a KV entry, each under its root followed by the entry's key. */
export const companionRoots = [itemRoot, lockRoot, delayRoot];
/** Holds one record for each member that serves a mount, by prefix and member ID. The value is the namespace. */
export const mountRoot = `${consulRoot}mount/`;
export const sessionRoot = `${consulRoot}session/`;
/** Empty records attached to session leases. One of them keeps the lock delay's lease from being revoked as unused. */
export const claimRoot = `${consulRoot}claim/`;
/** Maps a node and check id to the key of the check's instance. The value is empty for a node check. */
export const checkRoot = `${consulRoot}check/`;
/** One record per TTL check, by node and check id. Its lease expires when the service stops reporting in time. */
export const ttlRoot = `${consulRoot}ttl/`;
/** One record per live agent, by node name. Its lease expires when the agent stops sending heartbeats. */
export const agentRoot = `${consulRoot}agent/`;
