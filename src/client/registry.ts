/** Services and their instances: register, discover, follow. */

import {
  type DeregisterResponse,
  type GetServiceResponse,
  type ListServicesResponse,
  type PutServiceResponse,
  type RegisterResponse,
  registryService,
  type SetStatusResponse,
} from '../wire/proto/gen/quorate.js';
import { oneOf } from './checks.js';
import type { Connection } from './connection.js';
import { type Drained, type DrainOptions, drainCall } from './drain.js';
import type { RegistryChangesEvent, RegistryEvent, WatchOptions } from './events.js';
import {
  type Instance,
  type InstanceData,
  type InstanceRef,
  type InstanceSelector,
  type InstanceStatus,
  instanceMessage,
  type ServiceSummary,
  selectorMessage,
  statusNumber,
  statusOf,
} from './instance.js';
import { allInstances, instancePageOf } from './instance-pages.js';
import { KeepAlives } from './keep-alive.js';
import type { CallOptions, ReadOptions } from './options.js';
import { readMessage } from './read.js';
import { Registration, type RegistrationOptions } from './registration.js';
import { type RegistrySelection, registryFollower, registryViewModel } from './registry-watch.js';
import { type ServiceInfo, type ServiceSettings, serviceInfoOf, settingsMessage } from './service.js';
import { subscriberPrefix } from './subscriber-prefix.js';
import { LiveView, type ViewOptions } from './view.js';
import { Watch } from './watch.js';

export interface GrantOptions extends CallOptions {
  /** Time to live of a new lease, milliseconds: 1,000 to 86,400,000; 10,000 unless told. */
  readonly ttlMs?: number;
  /** An existing lease to hang on instead of a new one. */
  readonly lease?: string;
}

/** An instance hangs on a lease. */
export interface Granted {
  readonly lease: string;
  readonly ttlMs: number;
  readonly revision: number;
}

export interface DeregisterOptions extends CallOptions {
  /** Only while the instance hangs on this lease, else LEASE_MISMATCH: an owner cannot remove its successor. */
  readonly lease?: string;
}

export interface SetStatusOptions extends CallOptions {
  /** Why, for people to read: at most 256 characters. */
  readonly reason?: string;
  /** Name of the operator who sets it: it stays until an operator sets UP, whatever the owner does. */
  readonly operator?: string;
  /** The owner sets it: only while the instance hangs on this lease, else LEASE_MISMATCH. */
  readonly lease?: string;
}

/** What became of a new status. */
export interface StatusSet {
  readonly revision: number;
  /** What counts now: another one where the owner, or an operator, says worse. Absent: the instance is not registered, or the member is an old one. */
  readonly status?: InstanceStatus;
}

export interface PutServiceOptions extends CallOptions {
  /** Only if the settings have this version (0: only if there are none), else VERSION_MISMATCH. */
  readonly ifVersion?: number;
}

export interface ListInstancesOptions extends ReadOptions, InstanceSelector {}

export interface RegistryWatchOptions extends RegistrySelection, WatchOptions {
  /**
   * A unique name: drains wait until this watch has taken in the change, which it has when it is asked for the next event. 1 to 128 characters
   * [A-Za-z0-9._:-]. Nobody waits for a watch without one.
   */
  readonly subscriber?: string;
}

export interface RegistryViewOptions extends ViewOptions {
  readonly selector?: InstanceSelector;
  /**
   * Drains wait until the listeners of this view were called. The name by which they know it, unique; made of host and process unless told. False:
   * nobody waits for it.
   */
  readonly subscriber?: string | false;
}

/** Instances of one service by id. */
export type RegistryView = LiveView<Instance, RegistryChangesEvent>;

/** `quorate.registry`. Every call fails with a QuorateError; mutations are never applied twice, whatever happens on the way. */
export class RegistryClient {
  private readonly keepAlives: KeepAlives;
  private readonly registrations = new Set<Registration>();
  private subscriberPrefix: string | undefined;
  private subscribers = 0;

  /** Made by connect(). */
  constructor(private readonly connection: Connection) {
    this.keepAlives = new KeepAlives(connection);
  }

  /**
   * Registers an instance (or replaces the one of the same id) and keeps it registered until the handle is closed: through failures of
   * members, and anew if its lease is lost.
   * @throws QuorateError INVALID_NAME, INVALID_FIELD, INVALID_TTL
   */
  async register(instance: InstanceData, options?: RegistrationOptions): Promise<Registration> {
    const granted = await this.grant(instance, options);
    const registration = new Registration(this, this.keepAlives, this.connection, instance, granted, options, () =>
      this.registrations.delete(registration),
    );
    this.registrations.add(registration);
    return registration;
  }

  /** Registers an instance once; keeping it alive is left to others. @throws QuorateError LEASE_NOT_FOUND */
  async grant(instance: InstanceData, options?: GrantOptions): Promise<Granted> {
    const request = {
      instance: instanceMessage(instance),
      ttlMs: options?.ttlMs ?? 10_000,
      lease: options?.lease,
      requestId: this.connection.nextRequestId(),
    };
    return this.connection.unary(procedures.register, request, options);
  }

  /** Removes an instance at once. @throws QuorateError INSTANCE_NOT_FOUND, LEASE_MISMATCH */
  deregister(ref: InstanceRef, options?: DeregisterOptions): Promise<{ readonly revision: number }> {
    const { namespace, service, id } = ref;
    const request = { namespace, service, id, lease: options?.lease, requestId: this.connection.nextRequestId() };
    return this.connection.unary(procedures.deregister, request, options);
  }

  /** Changes the status of an instance. @throws QuorateError INSTANCE_NOT_FOUND, LEASE_MISMATCH */
  async setStatus(ref: InstanceRef, status: InstanceStatus, options?: SetStatusOptions): Promise<StatusSet> {
    const { namespace, service, id } = ref;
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
    };
    return this.connection.unary(procedures.setStatus, request, options);
  }

  /**
   * Marks an instance DRAINING, and resolves when every live subscriber of its service acts by that, or when the time is up: then `missing` says who may
   * still send to it. What a call asks for meanwhile goes on.
   * @throws QuorateError INSTANCE_NOT_FOUND
   */
  async drain(ref: InstanceRef, options?: DrainOptions): Promise<Drained> {
    const { procedure, request, timeoutMs } = drainCall(this.connection, ref, options);
    return this.connection.unary(procedure, request, { ...options, timeoutMs });
  }

  /** Sets the settings of a service, all of them: what is left out has its default. @throws QuorateError VERSION_MISMATCH */
  async putService(
    namespace: string,
    name: string,
    settings: ServiceSettings,
    options?: PutServiceOptions,
  ): Promise<{ readonly version: number; readonly revision: number }> {
    const request = {
      settings: settingsMessage(namespace, name, settings),
      ifVersion: options?.ifVersion,
      requestId: this.connection.nextRequestId(),
    };
    return this.connection.unary(procedures.putService, request, options);
  }

  /** The settings of a service, and how it is. One that nobody knows has the default settings and no instances. */
  async getService(namespace: string, name: string, options?: ReadOptions): Promise<ServiceInfo> {
    return this.connection.unary(procedures.getService, { namespace, name, read: readMessage(options) }, options);
  }

  /** The services of a namespace that have instances. */
  async listServices(namespace: string, options?: ReadOptions): Promise<readonly ServiceSummary[]> {
    return this.connection.unary(procedures.listServices, { namespace, read: readMessage(options) }, options);
  }

  /** The instances of a service in id order, as of one revision: all, or those that the selector matches. */
  async listInstances(
    namespace: string,
    service: string,
    options?: ListInstancesOptions,
  ): Promise<readonly Instance[]> {
    const request = { namespace, service, selector: selectorMessage(options), read: readMessage(options) };
    const begun = performance.now();
    return allInstances((wish) => {
      // All pages together have the time of one call.
      const passedMs = wish.pageToken === '' ? 0 : performance.now() - begun;
      const timeoutMs = options?.timeoutMs ?? this.connection.timeoutMs;
      const left = passedMs === 0 ? options : { ...options, timeoutMs: Math.max(1, timeoutMs - passedMs) };
      return this.connection.unary(procedures.listInstances, { ...request, ...wish }, left);
    });
  }

  /**
   * Follows one, many or all services of a namespace: first the full state, then every change once and in order, across failures of
   * members. Begins when iterated; ends with `break`, the signal, its close() or the client's.
   */
  watch(options: RegistryWatchOptions): Watch<RegistryEvent> {
    return new Watch(registryFollower(this.connection, options, options.subscriber), options);
  }

  /** How often consumers of a service look at its settings, milliseconds. @internal */
  get settingsMs(): number {
    return this.connection.ring.tuning.settingsMs;
  }

  /** A map of a service's instances by id that keeps itself up to date. */
  view(namespace: string, service: string, options?: RegistryViewOptions): RegistryView {
    const selection = { namespace, services: [service], selector: options?.selector };
    const subscriber = options?.subscriber ?? this.nextSubscriber();
    const follower = registryFollower(this.connection, selection, subscriber === false ? undefined : subscriber);
    return new LiveView(follower, registryViewModel, this.connection.ring.log, options?.signal);
  }

  private nextSubscriber(): string {
    this.subscriberPrefix ??= subscriberPrefix();
    this.subscribers++;
    return `${this.subscriberPrefix}${this.subscribers}`;
  }

  /** Closes all registrations, giving each this long. Called by the client's close(). */
  closeRegistrations(timeoutMs: number): Promise<unknown> | undefined {
    if (this.registrations.size === 0) return undefined;
    return Promise.all([...this.registrations].map((registration) => registration.close({ timeoutMs })));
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
      response.services.map(({ name, instances, up }) => ({ name, instances, up })),
  },
  listInstances: { method: registryService.listInstances, convert: instancePageOf },
};
