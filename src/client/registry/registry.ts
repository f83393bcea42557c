/** Registers, discovers and watches service instances. */

import {
  type DeregisterResponse,
  type GetServiceResponse,
  type ListServicesResponse,
  type PutServiceResponse,
  type RegisterResponse,
  registryService,
  type SetStatusResponse,
} from '../../wire/proto/gen/quorate.js';
import { flag, oneOf } from '../checks.js';
import type { CountedRequest } from '../config/request-tally.js';
import type { Connection } from '../connection/connection.js';
import { readMessage } from '../connection/read.js';
import type { CallOptions, Input, ReadOptions } from '../options.js';
import { ServiceWatch } from '../sharing/service-watch.js';
import { StreamPool } from '../sharing/stream-pool.js';
import { warnAboutUsage } from '../warnings.js';
import type { RegistryChangesEvent, RegistryEvent, WatchOptions } from '../watch/events.js';
import { LiveView, type ViewOptions, type ViewSource } from '../watch/view.js';
import { Watch } from '../watch/watch.js';
import { AddressWarnings } from './address-warnings.js';
import { CachedSource } from './cached-source.js';
import { type Drained, type DrainOptions, drain } from './drain.js';
import { FirstList } from './first-list.js';
import {
  type Instance,
  type InstanceData,
  type InstanceSelector,
  type InstanceStatus,
  instanceMessage,
  type ServiceSummary,
  selectorMessage,
  statusNumber,
  statusOf,
} from './instance.js';
import { InstanceCache } from './instance-cache.js';
import { allInstances, instancePageOf } from './instance-pages.js';
import { KeepAlives } from './keep-alive.js';
import {
  type InstanceName,
  parseInstanceName,
  type ServiceArguments,
  splitService,
  type WithServiceName,
  withNamespace,
} from './names.js';
import { hasWildcard } from './own-address.js';
import { isShared, Registration, type RegistrationOptions, withOwnAddress } from './registration.js';
import { type RegistrySelection, registryFollower, registryViewModel, selectionOfName } from './registry-watch.js';
import {
  type BalancingSettings,
  type ServiceInfo,
  type ServiceSettings,
  serviceInfoOf,
  settingsMessage,
} from './service.js';
import { type ServiceSubscribers, subscribersOf } from './service-subscribers.js';
import { subscriberPrefix } from './subscriber-prefix.js';
import { warnAboutChecks, warnAboutSettings } from './zeros.js';

/** Options for `registry.grant`. */
export interface GrantOptions extends CallOptions {
  /** The time to live of a new lease, from 1,000 to 86,400,000 ms. Default: 10,000. */
  readonly ttlMs?: number | undefined;
  /** An existing lease to attach the instance to. By default, a new lease is created. */
  readonly lease?: string | undefined;
  /** Shares the instance with other shared registrations of its ID, address and port. Default: false. */
  readonly shared?: boolean | undefined;
}

/** The lease that an instance was attached to, and the revision of the registration. */
export interface Granted {
  /** The lease ID, in lowercase hex. */
  readonly lease: string;
  readonly ttlMs: number;
  readonly revision: number;
}

/** Options for `registry.deregister`. */
export interface DeregisterOptions extends CallOptions {
  /**
   * Fails with LEASE_MISMATCH unless the instance is still attached to this lease, so that a previous owner cannot
   * remove its replacement.
   */
  readonly lease?: string | undefined;
}

/** Options for `registry.setStatus`. */
export interface SetStatusOptions extends CallOptions {
  /** A human-readable reason, at most 256 characters. */
  readonly reason?: string | undefined;
  /**
   * The operator's name. If set, the status is an override that lasts until an operator sets UP, whatever the owner
   * does.
   */
  readonly operator?: string | undefined;
  /** The owner's lease. Fails with LEASE_MISMATCH unless the instance is still attached to it. */
  readonly lease?: string | undefined;
  /** Makes the change even if fewer usable instances than the service's `minUsable` remain. */
  readonly force?: boolean | undefined;
}

/** Options for `setWeight`. */
export interface SetWeightOptions extends CallOptions {
  /** The operator's name, which is recorded if the caller is not logged in. */
  readonly operator?: string | undefined;
  /** Shown in the timeline. */
  readonly reason?: string | undefined;
}

/** The result of a status change. */
export interface StatusSet {
  readonly revision: number;
  /**
   * The effective status, which differs from the requested one if the owner or an operator has set a worse one. Absent
   * if the instance is not registered.
   */
  readonly status?: InstanceStatus;
}

/** Options for `registry.putService`. */
export interface PutServiceOptions extends CallOptions {
  /** Fails with VERSION_MISMATCH unless the settings have this version. 0 means that they must never have been set. */
  readonly ifVersion?: number | undefined;
  /** Stores changed health checks without trying them on the instances. */
  readonly force?: boolean | undefined;
  /** A reason to bypass a freeze. Requires `config override` on the namespace. */
  readonly override?: string | undefined;
  /** The author of the change and a comment. Both are shown in the timeline. */
  readonly author?: string | undefined;
  readonly comment?: string | undefined;
}

/** The result of `registry.putService`. */
export interface ServicePut {
  /** The new version of the settings. */
  readonly version: number;
  readonly revision: number;
}

/** Options and filters for `registry.listInstances`. */
export interface ListInstancesOptions extends ReadOptions, InstanceSelector {}

/** Options for `registry.watch`. */
export interface RegistryWatchOptions extends RegistrySelection, WatchOptions {
  /**
   * A unique name of 1 to 128 characters from `[A-Za-z0-9._:-]`. If set, drains wait until this watch has processed the
   * change. An event counts as processed when the next one is requested.
   */
  readonly subscriber?: string | undefined;
}

/** Options for `registry.view`. */
export interface RegistryViewOptions extends ViewOptions {
  /** Filters the instances. */
  readonly selector?: InstanceSelector | undefined;
  /**
   * A unique name for this view. Drains wait until the view's listeners have been called. Defaults to a name based on
   * the host and process ID. With `false`, drains do not wait for this view.
   */
  readonly subscriber?: string | false | undefined;
  /**
   * Without a quorum, the view starts from one member's local state or from the client's `cacheDir`, and `staleMs` is
   * its age. With `false`, it waits for a quorum. Default: true.
   */
  readonly allowStale?: boolean | undefined;
  /** Receives the service's settings when the view connects and when they change. @internal */
  readonly onSettings?: ((settings: BalancingSettings) => void) | undefined;
}

/** A live map of one service's instances by ID. */
export type RegistryView = LiveView<Instance, RegistryChangesEvent>;

/**
 * Registers and discovers service instances. Available as `quorate.registry`. Methods reject with a `QuorateError`.
 * Retried writes are deduplicated, so a write is never applied twice.
 */
export class RegistryClient {
  private readonly keepAlives: KeepAlives;
  private readonly streams: StreamPool;
  private readonly cache: InstanceCache | undefined;
  private readonly addressWarnings: AddressWarnings;
  private readonly registrations = new Set<Registration>();
  private subscriberPrefix: string | undefined;
  private subscribers = 0;

  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {
    this.addressWarnings = new AddressWarnings(connection.log, connection.endpoints.origin.endpoints ?? []);
    this.keepAlives = new KeepAlives(connection);
    this.streams = new StreamPool(connection, () => this.nextSubscriber());
    this.cache = connection.cacheDir === undefined ? undefined : new InstanceCache(connection.cacheDir, connection);
  }

  /**
   * Registers an instance, replacing any instance with the same ID, and keeps it registered until the registration is
   * closed. Keep-alives fail over between members, and the instance is re-registered if its lease expires.
   * @throws QuorateError INVALID_NAME, INVALID_FIELD, INVALID_TTL
   * @example
   * const instance = { service: 'prod/basket', id: 'basket-1', address: '10.0.0.7', port: 8080 };
   * const registration = await quorate.registry.register(instance);
   * // Before the server stops:
   * await registration.drain();
   * await registration.close();
   */
  async register(instance: WithServiceName<Input<InstanceData>>, options?: RegistrationOptions): Promise<Registration> {
    const named = withNamespace(instance);
    const isRetried = flag(options?.retryInBackground ?? false, 'retryInBackground');
    const data = !isRetried && hasWildcard(named) ? await withOwnAddress(named, this.connection, options) : named;
    const granted = isRetried ? undefined : await this.grant(data, { ...options, shared: isShared(options) });
    const registration = new Registration(this, this.keepAlives, this.connection, data, granted, options, () =>
      this.registrations.delete(registration),
    );
    this.registrations.add(registration);
    if (isRetried) await registration.start();
    return registration;
  }

  /**
   * Registers an instance once, without sending keep-alives. It may run on another host, so a wildcard address stays.
   * @throws QuorateError LEASE_NOT_FOUND
   */
  async grant(instance: WithServiceName<Input<InstanceData>>, options?: GrantOptions): Promise<Granted> {
    const named = withNamespace(instance);
    const request = {
      instance: instanceMessage(named),
      ttlMs: options?.ttlMs ?? 10_000,
      lease: options?.lease,
      shared: options?.shared,
      requestId: this.connection.nextRequestId(),
    };
    warnAboutChecks(this.connection.log, instance.checks);
    this.addressWarnings.check(named);
    return this.connection.unary(procedures.register, request, options);
  }

  /**
   * Removes an instance immediately.
   * @throws QuorateError INSTANCE_NOT_FOUND, LEASE_MISMATCH
   */
  async deregister(instance: InstanceName, options?: DeregisterOptions): Promise<{ readonly revision: number }> {
    const { namespace, service, id } = parseInstanceName(instance);
    const request = { namespace, service, id, lease: options?.lease, requestId: this.connection.nextRequestId() };
    return this.connection.unary(procedures.deregister, request, options);
  }

  /**
   * Changes the status of an instance.
   * @throws QuorateError INSTANCE_NOT_FOUND, LEASE_MISMATCH, BELOW_MIN_USABLE
   */
  async setStatus(instance: InstanceName, status: InstanceStatus, options?: SetStatusOptions): Promise<StatusSet> {
    const { namespace, service, id } = parseInstanceName(instance);
    const requestId = this.connection.nextRequestId();
    const request = {
      namespace,
      service,
      id,
      status: oneOf(statusNumber, status, 'status'),
      reason: options?.reason,
      requestId,
      lease: options?.lease,
      operatorName: options?.operator,
      force: options?.force,
    };
    return this.connection.unary(procedures.setStatus, request, options);
  }

  /**
   * Overrides the weight of an instance, from 1 to 10,000, or removes the override if `weight` is null. The override
   * survives new registrations. Requires the `service manage` permission.
   * @throws QuorateError INSTANCE_NOT_FOUND
   */
  async setWeight(
    instance: InstanceName,
    weight: number | null,
    options?: SetWeightOptions,
  ): Promise<{ readonly revision: number }> {
    const { namespace, service, id } = parseInstanceName(instance);
    const requestId = this.connection.nextRequestId();
    const request = {
      namespace,
      service,
      id,
      weight: weight ?? undefined,
      operatorName: options?.operator,
      reason: options?.reason,
      requestId,
    };
    return this.connection.unary(procedures.setWeight, request, options);
  }

  /**
   * Sets an instance to DRAINING and waits until every live subscriber of its service has acknowledged the change. On
   * timeout it also resolves, and `missing` lists subscribers that may still send requests. Requests in flight are not
   * interrupted.
   * @throws QuorateError INSTANCE_NOT_FOUND, BELOW_MIN_USABLE
   */
  async drain(instance: InstanceName, options?: DrainOptions): Promise<Drained> {
    return drain(this.connection, parseInstanceName(instance), options);
  }

  /**
   * Replaces a service's settings. Omitted settings are reset to their defaults, except `routing`, `minDrainMs` and
   * `minUsable`. Changed health checks are first tried on the instances.
   * @throws QuorateError VERSION_MISMATCH, CHECK_TRIAL_FAILED
   */
  putService(name: string, settings: Input<ServiceSettings>, options?: PutServiceOptions): Promise<ServicePut>;
  /** The same, with the namespace and the service apart. */
  putService(
    namespace: string,
    service: string,
    settings: Input<ServiceSettings>,
    options?: PutServiceOptions,
  ): Promise<ServicePut>;
  async putService(...args: ServiceArguments<[Input<ServiceSettings>, PutServiceOptions?]>): Promise<ServicePut> {
    const [namespace, name, settings, options] = splitService(args);
    const request = {
      settings: settingsMessage(namespace, name, settings),
      ifVersion: options?.ifVersion,
      tryChecks: !options?.force,
      override: options?.override,
      author: options?.author,
      comment: options?.comment,
      requestId: this.connection.nextRequestId(),
    };
    warnAboutSettings(this.connection.log, settings);
    return this.connection.unary(procedures.putService, request, options);
  }

  /** Returns a service's settings and instance counts. An unknown service has the default settings and no instances. */
  getService(name: string, options?: ReadOptions): Promise<ServiceInfo>;
  /** The same, with the namespace and the service apart. */
  getService(namespace: string, service: string, options?: ReadOptions): Promise<ServiceInfo>;
  async getService(...args: ServiceArguments<[ReadOptions?]>): Promise<ServiceInfo> {
    const [namespace, name, options] = splitService(args);
    return this.connection.unary(procedures.getService, { namespace, name, read: readMessage(options) }, options);
  }

  /** Lists the services in a namespace that have instances. */
  async listServices(namespace: string, options?: ReadOptions): Promise<readonly ServiceSummary[]> {
    return this.connection.unary(procedures.listServices, { namespace, read: readMessage(options) }, options);
  }

  /** Lists the clients that watch a service, on all members, and whether each has its latest instances. */
  listSubscribers(name: string, options?: CallOptions): Promise<ServiceSubscribers>;
  /** The same, with the namespace and the service apart. */
  listSubscribers(namespace: string, service: string, options?: CallOptions): Promise<ServiceSubscribers>;
  async listSubscribers(...args: ServiceArguments<[CallOptions?]>): Promise<ServiceSubscribers> {
    const [namespace, service, options] = splitService(args);
    return this.connection.unary(procedures.listSubscribers, { namespace, service }, options);
  }

  /**
   * Lists a service's instances as of one revision, ordered by ID. The options can filter them.
   * @example
   * const instances = await quorate.registry.listInstances('prod/basket');
   * console.log(instances.filter(isUsable).map(({ address, port }) => `${address}:${port}`));
   */
  listInstances(name: string, options?: ListInstancesOptions): Promise<readonly Instance[]>;
  /** The same, with the namespace and the service apart. */
  listInstances(namespace: string, service: string, options?: ListInstancesOptions): Promise<readonly Instance[]>;
  async listInstances(...args: ServiceArguments<[ListInstancesOptions?]>): Promise<readonly Instance[]> {
    const [namespace, service, options] = splitService(args);
    const request = { namespace, service, selector: selectorMessage(options), read: readMessage(options) };
    const startedAt = performance.now();
    return allInstances((page) => {
      // One timeout covers all pages.
      const elapsedMs = page.pageToken === '' ? 0 : performance.now() - startedAt;
      const timeoutMs = options?.timeoutMs ?? this.connection.timeoutMs;
      const left = elapsedMs === 0 ? options : { ...options, timeoutMs: Math.max(1, timeoutMs - elapsedMs) };
      return this.connection.unary(procedures.listInstances, { ...request, ...page }, left);
    });
  }

  /**
   * Watches a service (`prod/web`) or a namespace (`prod`). Yields a snapshot, then the changes in order and without duplicates,
   * even across failovers. An event marked `conflated` or `resync` skips intermediate values. The watch starts when it
   * is iterated. It ends on `break`, when its signal is aborted, or when it or the client is closed.
   */
  watch(name: string, options?: Omit<RegistryWatchOptions, 'namespace' | 'services'>): Watch<RegistryEvent>;
  /** The same, with a selection that may list several services. */
  watch(options: RegistryWatchOptions): Watch<RegistryEvent>;
  watch(selected: string | RegistryWatchOptions, more?: Partial<RegistryWatchOptions>): Watch<RegistryEvent> {
    const options = typeof selected === 'string' ? { ...more, ...selectionOfName(selected) } : selected;
    if (Object(options).service !== undefined && options.services == null)
      warnAboutUsage(
        this.connection.log,
        'registry.watch() ignores "service", and watches all services of the namespace; use { services: [name] }',
      );
    return new Watch(registryFollower(this.connection, options, options.subscriber), options);
  }

  /** Counts a request to an instance for canary analysis. @internal */
  countRequest(_hasFailed: boolean, request: CountedRequest): void {
    this.connection.consumer.countCall(request);
  }

  /** The interval for polling service settings, in milliseconds. @internal */
  get settingsMs(): number {
    return this.connection.tuning.settingsMs;
  }

  /** Why the cluster has not served this client. @internal */
  get outageCause(): string {
    return this.connection.startup.cause;
  }

  /** See Tuning. @internal */
  get healingMs(): number {
    return this.connection.tuning.healingMs;
  }

  /** See Tuning. @internal */
  get serviceIdleMs(): number {
    return this.connection.tuning.serviceIdleMs;
  }

  /**
   * Returns a map of a service's instances by ID, which updates automatically.
   * @example
   * const view = quorate.registry.view('prod/basket');
   * await view.ready();
   * view.onChange(() => console.log(`${view.current.size} instances`));
   */
  view(name: string, options?: RegistryViewOptions): RegistryView;
  /** The same, with the namespace and the service apart. */
  view(namespace: string, service: string, options?: RegistryViewOptions): RegistryView;
  view(...args: ServiceArguments<[RegistryViewOptions?]>): RegistryView {
    const [namespace, service, options] = splitService(args);
    const { log, tuning, startup } = this.connection;
    const allowStale = flag(options?.allowStale ?? true, 'allowStale');
    const open = (onSettings: RegistryViewOptions['onSettings']) =>
      new FirstList(this.sourceOf(namespace, service, { ...options, allowStale, onSettings }), startup);
    const source =
      this.cache && allowStale && options?.selector === undefined
        ? new CachedSource(open, this.cache, `${namespace}/${service}`, this.connection, options?.onSettings)
        : open(options?.onSettings);
    return new LiveView(source, registryViewModel, log, options?.signal, tuning.watchQuietMs);
  }

  /** The options apply to a whole stream, so only views with the defaults share one. */
  private sourceOf(namespace: string, service: string, options: RegistryViewOptions): ViewSource<RegistryEvent> {
    const { selector, subscriber, onSettings, allowStale } = options;
    if (selector === undefined && subscriber === undefined && allowStale)
      return new ServiceWatch(this.streams, namespace, service, onSettings);
    const name = subscriber === false ? undefined : (subscriber ?? this.nextSubscriber());
    const settings = onSettings && { onSettings };
    return registryFollower(this.connection, { namespace, services: [service], selector, allowStale }, name, {
      settings,
    });
  }

  private nextSubscriber(): string {
    this.subscriberPrefix ??= subscriberPrefix();
    this.subscribers++;
    return `${this.subscriberPrefix}${this.subscribers}`;
  }

  /** @internal Closes all registrations, each with these options. Called by the client's `close()`. */
  closeRegistrations(options: CallOptions): Promise<unknown> | undefined {
    if (this.registrations.size === 0) return undefined;
    return Promise.all([...this.registrations].map((registration) => registration.close(options)));
  }
}

const revisionOf = (response: DeregisterResponse): { readonly revision: number } => ({
  revision: response.header?.revision ?? 0,
});

const statusSetOf = ({ header, status }: SetStatusResponse): StatusSet => ({
  revision: header?.revision ?? 0,
  ...(status !== 0 && { status: statusOf(status) }),
});

const procedures = {
  register: {
    method: registryService.register,
    convert: (response: RegisterResponse): Granted => ({
      lease: response.lease,
      ttlMs: response.ttlMs,
      revision: response.header?.revision ?? 0,
    }),
  },
  deregister: { method: registryService.deregister, convert: revisionOf },
  setStatus: { method: registryService.setStatus, convert: statusSetOf },
  setWeight: { method: registryService.setWeight, convert: revisionOf },
  putService: {
    method: registryService.putService,
    convert: (response: PutServiceResponse) => ({
      version: response.version,
      revision: response.header?.revision ?? 0,
    }),
  },
  getService: {
    method: registryService.getService,
    convert: (response: GetServiceResponse): ServiceInfo => serviceInfoOf(response),
  },
  listServices: {
    method: registryService.listServices,
    convert: (response: ListServicesResponse): ServiceSummary[] =>
      response.services.map(({ name, instances, up, usable }) => ({ name, instances, up, usable })),
  },
  listSubscribers: { method: registryService.listSubscribers, convert: subscribersOf },
  listInstances: { method: registryService.listInstances, convert: instancePageOf },
};
