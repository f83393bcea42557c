/** Nacos' view of the service index. A list is encoded when a client first asks for it, and then once per change. */
import { createHash } from 'node:crypto';
import { concat, encodeText, StepMeter, type Steps } from '../../../base/async/steps.js';
import { RecentMap } from '../../../base/collections/recent-map.js';
import type { Boundary } from '../../../base/faults.js';
import type { Key } from '../../../base/ids.js';
import { jsonList } from '../../../base/json/json-pieces.js';
import { isRemote } from '../../../base/registry/origin.js';
import { preferred } from '../../../base/registry/traffic.js';
import { omitWithheld } from '../../../base/registry/withheld.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { isSanitized } from '../../../core/model/sanitize-name.js';
import type { Replica } from '../../../replica/types.js';
import type { Job } from '../../../server/call/shared-jobs.js';
import type { IndexedService, ServiceName } from '../../../server/registry/indexed-service.js';
import type { InstanceRow } from '../../../server/registry/instance-row.js';
import {
  type IndexFeed,
  type IndexListener,
  type ServiceIndex,
  servicePathOf,
} from '../../../server/registry/service-index.js';
import type { Instance } from '../../../wire/proto/gen/quorate.js';
import { ConsumerLinks } from './consumer-links.js';
import { hostJson, hostOf } from './host.js';
import { MissedHeartbeats } from './missed-heartbeats.js';
import {
  defaultCluster,
  type Endpoint,
  type GroupedName,
  instanceId,
  isReachable,
  joinName,
  pathOf,
  type ServiceRef,
  splitName,
} from './names.js';
import { findServiceRecord } from './service-record.js';
import { entryOf, findEntry } from './stored.js';

export interface ListQuery {
  readonly service: ServiceRef;
  /** Cluster names with commas between them, as the client sent them. Empty means all. */
  readonly clusters: string;
  readonly healthyOnly: boolean;
}

/** The JSON array `hosts`. */
export interface EncodedHosts {
  readonly json: Buffer;
  readonly digest: string;
  /** Nacos' `reachProtectionThreshold`: the list reports unhealthy instances as healthy. */
  readonly isProtected: boolean;
}

/** An instance as lists show it. */
interface Element {
  readonly key: Key;
  readonly enabled: boolean;
  readonly cluster: string;
  readonly version: string;
  readonly healthy: boolean;
  /** Clients never call an instance with weight 0. */
  readonly hasWeight: boolean;
  readonly isRemote: boolean;
  /** True if the instance is reported as healthy only because of panic mode. */
  readonly isProtected: boolean;
  readonly json: string;
  readonly state: ElementState;
}

/** Everything besides its row that an element depends on. */
interface ElementState {
  /** The service's name, as it was requested. */
  readonly name: string;
  readonly isOverdue: boolean;
  readonly isUsedAnyway: boolean;
}

/** Clients choose the filter, so the number of cached lists per service is bounded. */
const maxListsPerService = 8;
/** How often an encoding starts over because it has yielded, before it completes without yielding. */
const maxPasses = 4;
/** Even a pass over cached elements is not worth starting within a request's own turn above this size. */
const maxQuickInstances = 200;
const noHosts: EncodedHosts = { json: Buffer.from('[]'), digest: '', isProtected: false };

export class Directory implements IndexListener {
  readonly task = 'nacos-naming';
  readonly links: ConsumerLinks;
  readonly heartbeats: MissedHeartbeats;
  /** Called with `{namespace}/{service}` when that service's list may have changed. */
  onChange: (path: string) => void = () => {};
  readonly feed: IndexFeed;
  /** The names of services before they were sanitized, if one of their instances has recorded it. */
  private readonly originalNames = new WeakMap<IndexedService, string>();
  private readonly elements = new WeakMap<InstanceRow, Element>();
  /** The instances that are not in the default cluster. */
  private readonly clusters = new WeakMap<InstanceRow, string>();
  private readonly cache = () => ({ lists: newLists() });

  constructor(
    private readonly replica: Pick<Replica, 'machine'>,
    private readonly index: ServiceIndex,
    private readonly boundary: Boundary,
  ) {
    this.feed = index.feed(this);
    this.links = new ConsumerLinks(replica);
    this.heartbeats = new MissedHeartbeats(replica, (key) => this.invalidate(key));
  }

  /** `onChange` has reported every change up to this revision. */
  get revision(): number {
    return this.feed.revision();
  }

  onInstance(service: IndexedService, row: InstanceRow, version: KeyVersion): void {
    const { instance, record, cluster } = entryOf(version);
    const originalName = isSanitized(row.service) && originalNameOf(instance);
    if (originalName && !this.originalNames.has(service)) this.originalNames.set(service, originalName);
    if (cluster !== defaultCluster) this.clusters.set(row, cluster);
    this.links.set(version.key, row, record?.client);
    this.heartbeats.set(version.key, record?.kind === 'heartbeats' ? version : undefined);
    this.onChange(pathOf(service.name));
  }

  onGone(service: IndexedService, key: Key): void {
    this.onChange(pathOf(service.name));
    this.links.end(key);
    this.heartbeats.set(key, undefined);
  }

  onSettings(service: IndexedService): void {
    this.onChange(pathOf(service.name));
  }

  tick(): void {
    this.heartbeats.check();
    this.links.forgetOld();
  }

  /**
   * Returns the keys of a service's instances at the endpoints, or all its keys if none is given. Call this only while
   * the feed is current.
   */
  keysAt(ref: ServiceRef, ...endpoints: readonly Endpoint[]): Key[] {
    const { instances } = this.index.service(ref);
    if (endpoints.length === 0) return [...instances.keys()].sort();
    const ids = new Set(endpoints.map((each) => instanceId(each)));
    const addresses = new Set(endpoints.map(({ ip, port }) => `${ip} ${port}`));
    const keys: Key[] = [];
    for (const [key, row] of instances) {
      if (!addresses.has(`${row.address} ${row.port}`)) continue;
      this.boundary.attempt(key, () => {
        const entry = findEntry(this.replica.machine, key);
        if (entry && ids.has(instanceId(hostOf(entry)))) keys.push(key);
      });
    }
    return keys.sort();
  }

  /** Returns the sorted names of the clusters in which a service has instances. */
  clustersOf(name: ServiceName): string[] {
    const rows = [...this.index.service(name).instances.values()];
    return [...new Set(rows.map((row) => this.clusters.get(row) ?? defaultCluster))].sort();
  }

  /** Returns the services that have instances. */
  servicesIn(namespace: string): IndexedService[] {
    return [...this.index.services.values()].filter(
      ({ name, instances }) => name.namespace === namespace && instances.size > 0,
    );
  }

  /** Returns a service's name in Nacos, or undefined if it has no instances. */
  nameOf(name: ServiceName): GroupedName | undefined {
    const service = this.index.service(name);
    return service.instances.size > 0 ? splitName(this.originalNames.get(service) ?? name.service) : undefined;
  }

  /** Returns the names of a group's services that have instances. */
  namesIn(namespace: string, group: string, mayRead: (service: string) => boolean): string[] {
    const names = this.servicesIn(namespace).flatMap(({ name }) => (mayRead(name.service) && this.nameOf(name)) || []);
    return names.flatMap((each) => (each.group === group ? each.name : []));
  }

  /** Returns the job that encodes a list. Start it only while the feed is current. */
  listJob(query: ListQuery): Job<EncodedHosts> {
    // A service can be requested under its original and its sanitized name, and lists repeat the requested one.
    const threshold = findServiceRecord(this.replica.machine, query.service)?.protectThreshold ?? 0;
    const name = JSON.stringify([joinName(query.service), query.healthyOnly, query.clusters, threshold]);
    return { name, queue: pathOf(query.service), steps: () => this.hostsOf(query, name, threshold) };
  }

  private *hostsOf(query: ListQuery, name: string, threshold: number): Steps<EncodedHosts> {
    const service = this.index.service(query.service);
    let { lists } = service.view(this.cache);
    let hosts = lists.get(name);
    if (!hosts) {
      if (service.instances.size > maxQuickInstances) yield;
      const elements = yield* this.elementsOf(query.service);
      ({ lists } = this.index.service(query.service).view(this.cache));
      hosts = yield* this.encode(query, elements, threshold);
    }
    lists.set(name, hosts);
    return hosts;
  }

  /** Sorted, so that all members return the same list. */
  private *encode(
    { service: ref, clusters, healthyOnly }: ListQuery,
    elements: readonly Element[],
    threshold: number,
  ): Steps<EncodedHosts> {
    const wanted = new Set(clusters.split(',').flatMap((cluster) => cluster.trim() || []));
    const service = this.index.service(ref);
    const all = omitWithheld(
      elements.filter(({ enabled, cluster }) => enabled && (wanted.size === 0 || wanted.has(cluster))),
      ({ version }) => service.withholds(version),
      ({ healthy, hasWeight }) => healthy && hasWeight,
    );
    const healthy = all.filter((each) => each.healthy);
    // Like panic mode, the threshold does not apply while there is a healthy remote instance to call.
    const isAtThreshold =
      threshold > 0 && healthy.length / all.length <= threshold && !healthy.some((each) => each.isRemote);
    const listed = healthyOnly && !isAtThreshold ? healthy : [...all];
    if (listed.length === 0) return noHosts;
    listed.sort((a, b) => (a.key < b.key ? -1 : 1));
    const parts = yield* encodeText(jsonList(listed, ({ json }) => (isAtThreshold ? asHealthy(json) : json)));
    const digest = createHash('sha256');
    for (const part of parts) {
      digest.update(part);
      if (parts.length > 1) yield;
    }
    const isProtected = isAtThreshold || listed.some((each) => each.isProtected);
    return { json: yield* concat(parts), digest: `${isProtected} ${digest.digest('base64')}`, isProtected };
  }

  /**
   * Returns the service's elements at one point in time. A pass that has yielded may have missed changes, so it only
   * fills the cache of elements for the next one. A record that cannot be read is left out.
   */
  private *elementsOf(ref: ServiceRef): Steps<Element[]> {
    const name = joinName(ref);
    for (let pass = 1; ; pass++) {
      const { instances } = this.index.service(ref);
      // Nacos clients never call an unhealthy host, so panic mode must report the hosts that it uses as healthy.
      const { chosen, panic } = preferred(instances.values());
      const usedAnyway = new Set(panic ? chosen : []);
      const meter = new StepMeter();
      const found: Element[] = [];
      let hasYielded = false;
      for (const [key, row] of instances) {
        const state = { name, isOverdue: this.heartbeats.isOverdue(key), isUsedAnyway: usedAnyway.has(row) };
        let element = this.elements.get(row);
        if (!element || !isSameState(element.state, state)) {
          element = this.tryElementOf(key, row, ref, state);
          if (meter.add(element?.json.length ?? 0) && pass < maxPasses) {
            hasYielded = true;
            yield;
          }
        }
        if (element) found.push(element);
      }
      if (!hasYielded) return found;
    }
  }

  private tryElementOf(key: Key, row: InstanceRow, service: ServiceRef, state: ElementState): Element | undefined {
    let element: Element | undefined;
    this.boundary.attempt(key, () => {
      element = this.elementOf(key, row, service, state);
    });
    if (element) this.elements.set(row, element);
    return element;
  }

  private elementOf(key: Key, row: InstanceRow, service: ServiceRef, state: ElementState): Element | undefined {
    const { isOverdue, isUsedAnyway } = state;
    const entry = findEntry(this.replica.machine, key);
    if (!entry) return undefined;
    const host = hostOf(entry, isOverdue);
    // Missed heartbeats are evidence that does not depend on the check.
    const isProtected = isUsedAnyway && !host.healthy && !isOverdue;
    const healthy = host.healthy || isProtected;
    const json = JSON.stringify(hostJson({ ...host, healthy }, service));
    const { enabled, clusterName: cluster } = host;
    const { version } = row;
    const hasWeight = host.weight > 0;
    return { key, enabled, healthy, hasWeight, cluster, version, isProtected, isRemote: isRemote(row), json, state };
  }

  private invalidate(key: Key): void {
    const path = servicePathOf(key);
    const service = this.index.services.get(path);
    // Replaced, because an encoding in progress will still add its outdated list to the old map.
    if (service) service.view(this.cache).lists = newLists();
    this.onChange(path);
  }
}

/** User text cannot contain the pattern, because its quotes are escaped and metadata has only strings as values. */
function asHealthy(json: string): string {
  return json.replace('"healthy":false', '"healthy":true');
}

function isSameState(a: ElementState, b: ElementState): boolean {
  return a.name === b.name && a.isOverdue === b.isOverdue && a.isUsedAnyway === b.isUsedAnyway;
}

function newLists(): RecentMap<string, EncodedHosts> {
  return new RecentMap(maxListsPerService);
}

/** Returns the name from which a sanitized service name was generated, if the registration recorded it. */
function originalNameOf({ protocolFields: fields }: Instance): string | undefined {
  return fields?.serviceName && fields.protocol !== 'zookeeper' && isReachable(fields.serviceName)
    ? fields.serviceName
    : undefined;
}
