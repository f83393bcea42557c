/** One service's instances and settings, and the endpoints that were last published to its streams. */
import type { LookupFunction } from 'node:net';
import { limits } from '../../base/limits.js';
import { defaultBalancingPolicy, isBalancingPolicyName } from '../../base/registry/balancing-policy.js';
import type { Host } from '../../base/registry/host.js';
import { balancingZoneOf, preferred } from '../../base/registry/traffic.js';
import type { ThrottledLog } from '../../base/throttled-log.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { settingsFromVersion } from '../../core/model/service-settings.js';
import type { IndexedService } from '../../server/registry/indexed-service.js';
import { perRow } from '../../server/registry/instance-row.js';
import { canonicalHost, HostNames } from './addresses.js';
import { Endpoints, type Reachable } from './endpoints.js';
import type { XdsCounts } from './metrics.js';
import type { Balancing } from './resources.js';

interface Registered extends Omit<Reachable, 'ip'> {
  readonly id: string;
  /** Undefined if the address is neither a usable IP address nor a host name. */
  readonly host: Host | undefined;
}

const registeredOf = perRow(
  ({ id, address, port, ports, weight, zone, origin, version, createRevision }): Registered => ({
    id,
    host: canonicalHost(address),
    port,
    ports,
    weight: Number.isFinite(weight) && weight > 0 ? weight : 1,
    zone: balancingZoneOf({ zone, origin }),
    version,
    createRevision,
  }),
);

export interface ServiceListener {
  onPublished(settingsChanged: boolean): void;
}

export interface ServiceContext {
  readonly lookup: LookupFunction;
  readonly log: ThrottledLog;
  readonly counts: XdsCounts;
  /** Schedules a call to `publish`. */
  onChanged(service: Service): void;
}

export class Service {
  readonly listeners = new Set<ServiceListener>();
  balancing: Balancing;
  /** Undefined until the first publication after a stream has started to follow the service. */
  endpoints: Endpoints | undefined;
  /** The number of instances that should receive traffic, but have no IP address or exceed the limit. */
  omitted = 0;
  /** Undefined while the service has no instances. */
  private instances: IndexedService['instances'] | undefined;
  private hasSettings = false;
  private publishedBalancing: Balancing | undefined;
  private hostNames: HostNames | undefined;
  private waitingSinceMs: number | undefined;

  constructor(
    readonly namespace: string,
    readonly name: string,
    private readonly context: ServiceContext,
  ) {
    this.balancing = this.balancingOf(undefined);
  }

  get exists(): boolean {
    return this.instances !== undefined || this.hasSettings;
  }

  setInstances({ instances }: IndexedService): void {
    this.instances = instances.size > 0 ? instances : undefined;
  }

  setSettings(version: KeyVersion): void {
    this.hasSettings = !version.deleted;
    this.balancing = this.balancingOf(version.deleted ? undefined : version);
  }

  /**
   * Makes the current state visible to streams. Returns false to be called again later: a list that lacked instances
   * only because their host names are still being resolved could fail calls, so it waits briefly for them.
   */
  publish(revision: number): boolean {
    const chosen = preferred(this.instances?.values() ?? []).chosen.map(registeredOf);
    const names = new Set(chosen.flatMap(({ host }) => (host?.kind === 'name' ? host.text : [])));
    if (names.size > 0) this.hostNames ??= new HostNames(this.context.lookup, () => this.context.onChanged(this));
    this.hostNames?.keep(names);
    if (this.hostNames?.isPending) {
      this.waitingSinceMs ??= performance.now();
      if (performance.now() - this.waitingSinceMs < limits.xdsLookupWaitMs) return false;
    } else this.waitingSinceMs = undefined;
    const { balancing, context } = this;
    const reachable = chosen.flatMap((instance) => this.reachable(instance) ?? []);
    if (reachable.length > limits.xdsEndpoints) {
      const service = `${this.namespace}/${this.name}`;
      const message = `xDS clients receive only ${limits.xdsEndpoints} instances of ${service}: split the service`;
      context.log.warn('too many instances', { service }, message);
    }
    this.omitted = chosen.length - Math.min(reachable.length, limits.xdsEndpoints);
    this.endpoints = new Endpoints(revision, reachable, balancing, () => context.counts.encodings++);
    const settingsChanged = balancing !== this.publishedBalancing;
    this.publishedBalancing = balancing;
    for (const listener of this.listeners) listener.onPublished(settingsChanged);
    return true;
  }

  /** Drops the state that only streams need. */
  unpublish(): void {
    this.endpoints = undefined;
    this.omitted = 0;
    this.waitingSinceMs = undefined;
    this.hostNames?.keep(new Set());
  }

  private reachable(registered: Registered): Reachable | undefined {
    const { host, id } = registered;
    const resolved = host?.kind === 'name' ? this.hostNames?.get(host.text) : { ip: host?.text, error: undefined };
    if (resolved?.ip !== undefined) return { ...registered, ip: resolved.ip };
    const instance = `${this.namespace}/${this.name}/${id}`;
    const reason = host
      ? `this member cannot resolve ${host.text} (${resolved?.error ?? 'no response yet'})`
      : 'its address is not a valid host name or an IP address without a zone ID';
    const message = `xDS clients do not receive the instance ${instance}, because ${reason}: register it with an IP address`;
    this.context.log.warn('omitted instance', { instance }, message);
    return undefined;
  }

  private balancingOf(version: KeyVersion | undefined): Balancing {
    const { policy, routing } = settingsFromVersion(this.namespace, this.name, version);
    return { policy: isBalancingPolicyName(policy) ? policy : defaultBalancingPolicy, routing };
  }
}
