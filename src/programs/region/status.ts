/** Collects the state of all region syncs. Services are read from the registry, so they show what callers get. */

import { concurrently } from '../../base/async/concurrently.js';
import { isRemote } from '../../base/registry/origin.js';
import { type RemoteUse, remoteUseOf } from '../../base/registry/remote-use.js';
import { activeOf } from '../../base/registry/replicas.js';
import type { QuorateClient } from '../../client/quorate-client.js';
import type { Instance } from '../../client/registry/instance.js';
import { covers, type Evacuation } from '../../core/model/evacuation.js';
import { grantText } from '../../core/model/grant-text.js';
import { syncNamespace } from '../../core/model/registry-keys.js';
import { grantFor, patternText } from '../../core/model/service-pattern.js';
import { permissionsOf } from '../../terminal/auth/permissions.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { instancesOf } from './copies.js';
import type { RegionState } from './region-client.js';
import { replicasOf, reportOf } from './replica-report.js';

export interface SyncStatus {
  readonly name: string;
  /** The ID of the active replica. */
  readonly active: string | null;
  readonly always: boolean;
  readonly patterns: readonly string[];
  readonly lastContactAtMs: number | null;
  readonly replicas: readonly {
    readonly id: string;
    readonly address: string;
    readonly state: 'active' | 'standby' | 'down';
    readonly lastContactAtMs: number | null;
    readonly problem: string;
  }[];
  readonly excluded: readonly string[];
  /** The patterns that match no service at the source. */
  readonly unmatched: readonly string[];
  readonly evacuations: readonly Evacuation[];
  /** The services that have remote instances, or are evacuated. */
  readonly services: readonly RemoteUse[];
}

/** The instances of the services that involve another region, by `namespace/service`. */
type Services = ReadonlyMap<string, readonly Instance[]>;

/**
 * Includes the syncs that have stopped but have left copies or an evacuation.
 * @throws CommandError if the caller may not read all selected services, because a failover could go unnoticed
 */
export async function statusOfSyncs(client: QuorateClient, region: RegionState): Promise<SyncStatus[]> {
  const { registry } = client;
  const services = await readServices(client, region.services);
  const origins = [...services.values()].flat().filter(isRemote);
  const names = new Set([
    ...(await registry.listServices(syncNamespace)).map(({ name }) => name),
    ...origins.flatMap(({ origin }) => origin?.name ?? []),
    ...region.evacuations.map((each) => each.region),
  ]);
  const syncs: SyncStatus[] = [];
  for (const name of [...names].sort()) {
    const evacuations = region.evacuations.filter((each) => each.region === name);
    const status = await statusOf(client, name, evacuations, services);
    if (status.replicas.length + status.services.length + evacuations.length > 0) syncs.push(status);
  }
  return syncs;
}

async function readServices({ registry }: QuorateClient, paths: readonly string[]): Promise<Services> {
  return new Map(await concurrently(paths, async (path) => [path, await instancesOf(registry, path)] as const));
}

async function statusOf(
  client: QuorateClient,
  name: string,
  evacuations: readonly Evacuation[],
  services: Services,
): Promise<SyncStatus> {
  const replicas = await replicasOf(client.registry, name);
  const active = activeOf(replicas);
  const report = reportOf(active ?? replicas[0] ?? { metadata: {} });
  const { patterns, excluded, unmatched, always } = report;
  const permissions = permissionsOf(await client.auth.whoAmI());
  const missing = patterns.map((each) => grantFor('read', each)).find((grant) => !permissions.allows(grant));
  if (missing)
    throw new CommandError(`the status of ${name} needs the permission "${grantText(missing)}"`, CommandExit.DENIED);
  const rows = replicas.map((replica) => {
    const { id, address, status } = replica;
    const { lastContactAtMs, problem } = reportOf(replica);
    const state = replica === active ? 'active' : status === 'UP' ? 'standby' : 'down';
    return { id, address, state, lastContactAtMs, problem } as const;
  });
  const sync = {
    name,
    active: active?.id ?? null,
    always,
    patterns: patterns.map(patternText),
    excluded: excluded.map(patternText),
    unmatched: patterns.filter((_, at) => unmatched.includes(at)).map(patternText),
    lastContactAtMs: Math.max(0, ...rows.map(({ lastContactAtMs }) => lastContactAtMs ?? 0)) || null,
    replicas: rows,
    evacuations,
  };
  const isEvacuated = (path: string) => evacuations.some((each) => each.started && covers(each, path));
  return {
    ...sync,
    services: [...services].flatMap(([path, all]) => remoteUseOf(sync, path, all, isEvacuated(path)) ?? []),
  };
}
