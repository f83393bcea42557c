/** Wires up and runs one replica of `quorate region sync`. See docs/internals/regions.md. */
import { pause } from '../../base/async/timers.js';
import type { Log } from '../../base/log.js';
import { regionOriginKind } from '../../base/registry/origin.js';
import type { Address } from '../../base/settings/address.js';
import { errorMessage } from '../../base/thrown.js';
import type { Connection } from '../../client/connection/connection.js';
import type { ConnectOptions } from '../../client/options.js';
import { QuorateClient } from '../../client/quorate-client.js';
import type { Registration } from '../../client/registry/registration.js';
import { need } from '../../core/model/grant.js';
import { syncNamespace } from '../../core/model/registry-keys.js';
import { grantFor, type ServiceSelection } from '../../core/model/service-pattern.js';
import { openConnection } from '../../terminal/connect/connect.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { Election } from '../reconcile/election.js';
import { type ReplicaScope, runReplica, untilAvailable } from '../reconcile/replica.js';
import { type Cluster, checkCluster, inspect } from './cluster-checks.js';
import { defaultTiming, type Timing } from './context.js';
import { RegionMetrics } from './metrics.js';
import { reportMetadata } from './replica-report.js';
import { SelectedServices } from './selected-services.js';

export interface SyncOptions extends ServiceSelection {
  readonly name: string;
  readonly cluster: ConnectOptions;
  readonly source: ConnectOptions & { readonly context?: string | undefined };
  /** Lists the source's instances whatever the health of the local ones. */
  readonly always?: boolean | undefined;
  readonly listen?: Address | undefined;
  readonly timing?: Partial<Timing>;
}

/**
 * Runs until `interrupted` is aborted. Stopping changes no remote instance.
 * @throws Error if either cluster rejects the replica at the start, both are the same, or the name is taken
 */
export async function runSync(options: SyncOptions, log: Log, interrupted: AbortSignal): Promise<void> {
  const replica = new RegionReplica(options, log);
  const { local, source, metrics } = replica;
  const sides = {
    local: { name: local.name, target: 'local' },
    source: { name: source.name, target: 'source', effect: 'its instances will become SUSPECT here, or expire' },
  };
  try {
    await runReplica({ listen: options.listen, metrics, sides, log }, interrupted, (scope) => replica.start(scope));
  } finally {
    // This deregisters the replica, so that the standby takes over at once.
    await Promise.all([local.client.close(), source.client.close()]);
  }
}

class RegionReplica {
  readonly metrics = new RegionMetrics();
  readonly local: Cluster & { readonly connection: Connection };
  readonly source: Cluster & { readonly connection: Connection };
  private readonly timing: Timing;
  private readonly denials: Record<'local' | 'source', readonly string[]> = { local: [], source: [] };
  private lastContactAtMs: number | null = null;
  private services: SelectedServices | undefined;

  constructor(
    private readonly options: SyncOptions,
    log: Log,
  ) {
    const { name, patterns, cluster, source } = options;
    const open = (settings: ConnectOptions) => {
      // A replica's own registration must not make it a canary.
      const connection = openConnection({ ...settings, consumer: false, log });
      return { connection, client: new QuorateClient(connection) };
    };
    this.timing = { ...defaultTiming, ...options.timing };
    this.local = {
      ...open(cluster),
      name: 'the local cluster',
      needs: [...patterns.map((each) => grantFor('register', each)), need.service('register', syncNamespace, name)],
    };
    this.source = {
      ...open(source),
      name: source.context === undefined ? 'the source' : `the source (context ${source.context})`,
      needs: patterns.map((each) => grantFor('read', each)),
    };
  }

  async start(scope: ReplicaScope): Promise<Election> {
    const { local, source, metrics, timing, options } = this;
    const { name, always = false, listen } = options;
    const { signal, log } = scope;
    metrics.track('lastContact', {}, () => (this.lastContactAtMs ?? 0) / 1_000, signal);
    metrics.track('problems', {}, () => this.problems.length, signal);
    const origin = { kind: regionOriginKind, name, id: await this.checkClusters(scope) };
    let election: Election | undefined;
    let activatedAt = 0;
    const activeSince = () => (election?.check() ? activatedAt : undefined);
    const { connection, client } = local;
    const context = {
      ...scope,
      connection,
      registry: client.registry,
      source: source.connection,
      origin,
      always,
      timing,
      metrics,
      activeSince,
    };
    const register = () => Election.register(context, listen?.port ?? 0, this.report(scope));
    const registration = await untilAvailable('local', register, scope);
    // The periodic report repeats a verdict that fails here.
    const publish = () => void registration.update({ metadata: this.report(scope) }, { signal }).catch(() => {});
    const services = new SelectedServices(context, source.client.registry, options, publish);
    this.services = services;
    const probed = { identify: () => this.probeSource(signal), replaced: `${source.name} is now another cluster` };
    election = new Election(context, probed, registration, (isActive) => {
      if (signal.aborted) return;
      log.info({}, isActive ? 'this replica is active' : 'this replica is no longer active');
      activatedAt = performance.now();
      services.onRoleChange();
    });
    void services.run();
    void this.publishReports(registration, scope);
    log.info({ replica: registration.instance.id, source: origin.id }, 'the sync has started');
    return election;
  }

  private get problems(): string[] {
    return [...this.denials.local, ...this.denials.source, ...(this.services?.problems ?? [])];
  }

  /** Returns the source's cluster ID. */
  private async checkClusters(scope: ReplicaScope): Promise<string> {
    const call = { signal: scope.signal, timeoutMs: this.timing.requestMs };
    const [local, source] = await Promise.all([
      untilAvailable('local', () => checkCluster(this.local, call), scope),
      untilAvailable('source', () => checkCluster(this.source, call), scope),
    ]);
    if (local.id === source.id && local.eraId === source.eraId)
      throw new CommandError(
        `${this.source.name} is the local cluster itself: select the other region with --source-context, and this one with --context or --endpoints`,
        CommandExit.PRECONDITION,
      );
    this.lastContactAtMs = Date.now();
    return source.id;
  }

  private async probeSource(signal: AbortSignal): Promise<string> {
    try {
      const { id, denials } = await inspect(this.source, { signal, timeoutMs: this.timing.requestMs });
      this.denials.source = denials;
      this.lastContactAtMs = Date.now();
      return id;
    } catch (error) {
      this.metrics.errors++;
      throw error;
    }
  }

  private report({ outages }: ReplicaScope) {
    const { patterns, excluded = [], always = false } = this.options;
    const { services, lastContactAtMs } = this;
    const found = { unmatched: services?.unmatched ?? [], verdicts: services?.evacuations.verdicts ?? new Map() };
    const [problem = ''] = [...outages.descriptions, ...this.problems];
    return reportMetadata({ patterns, excluded, always, lastContactAtMs, problem, ...found });
  }

  /** Also checks the local permissions again, whose loss nothing else shows before the next failover. */
  private async publishReports(registration: Registration, scope: ReplicaScope): Promise<void> {
    const { signal, log } = scope;
    const call = { signal, timeoutMs: this.timing.requestMs };
    let logged = new Set<string>();
    for (;;) {
      await pause(this.timing.probeMs, signal);
      if (signal.aborted) return;
      try {
        this.denials.local = (await inspect(this.local, call)).denials;
        await registration.update({ metadata: this.report(scope) }, call);
      } catch (error) {
        if (signal.aborted) return;
        this.metrics.errors++;
        log.debug({ error: errorMessage(error) }, "failed to publish this replica's report; retrying");
      }
      const { problems } = this;
      for (const problem of problems) if (!logged.has(problem)) log.warn({ error: problem }, 'the sync has a problem');
      if (logged.size > 0 && problems.length === 0) log.info({}, 'all services are in sync again');
      logged = new Set(problems);
    }
  }
}
