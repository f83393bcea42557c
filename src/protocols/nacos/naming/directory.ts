/** Nacos' view of the service index. A list is encoded when a client first asks for it, and then once per change. */
import { hash } from 'node:crypto';
import type { Boundary } from '../../../base/faults.js';
import type { Key } from '../../../base/ids.js';
import { isObject } from '../../../base/json-object.js';
import { RecentMap } from '../../../base/recent-map.js';
import { preferred } from '../../../base/traffic.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { isSanitized, sanitizeName } from '../../../core/model/sanitize-name.js';
import type { Replica } from '../../../replica/types.js';
import type { IndexedService, ServiceName } from '../../../server/registry/indexed-service.js';
import type { InstanceRow } from '../../../server/registry/instance-row.js';
import {
  type IndexFeed,
  type IndexListener,
  type ServiceIndex,
  servicePathOf,
} from '../../../server/registry/service-index.js';
import { readFields } from '../../../server/registry/stored-instance.js';
import { ConsumerLinks } from './consumer-links.js';
import { hostJson, hostOf } from './host.js';
import { MissedHeartbeats } from './missed-heartbeats.js';
import {
  type Endpoint,
  type GroupedName,
  instanceId,
  isReachable,
  joinName,
  pathOf,
  type ServiceRef,
  splitName,
} from './names.js';
import { findEntry, type NacosRecord, recordOf } from './stored.js';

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
  /** Identifies the address, port and cluster. */
  readonly endpoint: string;
  readonly enabled: boolean;
  readonly cluster: string;
  readonly healthy: boolean;
  /** True if the instance is reported as healthy only because of panic mode. */
  readonly isProtected: boolean;
  readonly json: string;
  /** Everything besides the row that the element depends on. */
  readonly variant: string;
}

/** Clients choose the filter, so the number of cached lists per service is bounded. */
const maxListsPerService = 8;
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
  private readonly lists = () => new RecentMap<string, EncodedHosts>(maxListsPerService);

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
    return this.index.revision;
  }

  onInstance(service: IndexedService, row: InstanceRow, version: KeyVersion): void {
    const record = recordOf(version);
    const originalName = isSanitized(row.service) && originalNameIn(version, record, row.service);
    if (originalName && !this.originalNames.has(service)) this.originalNames.set(service, originalName);
    this.links.set(version.key, row, record?.client);
    this.heartbeats.set(version.key, record?.kind === 'heartbeats' ? version : undefined);
    this.onChange(pathOf(service.name));
  }

  onGone(service: IndexedService, key: Key): void {
    this.onChange(pathOf(service.name));
    this.links.end(key);
    this.heartbeats.set(key, undefined);
  }

  tick(): void {
    this.heartbeats.check();
    this.links.forgetOld();
  }

  /** Returns the keys of a service's instances at an endpoint. Call this only while the feed is current. */
  keysAt(ref: ServiceRef, endpoint: Endpoint): Key[] {
    const id = instanceId(endpoint);
    return this.elementsOf(ref).flatMap(([key, element]) => (element.endpoint === id ? key : []));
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

  /** Returns the sorted names of a group's services. */
  namesIn(namespace: string, group: string, mayRead: (service: string) => boolean): string[] {
    const names = this.servicesIn(namespace).flatMap(({ name }) => (mayRead(name.service) && this.nameOf(name)) || []);
    return names.flatMap((each) => (each.group === group ? each.name : [])).sort();
  }

  /** Call this only while the feed is current. */
  hostsOf(query: ListQuery): EncodedHosts {
    const lists = this.index.service(query.service).view(this.lists);
    // A service can be requested under its original and its sanitized name, and lists repeat the requested one.
    const filter = JSON.stringify([joinName(query.service), query.healthyOnly, query.clusters]);
    const hosts = lists.get(filter) ?? this.encode(query);
    lists.set(filter, hosts);
    return hosts;
  }

  private encode({ service, clusters, healthyOnly }: ListQuery): EncodedHosts {
    const wanted = new Set(clusters.split(',').flatMap((cluster) => cluster.trim() || []));
    const listed = this.elementsOf(service)
      .map(([, element]) => element)
      .filter(
        ({ enabled, healthy, cluster }) =>
          enabled && (healthy || !healthyOnly) && (wanted.size === 0 || wanted.has(cluster)),
      );
    if (listed.length === 0) return noHosts;
    const json = Buffer.from(`[${listed.map((each) => each.json).join(',')}]`);
    const isProtected = listed.some((each) => each.isProtected);
    return { json, digest: `${isProtected} ${hash('sha256', json, 'base64')}`, isProtected };
  }

  /** Sorted, so that all members return the same list. A record that cannot be read is left out. */
  private elementsOf(ref: ServiceRef): (readonly [Key, Element])[] {
    const { instances } = this.index.service(ref);
    // Nacos clients never call an unhealthy host, so panic mode must report the hosts that it uses as healthy.
    const { chosen, panic } = preferred(instances.values());
    const usedAnyway = new Set(panic ? chosen : []);
    const found: [Key, Element][] = [];
    for (const [key, row] of instances)
      this.boundary.attempt(key, () => {
        const element = this.elementOf(key, row, ref, usedAnyway.has(row));
        if (element) found.push([key, element]);
      });
    return found.sort(([a], [b]) => (a < b ? -1 : 1));
  }

  private elementOf(key: Key, row: InstanceRow, service: ServiceRef, isUsedAnyway: boolean): Element | undefined {
    const isOverdue = this.heartbeats.isOverdue(key);
    const variant = `${isOverdue} ${isUsedAnyway} ${joinName(service)}`;
    const known = this.elements.get(row);
    if (known?.variant === variant) return known;
    const entry = findEntry(this.replica.machine, key);
    if (!entry) return undefined;
    const host = hostOf(entry, isOverdue);
    // Missed heartbeats are evidence that does not depend on the check.
    const isProtected = isUsedAnyway && !host.healthy && !isOverdue;
    const healthy = host.healthy || isProtected;
    const json = JSON.stringify(hostJson({ ...host, healthy }, service));
    const { enabled, clusterName: cluster } = host;
    const element = { endpoint: instanceId(host), enabled, healthy, cluster, isProtected, json, variant };
    this.elements.set(row, element);
    return element;
  }

  private invalidate(key: Key): void {
    const path = servicePathOf(key);
    this.index.services.get(path)?.view(this.lists).clear();
    this.onChange(path);
  }
}

/** Returns the name from which a sanitized service name was generated, if the registration recorded it. */
function originalNameIn(version: KeyVersion, record: NacosRecord | undefined, service: string): string | undefined {
  const { agent, eureka } = readFields(version);
  const app = isObject(eureka) && isObject(eureka.details) ? eureka.details.app : undefined;
  const name = record?.service ?? (isObject(agent) ? agent.name : typeof app === 'string' && app.toLowerCase());
  return typeof name === 'string' && sanitizeName(name) === service && isReachable(name) ? name : undefined;
}
