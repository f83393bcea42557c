/**
 * Chooses the replica that does the work. Each replica registers as an instance of `quorate-sync/NAME`, and is UP while
 * its source responds to it. The oldest usable one is active, so the console and webhooks cover the sync too.
 */
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { pause } from '../../base/async/timers.js';
import { activeOf, liveReplicas } from '../../base/registry/replicas.js';
import { errorMessage } from '../../base/thrown.js';
import type { Connection } from '../../client/connection/connection.js';
import type { Instance } from '../../client/registry/instance.js';
import type { Registration } from '../../client/registry/registration.js';
import type { RegistryClient } from '../../client/registry/registry.js';
import { syncNamespace } from '../../core/model/registry-keys.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { hasOrigin, type SyncOrigin } from './instance-reconciler.js';
import { RegistryMirror } from './registry-mirror.js';
import type { ReplicaScope } from './replica.js';
import type { ReplicaTiming } from './timing.js';

export interface ElectionContext extends ReplicaScope {
  readonly connection: Connection;
  readonly registry: RegistryClient;
  readonly origin: SyncOrigin;
  readonly timing: ReplicaTiming;
}

/** The system whose instances a sync copies. */
export interface Source {
  /** Resolves to the system's ID, which must stay that of the origin. Rejects if the system does not respond. */
  identify(): Promise<string>;
  /** The error message for when the ID has changed. */
  readonly replaced: string;
}

/** The name of each kind of sync's source in messages. */
const sourceNouns = new Map([
  ['kubernetes', 'Kubernetes cluster'],
  ['region', 'region'],
]);
const checkMs = 250;
/** One failed probe may be the restart of one of several servers. */
const toleratedFailures = 1;

export class Election {
  private readonly mirror: RegistryMirror;
  private readonly startedAt = performance.now();
  private isOldest = false;
  private wasActive = false;
  private failures = 0;
  private fatal: Error | undefined;

  /** @param port The port of the metrics, or 0. */
  static async register(
    { registry, origin, timing, signal }: ElectionContext,
    port: number,
    metadata?: Instance['metadata'],
  ): Promise<Registration> {
    const address = hostname();
    // With a stable ID, a restarted container resumes at once instead of waiting for its previous lease.
    const id = `${address.replace(/[^A-Za-z0-9.-]/g, '-').slice(0, 100)}-${port || randomBytes(4).toString('hex')}`;
    const instance = { namespace: syncNamespace, service: origin.name, id, address, port, origin, metadata };
    return registry.register(instance, { ttlMs: timing.replicaTtlMs, shared: false, signal });
  }

  constructor(
    private readonly context: ElectionContext,
    private readonly source: Source,
    private readonly registration: Registration,
    private readonly onChange: (isActive: boolean) => void,
  ) {
    const { connection, origin, signal } = context;
    const onReset = () => this.elect();
    const selection = { namespace: syncNamespace, services: [origin.name] };
    this.mirror = new RegistryMirror(connection, { ...selection, onChange: onReset, onReset, signal });
  }

  /** Returns true while this replica is active. That depends on the time, so this is also where changes are reported. */
  check(): boolean {
    const isActive = this.isOldest && this.isReady;
    if (isActive !== this.wasActive) {
      this.wasActive = isActive;
      this.onChange(isActive);
    }
    return isActive;
  }

  /** True if both sides respond. */
  get isReady(): boolean {
    const { mirror, context } = this;
    const isInContact = mirror.isLoaded && performance.now() - mirror.confirmedAt < context.timing.contactMs;
    return isInContact && this.failures <= toleratedFailures && !this.fatal;
  }

  /**
   * Runs until the signal is aborted.
   * @throws Error if this replica must not go on
   */
  async run(): Promise<void> {
    const { signal, outages, timing } = this.context;
    void this.probe();
    while (!signal.aborted) {
      this.check();
      const { failure, confirmedAt } = this.mirror;
      const isSilent = performance.now() - Math.max(confirmedAt, this.startedAt) >= timing.contactMs;
      outages.set('local', failure?.message ?? (isSilent ? 'no member with a leader responds' : undefined));
      if (this.fatal) throw this.fatal;
      if (this.mirror.revision === 0 && this.mirror.failure) throw this.mirror.failure;
      if (this.registration.replaced)
        throw new CommandError('another replica with the same host name and port has replaced this one');
      await pause(checkMs, signal);
    }
  }

  private elect(): void {
    const { origin } = this.context;
    const replicas = liveReplicas(this.mirror.instances(origin.name).values());
    const own = replicas.find(({ id }) => id === this.registration.instance.id);
    if (own) this.fatal ??= conflictOf(own, replicas);
    this.isOldest = own !== undefined && own === activeOf(replicas.filter((each) => hasOrigin(each, origin)));
    this.check();
  }

  private async probe(): Promise<void> {
    const { origin, timing, signal, log, outages } = this.context;
    let reported = 'UP';
    while (!signal.aborted) {
      let reason: string | undefined;
      try {
        if ((await this.source.identify()) !== origin.id) this.fatal ??= new CommandError(this.source.replaced);
        this.failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        reason = errorMessage(error);
        this.failures++;
      }
      const status = this.failures > toleratedFailures ? 'DOWN' : 'UP';
      outages.set('source', status === 'DOWN' ? reason : undefined);
      if (status !== reported) {
        try {
          await this.registration.setStatus(status, {
            reason: reason && `${outages.sides.source.name} does not respond`,
            signal,
          });
          reported = status;
        } catch (error) {
          log.debug({ error: errorMessage(error) }, "failed to report this replica's status; retrying");
          reported = 'unknown';
        }
      }
      await pause(timing.probeMs, signal);
    }
  }
}

function conflictOf(own: Instance, replicas: readonly Instance[]): Error | undefined {
  const first = replicas.find(({ origin }) => origin !== undefined);
  if (!own.origin || !first?.origin || (first.origin.kind === own.origin.kind && first.origin.id === own.origin.id))
    return undefined;
  const { kind } = first.origin;
  const other = `${kind === own.origin.kind ? 'another' : 'a'} ${sourceNouns.get(kind) ?? 'system'}`;
  return new CommandError(
    `${other} already syncs as ${own.service}, on ${first.address}: give each cluster its own --name`,
    CommandExit.PRECONDITION,
  );
}
