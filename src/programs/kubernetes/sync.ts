/** Wires up and runs one replica of `quorate kubernetes sync`. See docs/internals/kubernetes.md. */
import type { Log } from '../../base/log.js';
import type { Address } from '../../base/settings/address.js';
import type { ConnectOptions } from '../../client/options.js';
import { QuorateClient } from '../../client/quorate-client.js';
import { networkMatcher } from '../../probes/target-policy.js';
import { openConnection } from '../../terminal/connect/connect.js';
import { Election } from '../reconcile/election.js';
import { childOf, isOutage, runReplica, untilAvailable } from '../reconcile/replica.js';
import { type ApiServer, KubernetesApi, KubernetesError } from './api.js';
import { defaultTiming, type NamespaceContext, type SyncContext, type Timing } from './context.js';
import { DocumentImporter } from './document-importer.js';
import { clusterIdOf } from './listing.js';
import { SyncMetrics } from './metrics.js';
import { configMaps, secrets } from './objects.js';
import { ServiceExporter } from './service-exporter.js';
import { ServiceImporter } from './service-importer.js';

export interface SyncOptions {
  readonly name: string;
  /** The Quorate namespace of each Kubernetes namespace. */
  readonly namespaces: ReadonlyMap<string, string>;
  readonly cluster: ConnectOptions;
  readonly apiServer: ApiServer;
  readonly fillsSecrets?: boolean | undefined;
  /** By default, instances with any address are imported. */
  readonly importNetworks?: readonly string[] | undefined;
  readonly listen?: Address | undefined;
  readonly timing?: Partial<Timing>;
}

const sides = {
  local: { name: 'Quorate', target: 'quorate' },
  source: { name: 'Kubernetes', target: 'kubernetes' },
};

/**
 * Runs until `interrupted` is aborted. Stopping changes no synced instance or object.
 * @throws Error if either side rejects the replica at the start, or its name is taken
 */
export async function runSync(options: SyncOptions, log: Log, interrupted: AbortSignal): Promise<void> {
  const { name, listen } = options;
  const timing = { ...defaultTiming, ...options.timing };
  const metrics = new SyncMetrics();
  const api = new KubernetesApi(options.apiServer);
  // A replica's own registration must not make it a canary. Each imported object has its own identity.
  const connection = openConnection({ ...options.cluster, consumer: false, log });
  const client = new QuorateClient(connection);
  try {
    await runReplica({ listen, metrics, sides, log }, interrupted, async (scope) => {
      const { signal } = scope;
      const identify = () => clusterIdOf(api, signal, timing.probeMs);
      const id = await untilAvailable('source', identify, scope, isKubernetesOutage);
      const origin = { kind: 'kubernetes', name, id };
      const { registry, config } = client;
      const context = { ...scope, api, connection, registry, config, origin, timing, metrics };
      const registration = await untilAvailable('local', () => Election.register(context, listen?.port ?? 0), scope);
      let election: Election | undefined;
      const onChange = startWork(options, context, { isActive: () => election?.check() ?? false });
      const source = { identify, replaced: 'the API server now belongs to another Kubernetes cluster' };
      election = new Election(context, source, registration, onChange);
      log.info({ replica: registration.instance.id, cluster: id }, 'the sync has started');
      return election;
    });
  } finally {
    api.close();
    // This deregisters the replica, so that the standby takes over at once.
    await client.close();
  }
}

/** Starts the work of a standby, and returns a function that starts or stops the rest. */
function startWork(
  options: SyncOptions,
  context: SyncContext,
  state: Pick<NamespaceContext, 'isActive'>,
): (active: boolean) => void {
  const { namespaces, importNetworks, fillsSecrets } = options;
  const isAllowed = importNetworks ? networkMatcher(importNetworks) : () => true;
  const contextsFor = (signal: AbortSignal): NamespaceContext[] =>
    [...namespaces].map(([kubernetesNamespace, namespace]) => ({
      ...context,
      kubernetesNamespace,
      namespace,
      ...state,
      signal,
    }));
  const importers = contextsFor(context.signal).map((each) => new ServiceImporter(each, isAllowed));
  let term: AbortController | undefined;
  return (active) => {
    term?.abort();
    if (context.signal.aborted) return;
    context.log.info({}, active ? 'this replica is active' : 'this replica is no longer active');
    if (!active) return;
    // Each term starts with new lists, so that it removes nothing because of an outdated one.
    term = childOf(context.signal);
    for (const each of contextsFor(term.signal)) {
      new ServiceExporter(each);
      for (const resource of fillsSecrets ? [configMaps, secrets] : [configMaps]) new DocumentImporter(each, resource);
    }
    for (const importer of importers) importer.refresh();
  };
}

function isKubernetesOutage(error: unknown): boolean {
  return error instanceof KubernetesError ? error.status === 429 || error.status >= 500 : isOutage(error);
}
