/**
 * An in-memory index of all services and their instances, which follows the instance mirror. A service's list is built
 * when a client first asks for it, and then once per change.
 */
import { hash } from 'node:crypto';
import type { Boundary } from '../../../base/faults.js';
import type { Key } from '../../../base/ids.js';
import { RecentMap } from '../../../base/recent-map.js';
import { isObject, parseObject } from '../../../core/machine/registry/json-object.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { parseInstanceKey } from '../../../core/model/registry-keys.js';
import { isSanitized, sanitizeName } from '../../../core/model/sanitize-name.js';
import type { Replica } from '../../../replica/types.js';
import type { InstanceMirror, InstanceSubscriber } from '../../../server/registry/mirror.js';
import { ConsumerLinks } from './consumer-links.js';
import { hostJson, hostOf } from './host.js';
import { MissedHeartbeats } from './missed-heartbeats.js';
import { type Endpoint, instanceId, isReachable, joinName, pathOf, type ServiceRef, splitName } from './names.js';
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
}

/** An instance as lists show it. */
interface Element {
  /** Identifies the address, port and cluster. */
  readonly endpoint: string;
  readonly enabled: boolean;
  readonly cluster: string;
  readonly healthy: boolean;
  readonly json: string;
}

/** Clients choose the filter, so the number of cached lists per service is bounded. */
const maxListsPerService = 8;
const noHosts: EncodedHosts = { json: Buffer.from('[]'), digest: '' };

class Service {
  /** The service's name before it was sanitized, if one of its instances has recorded it. */
  originalName: string | undefined;
  /** Each instance's encoded form. Undefined until it is needed, and null if its record cannot be read. */
  readonly elements = new Map<Key, Element | null | undefined>();
  /** The name that the elements contain. */
  encodedAs = '';
  lists: RecentMap<string, EncodedHosts> | undefined;
}

export class Directory implements InstanceSubscriber {
  readonly task = 'nacos-naming';
  readonly links: ConsumerLinks;
  readonly heartbeats: MissedHeartbeats;
  /** Called with `{namespace}/{service}` when that service's list may have changed. */
  onChange: (path: string) => void = () => {};
  /** Services by namespace and name. */
  private readonly namespaces = new Map<string, Map<string, Service>>();
  private unsubscribe: (() => void) | undefined;

  constructor(
    private readonly replica: Pick<Replica, 'machine'>,
    private readonly mirror: InstanceMirror,
    private readonly boundary: Boundary,
  ) {
    this.links = new ConsumerLinks(replica);
    this.heartbeats = new MissedHeartbeats(replica, (key) => this.invalidate(key));
  }

  start(): void {
    this.unsubscribe ??= this.mirror.subscribe(this);
  }

  stop(): void {
    this.unsubscribe?.();
  }

  /** Whether the index reflects everything that this member has applied. */
  get isCurrent(): boolean {
    return this.unsubscribe !== undefined && this.mirror.isCurrent(this);
  }

  /** `onChange` has reported every change up to this revision. */
  get revision(): number {
    return this.mirror.revision;
  }

  onInstance(version: KeyVersion): void {
    const { key } = version;
    const name = parseInstanceKey(key);
    if (!name) return;
    const services = this.namespaces.get(name.namespace) ?? new Map<string, Service>();
    const service = services.get(name.service) ?? new Service();
    this.namespaces.set(name.namespace, services.set(name.service, service));
    const record = recordOf(version);
    if (isSanitized(name.service)) service.originalName ??= originalNameIn(version, record, name.service);
    service.elements.set(key, undefined);
    this.links.set(version, record?.client);
    this.heartbeats.set(key, record?.kind === 'heartbeats' ? version : undefined);
    this.invalidate(key);
  }

  onGone(key: Key): void {
    const { namespace = '', service: name = '' } = parseInstanceKey(key) ?? {};
    const services = this.namespaces.get(namespace);
    const service = services?.get(name);
    if (!services || !service) return;
    this.invalidate(key);
    service.elements.delete(key);
    if (service.elements.size === 0) services.delete(name);
    if (services.size === 0) this.namespaces.delete(namespace);
    this.links.end(key);
    this.heartbeats.set(key, undefined);
  }

  tick(): void {
    this.heartbeats.check();
    this.links.forgetOld();
  }

  /** Returns the keys of a service's instances at an endpoint. Call this only while `isCurrent`. */
  keysAt(ref: ServiceRef, endpoint: Endpoint): Key[] {
    const id = instanceId(endpoint);
    return this.elementsOf(ref).flatMap(([key, element]) => (element.endpoint === id ? key : []));
  }

  /** Returns the services that have instances, by their names in the registry. */
  servicesIn(namespace: string): ReadonlyMap<string, Pick<Service, 'originalName'>> | undefined {
    return this.namespaces.get(namespace);
  }

  /** Returns the sorted names of a group's services. */
  namesIn(namespace: string, group: string, mayRead: (service: string) => boolean): string[] {
    const names: string[] = [];
    for (const [stored, { originalName = stored }] of this.namespaces.get(namespace) ?? []) {
      const grouped = splitName(originalName);
      if (grouped.group === group && mayRead(stored)) names.push(grouped.name);
    }
    return names.sort();
  }

  /** Call this only while `isCurrent`. */
  hostsOf(query: ListQuery): EncodedHosts {
    const service = this.serviceNamed(query.service);
    if (!service) return noHosts;
    service.lists ??= new RecentMap(maxListsPerService);
    const filter = `${query.healthyOnly} ${query.clusters}`;
    const hosts = service.lists.get(filter) ?? this.encode(query);
    service.lists.set(filter, hosts);
    return hosts;
  }

  /** A service can be requested under its original and its sanitized name, and lists repeat the requested one. */
  private serviceNamed(ref: ServiceRef): Service | undefined {
    const service = this.namespaces.get(ref.namespace)?.get(ref.service);
    if (!service || service.encodedAs === joinName(ref)) return service;
    for (const key of service.elements.keys()) service.elements.set(key, undefined);
    service.lists = undefined;
    service.encodedAs = joinName(ref);
    return service;
  }

  private encode({ service, clusters, healthyOnly }: ListQuery): EncodedHosts {
    const wanted = new Set(clusters.split(',').flatMap((cluster) => cluster.trim() || []));
    const parts = this.elementsOf(service).flatMap(([, { enabled, healthy, cluster, json }]) =>
      enabled && (healthy || !healthyOnly) && (wanted.size === 0 || wanted.has(cluster)) ? json : [],
    );
    if (parts.length === 0) return noHosts;
    const json = Buffer.from(`[${parts.join(',')}]`);
    return { json, digest: hash('sha256', json, 'base64') };
  }

  /** Sorted, so that all members return the same list. A record that cannot be read is left out. */
  private elementsOf(ref: ServiceRef): (readonly [Key, Element])[] {
    const elements = this.serviceNamed(ref)?.elements;
    if (!elements) return [];
    return [...elements.keys()].sort().flatMap((key) => {
      if (elements.get(key) === undefined) {
        elements.set(key, null);
        this.boundary.attempt(key, () => elements.set(key, this.elementOf(key, ref)));
      }
      const element = elements.get(key);
      return element ? [[key, element] as const] : [];
    });
  }

  private elementOf(key: Key, service: ServiceRef): Element | null {
    const entry = findEntry(this.replica.machine, key);
    if (!entry) return null;
    const host = hostOf(entry, this.heartbeats.isOverdue(key));
    const { enabled, healthy, clusterName: cluster } = host;
    return { endpoint: instanceId(host), enabled, healthy, cluster, json: JSON.stringify(hostJson(host, service)) };
  }

  private invalidate(key: Key): void {
    const { namespace = '', service: name = '' } = parseInstanceKey(key) ?? {};
    const service = this.namespaces.get(namespace)?.get(name);
    if (!service?.elements.has(key)) return;
    service.elements.set(key, undefined);
    service.lists = undefined;
    this.onChange(pathOf({ namespace, service: name }));
  }
}

/** Returns the name from which a sanitized service name was generated, if the registration recorded it. */
function originalNameIn(version: KeyVersion, record: NacosRecord | undefined, service: string): string | undefined {
  const { agent, eureka } = (record ? undefined : parseObject(version.value)) ?? {};
  const app = isObject(eureka) && isObject(eureka.details) ? eureka.details.app : undefined;
  const name = record?.service ?? (isObject(agent) ? agent.name : typeof app === 'string' && app.toLowerCase());
  return typeof name === 'string' && sanitizeName(name) === service && isReachable(name) ? name : undefined;
}
