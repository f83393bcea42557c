/** A local copy of a namespace's instances by service, which knows whether it can be relied on. */
import type { Connection } from '../../client/connection/connection.js';
import type { Instance } from '../../client/registry/instance.js';
import {
  type FollowerOptions,
  type RegistryFollower,
  type RegistrySelection,
  registryFollower,
} from '../../client/registry/registry-watch.js';
import type { RegistryEvent } from '../../client/watch/events.js';
import { registryService } from '../../wire/proto/gen/quorate.js';

export interface MirrorOptions extends RegistrySelection, Pick<FollowerOptions, 'settings'> {
  /** If set, drains wait until `acknowledge` is called. */
  readonly subscriber?: string;
  readonly onChange: (service: string) => void;
  /** Called when anything may have changed: after a snapshot, and when `failure` changes. */
  readonly onReset: () => void;
  readonly signal: AbortSignal;
}

const none: ReadonlyMap<string, Instance> = new Map();

export class RegistryMirror {
  /** 0 until the first snapshot. */
  revision = 0;
  /** The error that keeps the watch from running. An unreachable cluster only stops `confirmedAt` from advancing. */
  failure: Error | undefined;
  /** When the copy was last known to be up to date, by performance.now(). */
  confirmedAt = Number.NEGATIVE_INFINITY;
  /** The cluster that the copy is from, in hex. */
  clusterId = '';
  /** Identifies that cluster until it is rebuilt or restored. */
  era = '';
  private readonly services = new Map<string, Map<string, Instance>>();
  private readonly waiters = new Map<() => void, number>();
  private readonly follower: RegistryFollower;

  constructor(
    private readonly connection: Connection,
    private readonly options: MirrorOptions,
  ) {
    this.follower = this.follow();
    options.signal.addEventListener('abort', () => this.follower.close(), { once: true });
  }

  get isLoaded(): boolean {
    return this.revision > 0 && this.failure === undefined;
  }

  get names(): Iterable<string> {
    return this.services.keys();
  }

  /** Returns a service's instances by ID. */
  instances(service: string): ReadonlyMap<string, Instance> {
    return this.services.get(service) ?? none;
  }

  acknowledge(revision: number): void {
    this.follower.acknowledge(revision);
  }

  /** Makes the drains that wait for this subscriber last this long from their start, unless it acknowledges them sooner. */
  async extendDrains(ms: number): Promise<void> {
    const { subscriber, signal } = this.options;
    const procedure = { method: registryService.acknowledge, convert: () => undefined };
    const request = { subscriber, relayMs: Math.ceil(ms) };
    await this.connection.unary(procedure, request, { signal }, this.follower.checkpoint.endpoint);
  }

  /** Resolves once the copy includes a write of this revision, or after `timeoutMs`. */
  reaches(revision: number, timeoutMs: number): Promise<void> {
    if (this.revision >= revision) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.waiters.delete(end);
        resolve();
      };
      const timer = setTimeout(end, timeoutMs);
      this.waiters.set(end, revision);
    });
  }

  private follow(): RegistryFollower {
    const { subscriber, settings } = this.options;
    const follower = registryFollower(this.connection, this.options, subscriber, { settings });
    const retriesAfter = (rejection: Error): boolean => {
      this.setFailure(rejection);
      return true;
    };
    const onEvent = (event: RegistryEvent) => this.onEvent(event);
    follower.start(
      { onEvent, retriesAfter, reportsStalls: true, onEnd: (error) => error && this.setFailure(error) },
      undefined,
    );
    return follower;
  }

  private setFailure(error: Error | undefined): void {
    if (error?.message === this.failure?.message) return;
    this.failure = error;
    this.options.onReset();
  }

  private onEvent(event: RegistryEvent): void {
    const { onChange, onReset } = this.options;
    this.revision = event.revision;
    const { clusterId = 0, timelineId = 0 } = this.follower.checkpoint.origin ?? {};
    this.clusterId = clusterId.toString(16);
    this.era = `${this.clusterId}-${timelineId.toString(16)}`;
    this.confirmedAt =
      performance.now() - (event.kind === 'progress' ? event.leaderContactAgeMs : (event.staleMs ?? 0));
    if (event.kind === 'snapshot') {
      this.services.clear();
      for (const instance of event.items) this.put(instance);
      onReset();
    } else if (event.kind === 'changes') {
      for (const { service, id } of event.removed) {
        const instances = this.services.get(service);
        if (instances?.delete(id) && instances.size === 0) this.services.delete(service);
      }
      for (const instance of event.updated) this.put(instance);
      for (const service of new Set([...event.removed, ...event.updated].map((each) => each.service)))
        onChange(service);
    }
    this.setFailure(undefined);
    for (const [end, revision] of this.waiters) if (revision <= event.revision) end();
  }

  private put(instance: Instance): void {
    const instances = this.services.get(instance.service) ?? new Map<string, Instance>();
    this.services.set(instance.service, instances.set(instance.id, instance));
  }
}
