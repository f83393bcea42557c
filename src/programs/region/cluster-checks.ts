/** Checks at the start what would otherwise fail only during an outage, when the sync first writes. */
import { errorMessage } from '../../base/thrown.js';
import type { CallOptions } from '../../client/options.js';
import type { QuorateClient } from '../../client/quorate-client.js';
import type { NamedGrant } from '../../core/model/grant.js';
import { grantText } from '../../core/model/grant-text.js';
import { permissionsOf } from '../../terminal/auth/permissions.js';
import { CommandError, CommandExit, exitCodeOf } from '../../terminal/exit-codes.js';
import { isOutage } from '../reconcile/replica.js';

export interface Cluster {
  readonly client: QuorateClient;
  /** The cluster's name in messages. */
  readonly name: string;
  readonly needs: readonly NamedGrant[];
}

export interface ClusterState {
  readonly id: string;
  /** Tells apart clusters with the same name, which have the same ID. */
  readonly eraId: number;
  /** A message for each permission that the sync lacks. */
  readonly denials: readonly string[];
}

/** Resolves only if the cluster has a quorum. */
export async function inspect({ client, name, needs }: Cluster, options: CallOptions): Promise<ClusterState> {
  const [caller, { id, timelineId: eraId = 0 }] = await Promise.all([
    client.auth.whoAmI(options),
    client.cluster.identity(options),
  ]);
  const permissions = permissionsOf(caller);
  const who =
    caller.user === undefined ? 'an anonymous caller' : `${caller.token ? 'the token of ' : ''}${caller.user}`;
  const denials = needs
    .filter((grant) => !permissions.allows(grant))
    .map((grant) => `${who} lacks the permission "${grantText(grant)}" in ${name}`);
  return { id: id.toString(16), eraId, denials };
}

/** @throws Error that names the cluster, if it is unreachable or unfit for the sync */
export async function checkCluster(cluster: Cluster, options: CallOptions): Promise<ClusterState> {
  const state = await inspect(cluster, options).catch((error: unknown) => {
    if (isOutage(error)) throw error;
    throw new CommandError(`${cluster.name} rejects the sync: ${errorMessage(error)}`, exitCodeOf(error));
  });
  if (state.denials.length > 0) throw new CommandError(state.denials.join('; '), CommandExit.DENIED);
  return state;
}
