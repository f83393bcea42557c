/** Collects the facts from a member that cannot list conditions itself. */
import type { Facts } from '../../base/conditions/table.js';
import { isDenial, QuorateError } from '../../base/errors.js';
import { since } from '../../base/levels.js';
import { covers } from '../../core/model/evacuation.js';
import { getRegion } from '../../programs/region/region-client.js';
import { type SyncStatus, statusOfSyncs } from '../../programs/region/status.js';
import { CommandError } from '../../terminal/exit-codes.js';
import type { Session } from '../../terminal/session.js';

type Cluster = Pick<Session, 'client' | 'connection'>;

/** Each part is read by itself, so that one failure does not hide the others. A part that is denied is omitted. */
export async function factsOfOlderMember(
  cluster: Cluster,
  { level, hasQuorum }: { readonly level: number; readonly hasQuorum: boolean },
): Promise<{ facts: Partial<Facts>; failure: string | undefined }> {
  let failure: string | undefined;
  const onFailure = (error: unknown): undefined => {
    if (!(error instanceof QuorateError || error instanceof CommandError)) throw error;
    if (error instanceof CommandError || !isDenial(error.reason)) failure ??= error.message;
  };
  const { policies } = cluster.client.config;
  const [freezes, tokens = [], syncs = []] = await Promise.all([
    level >= since.freezes ? policies.freezes({ consistency: 'serializable' }).catch(onFailure) : [],
    hasQuorum && level >= since.tokenExpiry ? expiringTokens(cluster).catch(onFailure) : [],
    hasQuorum ? regionSyncs(cluster).catch(onFailure) : [],
  ]);
  return { facts: { ...(freezes && { freezes }), tokens, syncs }, failure };
}

/** A token may not list tokens unless it has `admin`, but it can see itself. */
async function expiringTokens({ client: { auth } }: Cluster): Promise<Facts['tokens']> {
  const { enabled, token } = await auth.whoAmI();
  const all = enabled && token && !token.permissions.includes('admin') ? [token] : await auth.tokens();
  return all
    .filter(({ expiring }) => expiring)
    .map(({ user, name, expiresAt }) => ({ user, name, expiresAtMs: expiresAt.getTime() }));
}

/** @throws CommandError if a service that the caller may read is affected, but the caller may not read its whole sync */
async function regionSyncs({ client, connection }: Cluster): Promise<Facts['syncs']> {
  const region = await getRegion(connection, { withServices: true });
  const syncs = await statusOfSyncs(client, region).catch((error: unknown) => {
    const isDenied = error instanceof CommandError || (error instanceof QuorateError && isDenial(error.reason));
    if (!isDenied) throw error;
    if (region.services?.length) throw new CommandError(error.message);
    return [];
  });
  return syncs.map(factsOf);
}

function factsOf({ name, active, replicas, evacuations, services }: SyncStatus): Facts['syncs'][number] {
  const paths = services.map(({ service }) => service);
  return {
    name,
    isActive: active !== null,
    problem: replicas.find(({ id }) => id === active)?.problem ?? '',
    evacuations: evacuations
      .filter(({ started }) => started)
      .map((each) => ({ ...each, services: paths.filter((path) => covers(each, path)) })),
    services,
  };
}
