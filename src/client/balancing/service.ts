/** Watches one service's instances and load balancing settings. Consumers in the same process share the watch. */

import { isDeepStrictEqual } from 'node:util';
import { within } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import {
  defaultBalancingPolicy,
  isBalancingPolicyName,
  type PolicyName,
} from '../../base/registry/balancing-policy.js';
import { preferred } from '../../base/registry/traffic.js';
import type { CountedRequest } from '../config/request-tally.js';
import type { ReadOptions } from '../options.js';
import { type Instance, isUsable } from '../registry/instance.js';
import type { RegistryView, RegistryViewOptions } from '../registry/registry.js';
import type { ResolvedRouting } from '../registry/routing.js';
import type { BalancingSettings } from '../registry/service.js';
import type { ViewChange } from '../watch/view.js';

/** The part of the registry client that load balancing needs. `quorate.registry` implements it. */
export interface ServiceSource {
  view(namespace: string, service: string, options?: RegistryViewOptions): RegistryView;
  getService(namespace: string, service: string, options?: ReadOptions): Promise<BalancingSettings>;
  /** The interval for polling service settings, in milliseconds. A member stops pushing them to a watch that falls behind. */
  readonly settingsMs: number;
  /** How long after an outage to keep vanished instances, in milliseconds. By default, they are not kept. */
  readonly healingMs?: number;
  /** How long a service must be empty and unused before a picker drops it, in milliseconds. Default: 600,000. */
  readonly serviceIdleMs?: number;
  /** Why the cluster has not responded, for error messages. */
  readonly outageCause?: string;
  /** Counts a request to an instance for canary analysis. */
  countRequest?(hasFailed: boolean, request: CountedRequest): void;
}

/** How long to wait for the service settings before starting with the default policy, in milliseconds. */
const settingsWaitMs = 1_000;

const noRouting: ResolvedRouting = { split: [] };

export class WatchedService {
  private readonly view: RegistryView;
  private readonly listeners = new Set<() => void>();
  private settings: BalancingSettings = { policy: defaultBalancingPolicy };
  private onFirstSettings: () => void = () => {};
  private isReady = false;
  private timer: NodeJS.Timeout | undefined;
  /** Usable instances that were removed just after an outage. Their leases have expired, and they are about to return. */
  private readonly vanished = new Map<string, Instance>();
  private healingTimer: NodeJS.Timeout | undefined;
  /** When the instances last changed, by performance.now(). */
  private changedAt = performance.now();
  private readonly becameReady: Promise<void>;

  constructor(
    private readonly source: ServiceSource,
    readonly namespace: string,
    readonly name: string,
  ) {
    this.view = source.view(namespace, name, { onSettings: (settings) => this.onPushed(settings) });
    this.view.onChange((change) => {
      this.changedAt = performance.now();
      this.noteVanished(change);
      this.notify();
    });
    this.becameReady = this.start();
    // Avoid an unhandled rejection if nobody calls ready().
    this.becameReady.catch(() => {});
  }

  /** The current instances, or the last known ones while the cluster is unreachable. */
  get instances(): Iterable<Instance> {
    const { view, vanished } = this;
    const needsVanished = vanished.size > 0 && preferred(view.current.values()).chosen.length === 0;
    return needsVanished ? [...view.current.values(), ...vanished.values()] : view.current.values();
  }

  /** The load balancing policy from the service's settings. */
  get policy(): PolicyName {
    // Fall back to the default if a newer server returns an unknown policy.
    return isBalancingPolicyName(this.settings.policy) ? this.settings.policy : defaultBalancingPolicy;
  }

  /** The traffic split, retry policy and hash header from the service's settings. */
  get routing(): ResolvedRouting {
    return this.settings.routing ?? noRouting;
  }

  /** True if the initial list has arrived, and there is no instance now. */
  get isEmpty(): boolean {
    return this.isReady && this.view.current.size === 0 && this.vanished.size === 0;
  }

  /** How long the service has been empty, in milliseconds. An outage restarts the count, because it expires leases. */
  get emptyMs(): number {
    const { staleMs, error, lastOutageAt } = this.view;
    const isOutage = staleMs > 0 && error?.reason !== 'PERMISSION_DENIED';
    return this.isEmpty && !isOutage ? performance.now() - Math.max(this.changedAt, lastOutageAt) : 0;
  }

  /** True once the initial instance list has arrived. */
  get known(): boolean {
    return this.isReady;
  }

  /**
   * Resolves once the initial instance list has arrived.
   * @throws QuorateError CANCELLED, or the error that ended the view, such as INVALID_NAME
   */
  ready(): Promise<void> {
    return this.becameReady;
  }

  /**
   * Calls the listener after each change of instances or settings, before the change is acknowledged. Returns a function
   * that removes the listener.
   */
  onChange(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** True if the watch was rejected at its start, or the client was closed. */
  get ended(): boolean {
    return this.view.closed;
  }

  close(): void {
    clearTimeout(this.timer);
    clearTimeout(this.healingTimer);
    this.listeners.clear();
    this.view.close();
  }

  private async start(): Promise<void> {
    const settings = new Promise<void>((resolve, reject) => {
      this.onFirstSettings = resolve;
      this.readSettings().then(resolve, reject);
    });
    await this.view.ready();
    await within(settings, settingsWaitMs, { ref: false });
    this.isReady = true;
    this.notify();
  }

  private noteVanished({ updated, removed }: ViewChange<Instance>): void {
    for (const { id } of updated) this.vanished.delete(id);
    const remainingMs = this.view.lastOutageAt + (this.source.healingMs ?? 0) - performance.now();
    if (remainingMs <= 0 || removed.length === 0) return;
    for (const instance of removed) if (isUsable(instance)) this.vanished.set(instance.id, instance);
    clearTimeout(this.healingTimer);
    this.healingTimer = setTimeout(() => {
      this.vanished.clear();
      this.notify();
    }, remainingMs).unref();
  }

  private async readSettings(): Promise<void> {
    try {
      const read = await this.source.getService(this.namespace, this.name, { consistency: 'serializable' });
      if (!this.isOlder(read)) this.apply(read);
      else {
        // Either the member is lagging, or the cluster was restored from a backup. A linearizable read settles it.
        const known = this.settings;
        const confirmed = await this.source.getService(this.namespace, this.name);
        if (this.settings === known) this.apply(confirmed);
      }
    } catch (error) {
      // Keep the previous settings. The view has the same error, and reports it.
      if (!(error instanceof QuorateError)) throw error;
    }
    if (this.ended) return;
    this.timer = setTimeout(() => void this.readSettings(), this.source.settingsMs * (0.75 + Math.random() / 2));
    this.timer.unref();
  }

  private onPushed(settings: BalancingSettings): void {
    if (!this.isOlder(settings)) this.apply(settings);
    this.onFirstSettings();
  }

  private isOlder({ version = 0 }: BalancingSettings): boolean {
    return version < (this.settings.version ?? 0);
  }

  private apply({ policy, routing, version }: BalancingSettings): void {
    const changed = policy !== this.settings.policy || !isDeepStrictEqual(routing, this.settings.routing);
    this.settings = { policy, routing, version };
    if (changed) this.notify();
  }

  private notify(): void {
    if (!this.isReady || this.ended) return;
    for (const listener of this.listeners) listener();
  }
}

interface Shared {
  readonly service: WatchedService;
  users: number;
}

const shared = new WeakMap<ServiceSource, Map<string, Shared>>();

/** Returns a shared, reference-counted watch of a service. Call `release` exactly once. */
export function watchService(
  source: ServiceSource,
  namespace: string,
  name: string,
): { readonly service: WatchedService; release(): void } {
  const services = shared.get(source) ?? new Map<string, Shared>();
  shared.set(source, services);
  const key = `${namespace}/${name}`;
  let entry = services.get(key);
  // Replace a watch that has ended.
  if (!entry || entry.service.ended) {
    entry = { service: new WatchedService(source, namespace, name), users: 0 };
    services.set(key, entry);
  }
  const mine = entry;
  mine.users++;
  return {
    service: mine.service,
    release: () => {
      mine.users--;
      if (mine.users > 0) return;
      mine.service.close();
      if (services.get(key) === mine) services.delete(key);
    },
  };
}
