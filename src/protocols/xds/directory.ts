/** Follows the service index, and publishes the changes of each service to its streams in rounds. */
import type { Boundary } from '../../base/faults.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { Replica } from '../../replica/types.js';
import type { IndexedService } from '../../server/registry/indexed-service.js';
import type { IndexFeed, IndexListener, ServiceIndex } from '../../server/registry/service-index.js';
import { Service, type ServiceContext, type ServiceListener } from './service.js';

export interface DirectoryOptions extends Omit<ServiceContext, 'onChanged'> {
  readonly replica: Pick<Replica, 'machine'>;
  readonly instances: ServiceIndex;
  readonly boundary: Boundary;
  /** Schedules a call to `publish`. */
  requestRound(): void;
}

export class Directory implements IndexListener {
  readonly task = 'xds';
  private readonly namespaces = new Map<string, Map<string, Service>>();
  private readonly namespaceListeners = new Map<string, Set<ServiceListener>>();
  /** Followed services with unpublished changes. */
  private readonly changed = new Set<Service>();
  /** Followed namespaces in which a service was added, removed or reconfigured. */
  private readonly changedNamespaces = new Set<string>();
  private readonly context: ServiceContext;
  private readonly feed: IndexFeed;

  constructor(private readonly options: DirectoryOptions) {
    this.feed = options.instances.feed(this);
    this.context = { ...options, onChanged: (service) => this.markChanged(service) };
  }

  /** The revision up to which the directory has every change, or -1 while it is loading. */
  get revision(): number {
    const { instances, replica } = this.options;
    const { revision } = instances;
    return this.feed.isCurrent() && (revision > 0 || replica.machine.revision === 0) ? revision : -1;
  }

  /** The revision up to which a service's published endpoints are current, or -1 if there are none. */
  publishedRevision(service: Service): number {
    if (!service.endpoints) return -1;
    return Math.max(service.endpoints.revision, this.changed.has(service) ? -1 : this.revision);
  }

  get omittedInstances(): number {
    return this.all().reduce((sum, { omitted }) => sum + omitted, 0);
  }

  /** Starts loading the registry, unless that has already happened. */
  start(): void {
    this.feed.start();
  }

  stop(): void {
    this.feed.stop();
    for (const service of this.all()) service.unpublish();
  }

  /** Returns the service, which need not exist yet. */
  follow(namespace: string, name: string, listener: ServiceListener): Service {
    const service = this.serviceAt(namespace, name);
    service.listeners.add(listener);
    if (!service.endpoints) this.markChanged(service);
    return service;
  }

  unfollow(service: Service, listener: ServiceListener): void {
    if (!service.listeners.delete(listener) || service.listeners.size > 0) return;
    service.unpublish();
    this.changed.delete(service);
    this.options.boundary.clear(pathOf(service));
    this.dropIfUnused(service);
  }

  /** Reports changes to a namespace's list of services or to their settings. Returns a function that unsubscribes. */
  followNamespace(namespace: string, listener: ServiceListener): () => void {
    const listeners = this.namespaceListeners.get(namespace) ?? new Set();
    this.namespaceListeners.set(namespace, listeners.add(listener));
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) this.namespaceListeners.delete(namespace);
    };
  }

  /** Returns the services that have instances or settings. */
  servicesOf(namespace: string): Service[] {
    return [...(this.namespaces.get(namespace)?.values() ?? [])].filter(({ exists }) => exists);
  }

  /** Publishes all pending changes. */
  publish(): void {
    const { revision } = this;
    if (revision >= 0) {
      for (const namespace of this.changedNamespaces)
        for (const listener of this.namespaceListeners.get(namespace) ?? []) listener.onPublished(true);
      this.changedNamespaces.clear();
      // A service that throws stays in `changed`, so drains keep waiting, and is skipped while it backs off.
      for (const service of this.changed)
        void this.options.boundary.round(pathOf(service), () => {
          if (service.publish(revision)) this.changed.delete(service);
        });
    }
    if (this.changed.size + this.changedNamespaces.size > 0) this.options.requestRound();
  }

  onInstance(indexed: IndexedService): void {
    this.update(indexed, (service) => service.setInstances(indexed));
  }

  onGone(indexed: IndexedService): void {
    this.update(indexed, (service) => service.setInstances(indexed));
  }

  onSettings(indexed: IndexedService, version: KeyVersion): void {
    this.update(indexed, (service) => service.setSettings(version));
  }

  private update({ name: { namespace, service: name } }: IndexedService, change: (service: Service) => void): void {
    const service = this.serviceAt(namespace, name);
    const { exists, balancing } = service;
    change(service);
    this.markChanged(service);
    this.dropIfUnused(service);
    if (!this.namespaceListeners.has(namespace) || (exists === service.exists && balancing === service.balancing))
      return;
    this.changedNamespaces.add(namespace);
    this.options.requestRound();
  }

  private markChanged(service: Service): void {
    if (service.listeners.size === 0) return;
    this.changed.add(service);
    this.options.requestRound();
  }

  private serviceAt(namespace: string, name: string): Service {
    const services = this.namespaces.get(namespace) ?? new Map<string, Service>();
    const service = services.get(name) ?? new Service(namespace, name, this.context);
    this.namespaces.set(namespace, services.set(name, service));
    return service;
  }

  private dropIfUnused({ namespace, name, exists, listeners }: Service): void {
    if (exists || listeners.size > 0) return;
    const services = this.namespaces.get(namespace);
    services?.delete(name);
    if (services?.size === 0) this.namespaces.delete(namespace);
  }

  private all(): Service[] {
    return [...this.namespaces.values()].flatMap((services) => [...services.values()]);
  }
}

function pathOf({ namespace, name }: Service): string {
  return `${namespace}/${name}`;
}
