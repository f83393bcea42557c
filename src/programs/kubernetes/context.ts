/** The settings and state that the parts of the sync share. */
import type { ConfigClient } from '../../client/config/config.js';
import type { Connection } from '../../client/connection/connection.js';
import type { RegistryClient } from '../../client/registry/registry.js';
import type { SyncOrigin } from '../reconcile/instance-reconciler.js';
import type { ReplicaScope } from '../reconcile/replica.js';
import { replicaTiming } from '../reconcile/timing.js';
import type { KubernetesApi } from './api.js';
import type { SyncMetrics } from './metrics.js';

export const defaultTiming = {
  ...replicaTiming,
  /** The TTL of the exported instances, which is how long they outlast the sync. */
  leaseTtlMs: 600_000,
  renewMs: 30_000,
  /** How long the API server keeps a watch open. A silent watch is given up a fifth later. */
  watchMs: 30_000,
  /** The time that kube-proxy gets to follow an EndpointSlice. It syncs at most once a second by default. */
  proxyDelayMs: 2_000,
  /** How often the settings of an imported service are polled, in case its watch no longer delivers them. */
  settingsMs: 30_000,
  /** The minimum time between two Events about one object. */
  eventGapMs: 5_000,
};
export type Timing = Readonly<typeof defaultTiming>;

export interface SyncContext extends ReplicaScope {
  readonly api: KubernetesApi;
  readonly connection: Connection;
  readonly registry: RegistryClient;
  readonly config: ConfigClient;
  /** The sync's name, and the UID of the Kubernetes cluster. */
  readonly origin: SyncOrigin;
  readonly timing: Timing;
  readonly metrics: SyncMetrics;
}

/** The context for one Kubernetes namespace. */
export interface NamespaceContext extends SyncContext {
  readonly kubernetesNamespace: string;
  /** The only Quorate namespace that its objects can reach. */
  readonly namespace: string;
  /** Returns true while this replica may write. */
  readonly isActive: () => boolean;
}

/** Call this before each write. A replica that was paused may have been replaced without knowing it yet. */
export function beforeWrite({ isActive, signal, metrics }: NamespaceContext, target: 'quorate' | 'kubernetes'): void {
  if (signal.aborted || !isActive()) throw new Error('this replica is no longer active');
  metrics.writes[target]++;
}
