/** One ADS stream: tracks the client's subscriptions, and sends each resource when it is requested or has changed. */

import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { escapeTerminalControls } from '../../base/text/control-characters.js';
import type { ThrottledLog } from '../../base/throttled-log.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import { checkAtMost, shown } from '../../core/model/validate.js';
import type { RequestHandle } from '../../replica/types.js';
import type { BidiHandler } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import { type DiscoveryRequest, DiscoveryResponse } from '../../wire/proto/gen/xds.js';
import { bounded, type Client } from './client.js';
import type { Directory } from './directory.js';
import type { XdsCounts } from './metrics.js';
import { allServices, nameOf, parseTarget } from './names.js';
import {
  type Balancing,
  cached,
  clusterOf,
  listenerOf,
  type NamedService,
  type ResourceType,
  resourceTypes,
  routesOf,
  routesOfAll,
  typeUrls,
} from './resources.js';
import type { Flushable, Scheduler } from './scheduler.js';
import { digestOf, Subscription } from './subscription.js';
import { permissionFor, TargetWatch, type WatchHost } from './watch.js';

/** The state that all streams of a member share. */
export interface StreamContext {
  readonly directory: Directory;
  readonly scheduler: Scheduler;
  readonly log: ThrottledLog;
  readonly counts: XdsCounts;
  /** The namespace of targets that do not name one. */
  readonly namespace: string;
}

/** The estimated heap usage of a requested name with its watch, and of a service that a wildcard covers. */
const bytesPerName = 3_072;
const bytesPerService = 256;
const quotaRetryMs = 5_000;
/** Endpoints are spread over several responses beyond this size, because clients accept at most 4 MiB. */
const responseBytes = 3 * 1024 * 1024;

export class AdsStream implements BidiHandler<DiscoveryRequest>, WatchHost, Flushable {
  readonly directory: Directory;
  private readonly subscriptions: Readonly<Record<ResourceType, Subscription>> = {
    cluster: new Subscription(true),
    endpoints: new Subscription(false),
    listener: new Subscription(true),
    routes: new Subscription(false),
  };
  /** The requested names that are well-formed and that the caller may read. */
  private readonly watches = new Map<string, TargetWatch>();
  /** The other requested names, each of which has been logged or audited. */
  private unserved = new Set<string>();
  private unfollowNamespace: (() => void) | undefined;
  private readonly retainedBytes = { names: 0, wildcard: 0 };
  /** A pending read barrier, and the revision that the last one reached. Older state is never sent. */
  private barrier: RequestHandle | undefined;
  private minRevision = 0;
  /** The latest revision that the client has reported, possibly from another member. */
  private clientRevision = 0;
  private quotaRetry: NodeJS.Timeout | undefined;
  /** Updating the watches takes time for every name of the stream, so a burst of requests causes one update. */
  private namesChanged = false;
  private isFull = false;
  private isClosed = false;

  constructor(
    readonly call: StreamingCall,
    readonly client: Client,
    private readonly context: StreamContext,
    /** Called when the client changes the names that it subscribes to. */
    private readonly onSubscribing: () => void,
  ) {
    this.directory = context.directory;
    context.counts.streams++;
    call.onDrain(() => {
      this.isFull = false;
      this.wake();
    });
  }

  get rejection(): string | undefined {
    const { cluster, listener, routes } = this.subscriptions;
    return cluster.rejection ?? routes.rejection ?? listener.rejection;
  }

  onMessage({ typeUrl, resourceNames, responseNonce, errorDetail, versionInfo }: DiscoveryRequest): void {
    const type = resourceTypes.find((each) => typeUrls[each] === typeUrl);
    // The protocol has no error for an unknown type. The client times out, and keeps its other resources.
    if (!type || this.isClosed) return;
    checkAtMost('resource_names', resourceNames.length, 'entries', limits.xdsNames);
    if (/^\d{1,15}$/.test(versionInfo)) this.clientRevision = Math.max(this.clientRevision, Number(versionInfo));
    const subscription = this.subscriptions[type];
    if (subscription.isReply(responseNonce, errorDetail !== null)) {
      if (errorDetail) this.onNack(type, errorDetail.message);
      else this.onAck(type);
    }
    const names = resourceNames.map((name) => bounded(name, limits.xdsNameLength));
    const { cluster, endpoints, routes } = this.subscriptions;
    if (subscription.setNames(names)) {
      this.namesChanged = true;
      this.onSubscribing();
      cluster.isStale ||= type === 'routes' && cluster.isWildcard;
    }
    if (subscription.isStale || subscription.mustRespond || endpoints.isStale || routes.isStale) this.wake();
  }

  onHalfClose(): void {
    this.cancel();
    this.call.end();
  }

  checkPermissions(): void {
    if (this.isClosed) return;
    this.updateWatches();
    this.onPublished(true);
  }

  onPublished(settingsChanged: boolean): void {
    for (const type of resourceTypes) this.subscriptions[type].isStale ||= settingsChanged || type === 'endpoints';
    this.wake();
  }

  requestConfirmation(): void {
    const { endpoints } = this.subscriptions;
    if (endpoints.isWaiting) return;
    endpoints.mustRespond = true;
    this.wake();
  }

  flush(): void {
    if (this.namesChanged && !this.isClosed) this.call.attempt(() => this.updateWatches());
    if (this.isClosed || this.barrier) return;
    if (this.directory.revision < this.minRevision) this.context.scheduler.wakeAfterRound(this);
    else
      this.call.attempt(() => {
        for (const type of resourceTypes) this.respond(type);
      });
  }

  cancel(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.context.counts.streams--;
    clearTimeout(this.quotaRetry);
    this.barrier?.cancel();
    this.unfollowNamespace?.();
    for (const [name, watch] of this.watches) {
      // The client's last request may have been an unsubscription.
      if (!this.subscriptions.endpoints.names.has(name)) watch.setAwaited(false);
      watch.close();
    }
  }

  private wake(): void {
    this.context.scheduler.wake(this);
  }

  // ---- requests ----

  private onAck(type: ResourceType): void {
    if (this.subscriptions[type].rejection !== undefined) this.call.replica.subscribers.all.changes.services++;
    this.subscriptions[type].rejection = undefined;
    if (type === 'endpoints') for (const watch of this.watches.values()) watch.onAck();
  }

  private onNack(type: ResourceType, detail: string): void {
    const { call, client, context } = this;
    const text = escapeTerminalControls(bounded(detail, limits.xdsNackLength).replace(/\s+/g, ' ').trim());
    const reason = `${type}: ${text.slice(0, limits.xdsNackLength) || 'no reason given'}`;
    this.subscriptions[type].rejection = reason;
    if (type === 'endpoints') for (const watch of this.watches.values()) watch.onNack(reason);
    call.replica.subscribers.all.changes.services++;
    context.counts.nacks[type]++;
    const fields = { node: client.id, caller: call.caller.origin.address, reason };
    context.log.warn('nack', fields, 'an xDS client rejected an update and keeps its previous configuration', type);
  }

  /** Brings the watches in line with the requested names and the caller's permissions. */
  private updateWatches(): void {
    const { call, watches, subscriptions } = this;
    this.namesChanged = false;
    const names = new Set(resourceTypes.flatMap((type) => [...subscriptions[type].names]));
    const wantsAll = names.delete(allServices) || subscriptions.cluster.isWildcard;
    this.retain('names', names.size * bytesPerName);
    for (const [name, watch] of watches) {
      if (names.has(name) && call.permissions.allows(permissionFor(watch.target))) continue;
      watch.setAwaited(false);
      watch.close();
      watches.delete(name);
      call.watches.delete(name);
    }
    const known = watches.size;
    const unserved = [...names].filter((name) => !watches.has(name) && !this.addWatch(name));
    this.unserved = new Set(unserved);
    for (const [name, watch] of watches) watch.setAwaited(subscriptions.endpoints.names.has(name));
    const startsAll = wantsAll && !this.unfollowNamespace;
    if (startsAll) call.watches.add(allServices, call.caller, need.services('read', this.client.namespace));
    if (startsAll) this.unfollowNamespace = this.directory.followNamespace(this.client.namespace, this);
    // A member that lags may also lack a permission that the caller has just been granted.
    if (startsAll || watches.size > known || unserved.length > 0) this.catchUp();
  }

  /**
   * Returns false if the name cannot be served. Its resources are then omitted. Ending the stream instead would also
   * cut the Node client off from its other services.
   */
  private addWatch(name: string): boolean {
    const { call, client, context } = this;
    const target = parseTarget(name, context.namespace);
    const denial = target && call.caller.denialOf([permissionFor(target)]);
    const rejection = target && !denial ? this.countWatch(name, permissionFor(target)) : undefined;
    if (target && !denial && !rejection) {
      this.watches.set(name, new TargetWatch(name, target, this));
      return true;
    }
    for (const type of ['endpoints', 'routes'] as const) this.subscriptions[type].sent.delete(name);
    if (this.unserved.has(name)) return false;
    if (denial) call.caller.noteDenial(denial);
    if (rejection) {
      call.caller.usage.meters.rejections.note(rejection);
      return false;
    }
    const reason = denial?.message ?? 'the name must have the form service.namespace or _port._tcp.service.namespace';
    const fields = { node: client.id, caller: call.caller.origin.address };
    context.log.warn(denial ? 'denied' : 'malformed', fields, `not serving ${shown(name)} to an xDS client: ${reason}`);
    return false;
  }

  /**
   * Counts a name toward the watch quota. A name over the quota is tried again later, because clients request it only
   * once.
   * @throws QuorateError QUOTA_EXCEEDED if the stream serves nothing, so that the client shows the error
   */
  private countWatch(name: string, subject: RequiredPermission): QuorateError | undefined {
    const { call } = this;
    try {
      call.watches.add(name, call.caller, subject);
      return undefined;
    } catch (thrown) {
      if (!(thrown instanceof QuorateError) || (this.watches.size === 0 && !this.unfollowNamespace)) throw thrown;
      this.quotaRetry ??= setTimeout(() => {
        this.quotaRetry = undefined;
        call.attempt(() => this.checkPermissions());
      }, quotaRetryMs).unref();
      return thrown;
    }
  }

  /** @throws QuorateError OVERLOADED */
  private retain(purpose: 'names' | 'wildcard', bytes: number): void {
    const growth = bytes - this.retainedBytes[purpose];
    if (growth > 0) this.call.retain(growth);
    else this.call.release(-growth);
    this.retainedBytes[purpose] = bytes;
  }

  /** Holds back responses until this member is up to date or cut off, so that new subscribers get no drained instance. */
  private catchUp(): void {
    const { call } = this;
    this.barrier?.cancel();
    let isDone = false;
    const barrier = call.freshness.barrier(performance.now() + limits.xdsCutOffMs, (error) => {
      isDone = true;
      this.barrier = undefined;
      this.minRevision = call.revision;
      if (error) call.fail(error);
      // A client keeps its lists when its stream fails.
      else if (call.freshness.isCutOff && this.clientRevision > call.revision)
        call.fail(new QuorateError('NO_QUORUM', 'this member is cut off, and has older lists than the client'));
      else this.wake();
    });
    if (!isDone) this.barrier = barrier;
  }

  // ---- responses ----

  private respond(type: ResourceType): void {
    const subscription = this.subscriptions[type];
    if (this.isFull || subscription.isWaiting || !(subscription.isStale || subscription.mustRespond)) return;
    // Envoy applies routes at once, and fails their requests until it has warmed and acknowledged their clusters.
    if (type === 'routes' && this.client.kind === 'envoy' && this.subscriptions.cluster.isWaiting) return;
    subscription.isStale = false;
    const resources = type === 'endpoints' ? this.changedEndpoints() : this.changedResources(type);
    if (!resources) return;
    const response = DiscoveryResponse.encode({
      versionInfo: String(this.directory.revision),
      resources,
      typeUrl: typeUrls[type],
      nonce: subscription.nextNonce(),
    });
    this.context.counts.responses[type]++;
    this.isFull = !this.call.write(response);
  }

  /** Returns the resources to send, or undefined if no response is due. */
  private changedEndpoints(): Buffer[] | undefined {
    const subscription = this.subscriptions.endpoints;
    const resources: Buffer[] = [];
    let bytes = 0;
    for (const name of subscription.names) {
      const watch = this.watches.get(name);
      const endpoints = watch?.service.endpoints;
      // The stream is woken again when the service is published.
      if (!watch || !endpoints || this.directory.publishedRevision(watch.service) < this.minRevision) continue;
      const resource = endpoints.resourceFor(name, watch.target.port, this.client);
      const isChanged = subscription.sent.get(name) !== digestOf(resource);
      if (isChanged && bytes > 0 && bytes + resource.length > responseBytes) {
        subscription.isStale = true;
        break;
      }
      subscription.sent.set(name, digestOf(resource));
      watch.onChecked(endpoints, isChanged);
      if (!isChanged) continue;
      resources.push(resource);
      bytes += resource.length;
    }
    return resources.length > 0 || subscription.mustRespond ? resources : undefined;
  }

  /** Like changedEndpoints, for the other types. */
  private changedResources(type: Exclude<ResourceType, 'endpoints'>): Buffer[] | undefined {
    const { sent, isComplete, mustRespond } = this.subscriptions[type];
    const current = this.resourcesOf(type);
    const changed = [...current].filter(([name, resource]) => sent.get(name) !== digestOf(resource));
    const isDue = mustRespond || changed.length > 0 || (isComplete && sent.size !== current.size);
    sent.clear();
    for (const [name, resource] of current) sent.set(name, digestOf(resource));
    if (!isDue) return undefined;
    if (type === 'cluster' && this.client.kind === 'envoy') {
      // Envoy neither uses nor acknowledges a changed cluster until it has received the endpoints again.
      const { endpoints } = this.subscriptions;
      for (const [name] of changed) endpoints.isStale = endpoints.sent.delete(name) || endpoints.isStale;
    }
    return isComplete ? [...current.values()] : changed.map(([, resource]) => resource);
  }

  private resourcesOf(type: Exclude<ResourceType, 'endpoints'>): Map<string, Buffer> {
    const { kind } = this.client;
    const { names, isWildcard } = this.subscriptions[type];
    // The wildcard for listeners is empty, because a proxy's listeners are its owner's to define.
    const wantsAll = isWildcard && type === 'cluster';
    const services = new Map<string, Balancing>();
    for (const { namespace, name, balancing } of wantsAll ? this.readableServices() : [])
      services.set(nameOf(namespace, name), balancing);
    // Envoy never requests a cluster by name, so the wildcard also covers the clusters of the routes that it names.
    for (const name of wantsAll ? [...names, ...this.subscriptions.routes.names] : names) {
      const watch = this.watches.get(name);
      if (watch) services.set(name, watch.service.balancing);
    }
    const encode = { cluster: clusterOf, listener: listenerOf, routes: routesOf }[type];
    const resources = new Map(
      [...services].map(([name, balancing]) => [
        name,
        cached(balancing, `${type} ${kind} ${name}`, () => encode(name, balancing, kind)),
      ]),
    );
    if (type === 'routes' && names.has(allServices))
      resources.set(allServices, routesOfAll(this.readableServices(), kind, this.context.namespace));
    return resources;
  }

  /** Returns the services in the client's namespace that it may read. */
  private readableServices(): NamedService[] {
    const { namespace } = this.client;
    const { permissions } = this.call;
    const services = this.directory
      .servicesOf(namespace)
      .filter(({ name }) => permissions.allows(permissionFor({ namespace, service: name })));
    checkAtMost(`the namespace ${namespace}`, services.length, 'services', limits.xdsNames);
    this.retain('wildcard', services.length * bytesPerService);
    return services;
  }
}
