/** Follows the registry, and publishes the changes of each service to its streams in rounds. */
import type { Boundary } from '../../base/faults.js';
import type { Key } from '../../base/ids.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { parseInstanceKey, SERVICE_ROOT } from '../../core/model/registry-keys.js';
import type { Replica } from '../../replica/types.js';
import type { InstanceMirror, InstanceSubscriber } from '../../server/registry/mirror.js';
import { Service, type ServiceContext, type ServiceListener } from './service.js';

export interface DirectoryOptions extends Omit<ServiceContext, 'onChanged'> {
  readonly replica: Pick<Replica, 'machine'>;
  readonly instances: InstanceMirror;
  readonly boundary: Boundary;
  /** Schedules a call to `publish`. */
  requestRound(): void;
}

export class Directory implements InstanceSubscriber {
  readonly task = 'xds';
  private readonly namespaces = new Map<string, Map<string, Service>>();
  private readonly namespaceListeners = new Map<string, Set<ServiceListener>>();
  /** Followed services with unpublished changes. */
  private readonly changed = new Set<Service>();
  /** Followed namespaces in which a service was added, removed or reconfigured. */
  private readonly changedNamespaces = new Set<string>();
  private readonly context: ServiceContext;
  private unsubscribe: (() => void) | undefined;

  constructor(private readonly options: DirectoryOptions) {
    this.context = { ...options, onChanged: (service) => this.markChanged(service) };
  }

  /** The revision up to which the directory has every change, or -1 while it is loading. */
  get revision(): number {
    const { instances, replica } = this.options;
    const { revision } = instances;
    const isLoaded = this.unsubscribe !== undefined && instances.isCurrent(this);
    return isLoaded && (revision > 0 || replica.machine.revision === 0) ? revision : -1;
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
    this.unsubscribe ??= this.options.instances.subscribe(this);
  }

  stop(): void {
    this.unsubscribe?.();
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

  onInstance(version: KeyVersion): void {
    const name = parseInstanceKey(version.key);
    if (name) this.update(name.namespace, name.service, (service) => service.setInstance(version));
  }

  onGone(key: Key): void {
    const name = parseInstanceKey(key);
    if (name) this.update(name.namespace, name.service, (service) => service.deleteInstance(key));
  }

  onSettings(version: KeyVersion): void {
    const [namespace, name] = version.key.slice(SERVICE_ROOT.length).split('/');
    if (namespace && name) this.update(namespace, name, (service) => service.setSettings(version));
  }

  private update(namespace: string, name: string, change: (service: Service) => void): void {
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
