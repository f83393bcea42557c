/** Set by `quorate up` and `quorate/testing`. An IPC channel alone proves nothing: process managers open one too. */
export const supervisedVariable = 'QUORATE_SUPERVISED';

/** Returns true if this member's parent starts all members of the cluster, and speaks the protocol below. */
export function isSupervised(): boolean {
  return process.env[supervisedVariable] === '1' && process.connected === true;
}

/** Set by `quorate/testing` for the first start of a cluster on new ports, which no member can have data of. */
export const newClusterVariable = 'QUORATE_NEW_CLUSTER';

export function isNewCluster(): boolean {
  return process.env[newClusterVariable] === '1';
}

/** Set by `quorate/testing` to the name of the master key that its cluster starts to use with the first secret. */
export const temporaryKeyVariable = 'QUORATE_TEMPORARY_KEY';

/**
 * The readiness query that `quorate up` sends to its members. It uses IPC because the client port may require a login.
 */
export const readyQuery = 'quorate: ready?';

/** The IPC message that asks a member to stop, on platforms where SIGTERM cannot be handled. */
export const stopRequest = 'quorate: stop';

export interface ReadyResponse {
  readonly term: number;
  /** The leader's name. Present only if a linearizable read has just succeeded. */
  readonly leader?: string | undefined;
}
