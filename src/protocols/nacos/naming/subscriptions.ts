/** Pushes the lists of services to their subscribers, and reports the acknowledgements that drains wait for. */

import type { Boundary } from '../../../base/faults.js';
import type { Principal } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import type { LoginSession } from '../../../core/machine/auth/ended-sessions.js';
import { need } from '../../../core/model/grant.js';
import type { Replica } from '../../../replica/types.js';
import type { WatchPosition } from '../../../replica/watch/subscriptions.js';
import { quickResultOf, type SharedJobs } from '../../../server/call/shared-jobs.js';
import type { Attachment, NacosConnection } from '../connection.js';
import { EncodedJson } from '../payload.js';
import type { RpcCall } from '../rpc.js';
import type { Directory, EncodedHosts, ListQuery } from './directory.js';
import { joinName, pathOf } from './names.js';
import { serviceInfo } from './service-info.js';

/** Estimated heap usage of a subscription, without its names. */
const subscriptionBytes = 2_048;
/** Pushes are spread over turns of the event loop, so that a large service does not delay Raft. */
const bytesPerTurn = 1024 * 1024;
const pushOverheadBytes = 4_096;

/** The subscriptions of one service. */
interface Topic {
  readonly subscriptions: Set<Subscription>;
  /** The revision at which the list last changed, or a later one. */
  changedAt: number;
  /** Counts changes, including missed heartbeats, which have no revision. */
  changes: number;
}

interface List {
  hosts: EncodedHosts;
  /** The list is the service's state at this revision, or a later one. */
  revision: number;
}

/** A list on its way to a subscriber. */
interface Delivery extends List {
  isAcknowledged: boolean;
}

/** All subscriptions on this member. */
export class Pusher {
  private readonly topics = new Map<string, Topic>();
  private readonly changed = new Set<Topic>();
  private readonly due = new Set<Subscription>();
  private timer: NodeJS.Timeout | undefined;

  constructor(
    readonly replica: Replica,
    readonly directory: Directory,
    readonly lists: SharedJobs<EncodedHosts>,
    readonly boundary: Boundary,
  ) {
    directory.onChange = (path) => this.onChange(path);
  }

  stop(): void {
    clearTimeout(this.timer);
  }

  topicOf(path: string): Topic {
    const topic = this.topics.get(path) ?? {
      subscriptions: new Set(),
      changedAt: this.replica.machine.revision,
      changes: 0,
    };
    this.topics.set(path, topic);
    return topic;
  }

  remove(path: string, subscription: Subscription): void {
    const topic = this.topics.get(path);
    topic?.subscriptions.delete(subscription);
    if (topic?.subscriptions.size === 0) this.topics.delete(path);
    this.due.delete(subscription);
  }

  schedule(subscription: Subscription): void {
    this.due.add(subscription);
    this.flushIn(0);
  }

  private onChange(path: string): void {
    const topic = this.topics.get(path);
    if (!topic) return;
    topic.changedAt = this.replica.machine.revision;
    topic.changes++;
    this.changed.add(topic);
    this.flushIn(limits.nacosPushDelayMs);
  }

  private flushIn(delayMs: number): void {
    this.timer ??= setTimeout(() => {
      this.timer = undefined;
      this.flush();
    }, delayMs).unref();
  }

  /** Changes that arrive while pushes are going out wait for the next round, so each round encodes a list once. */
  private flush(): void {
    const isCurrent = this.directory.feed.isCurrent();
    if (isCurrent && this.due.size === 0) {
      for (const { subscriptions } of this.changed) for (const each of subscriptions) this.due.add(each);
      this.changed.clear();
    }
    let bytes = 0;
    for (const subscription of isCurrent ? this.due : []) {
      if (bytes >= bytesPerTurn) break;
      this.due.delete(subscription);
      const isPushed = this.boundary.attempt(subscription.path, () => {
        bytes += pushOverheadBytes + subscription.push();
      });
      // A subscriber that has missed a list must subscribe again.
      if (!isPushed) subscription.client.connection.close('dismissed');
    }
    if (isCurrent && this.due.size > 0) this.flushIn(0);
    else if (this.due.size + this.changed.size > 0) this.flushIn(limits.nacosPushDelayMs);
  }
}

class Subscription implements WatchPosition {
  /** Spring Cloud LoadBalancer has its own cache in front of the Nacos client. */
  readonly mayCache = true;
  readonly path: string;
  /** The ticks left until the list is pushed even if it has not changed, or 0. */
  ticksToRepeat = 0;
  /** The latest list that was pushed. Undefined if the client may have another. */
  delivery: Delivery | undefined;
  /** True once the subscription has ended. */
  over = false;
  /** Set from when a large list is requested until it is pushed. */
  private encoding: { readonly changes: number; list?: List } | undefined;
  private readonly topic: Topic;
  private readonly unlist: () => void;
  private readonly endWatch: () => void;
  session: LoginSession | undefined;

  /** @param name unique, because acknowledgements are kept by name */
  constructor(
    private readonly pusher: Pusher,
    readonly client: ConnectionSubscriptions,
    readonly query: ListQuery,
    private readonly name: string,
    public principal: Principal,
    user: string | undefined,
  ) {
    const { subscribers } = pusher.replica;
    const { namespace, service } = query.service;
    this.path = pathOf(query.service);
    this.topic = pusher.topicOf(this.path);
    this.topic.subscriptions.add(this);
    const subject = { kind: 'services', namespace, services: [service] } as const;
    const { address } = client.connection.caller.origin;
    this.unlist = subscribers.all.add({ subject, name, user, address, sinceMs: Date.now(), position: this });
    this.endWatch = subscribers.add(name, subject, this, user);
  }

  get told(): number {
    return this.pusher.directory.revision;
  }

  /** Includes a change that has not been pushed yet, so that a drain waits for it. */
  get lastChange(): number {
    return this.topic.changedAt;
  }

  get isAllowed(): boolean {
    const { auth } = this.pusher.replica.machine;
    const { namespace, service } = this.query.service;
    if (!auth.enabled) return true;
    if (this.session && auth.endedSessions.has(this.session)) return false;
    return auth.permissionsOf(this.principal, Date.now())?.allows(need.service('read', namespace, service)) === true;
  }

  /** Pushes the current list, unless the client has it or is about to. Returns the size of the list that was pushed. */
  push(): number {
    const { connection } = this.client;
    if (!this.isAllowed) {
      connection.close('dismissed');
      return 0;
    }
    const list = this.nextList();
    if (!list) return 0;
    const { hosts, revision } = list;
    if (this.delivery?.hosts.digest === hosts.digest) {
      Object.assign(this.delivery, { hosts, revision });
      if (this.delivery.isAcknowledged) this.acknowledge(this.delivery);
      return 0;
    }
    const delivery = { hosts, revision, isAcknowledged: false };
    this.delivery = delivery;
    connection.push(this.name, {
      type: 'NotifySubscriberRequest',
      // A repeated push carries the newest list, because its later time makes the client prefer it to any other.
      body: () => this.client.fieldsOf(this.query, (this.delivery ?? delivery).hosts),
      onAcknowledged: () => this.acknowledge(delivery),
    });
    return hosts.json.length;
  }

  /** Returns undefined while a large list is being encoded. The subscription is then scheduled again. */
  private nextList(): List | undefined {
    const { pusher, encoding } = this;
    if (encoding && !encoding.list) return undefined;
    this.encoding = undefined;
    if (encoding?.changes === this.topic.changes) return encoding.list;
    const job = pusher.directory.listJob(this.query);
    const revision = this.topic.changedAt;
    const hosts = quickResultOf(job);
    if (hosts) return { hosts, revision };
    const next: typeof encoding = { changes: this.topic.changes };
    this.encoding = next;
    pusher.lists.run(job, this.user, this).then(
      (hosts) => {
        if (!hosts || this.over) return;
        next.list = { hosts, revision };
        pusher.schedule(this);
      },
      (thrown: unknown) => {
        pusher.boundary.report(this.path, thrown);
        this.client.connection.close('dismissed');
      },
    );
    // Push the previous list even though it is outdated, or a service that keeps changing would never be pushed.
    return encoding?.list;
  }

  private get user(): Principal | undefined {
    return this.pusher.replica.machine.auth.holderOf(this.principal)?.user.id;
  }

  /** @param isLeaving true if the client unsubscribed. Otherwise a drain gives it time to reconnect. */
  end(isLeaving: boolean): void {
    this.over = true;
    this.pusher.remove(this.path, this);
    this.client.connection.cancelPush(this.name);
    this.unlist();
    if (isLeaving) this.pusher.replica.subscribers.leave(this.name);
    else this.endWatch();
  }

  private acknowledge(delivery: Delivery): void {
    delivery.isAcknowledged = true;
    this.pusher.replica.subscribers.acknowledge(this.name, delivery.revision);
  }
}

/** The lists that one connection receives. */
export class ConnectionSubscriptions implements Attachment {
  private readonly byKey = new Map<string, Subscription>();
  private readonly repeating = new Set<Subscription>();
  private subscribed = 0;
  private lastRefTime = 0;

  constructor(
    private readonly pusher: Pusher,
    readonly connection: NacosConnection,
  ) {}

  /** Returns the fields of a response with a list. */
  respond(query: ListQuery, hosts: EncodedHosts): object {
    // Go caches the response of a query too, so the next change is pushed even if it restores the last pushed list.
    const subscription = this.byKey.get(keyOf(query));
    if (subscription) subscription.delivery = undefined;
    // The service may have changed while a large list was encoded, and that change may already have been pushed.
    if (subscription && hosts !== quickResultOf(this.pusher.directory.listJob(query)))
      this.pusher.schedule(subscription);
    return this.fieldsOf(query, hosts);
  }

  /** Go and Python drop a list unless its time is later than the last, which Python remembers across restarts. */
  fieldsOf(query: ListQuery, hosts: EncodedHosts): object {
    this.lastRefTime = Math.max(Date.now() - this.pusher.replica.recency.staleMs, this.lastRefTime + 1);
    const parts = serviceInfo(query.service.name, query, hosts, this.lastRefTime, this.connection.setup.clientVersion);
    return { serviceInfo: new EncodedJson(parts) };
  }

  /** @throws QuorateError OVERLOADED, QUOTA_EXCEEDED */
  subscribe({ caller }: RpcCall, query: ListQuery): void {
    if (this.connection.isClosed) return;
    const key = keyOf(query);
    let subscription = this.byKey.get(key);
    if (!subscription) {
      caller.usage.checkWatch();
      this.connection.retain(bytesOf(key));
      this.connection.watches.addUnchecked(key, caller, need.services('read', query.service.namespace));
      subscription = new Subscription(this.pusher, this, query, this.nextName(), caller.principal, caller.userName);
      this.byKey.set(key, subscription);
    }
    subscription.principal = caller.principal;
    subscription.session = caller.session;
    // The client drops the response if its previous member's clock was ahead, so the list follows once more.
    subscription.ticksToRepeat ||= 2;
    this.repeating.add(subscription);
  }

  unsubscribe(query: ListQuery): void {
    const key = keyOf(query);
    const subscription = this.byKey.get(key);
    if (!subscription) return;
    this.byKey.delete(key);
    this.repeating.delete(subscription);
    this.connection.release(bytesOf(key));
    this.connection.watches.delete(key);
    subscription.end(true);
  }

  onTick(): void {
    for (const subscription of this.repeating) {
      if (--subscription.ticksToRepeat > 0) continue;
      this.repeating.delete(subscription);
      subscription.delivery = undefined;
      this.pusher.schedule(subscription);
    }
  }

  /** The protocol cannot end a single subscription. The client reconnects, and is then denied that one. */
  checkPermissions(): void {
    if ([...this.byKey.values()].some(({ isAllowed }) => !isAllowed)) this.connection.close('dismissed');
  }

  onClose(): void {
    for (const subscription of this.byKey.values()) subscription.end(false);
    this.byKey.clear();
  }

  /** Returns a name such as `nacos:shop:10.0.0.7:5f3a9c1e-2`. */
  private nextName(): string {
    const { id, setup } = this.connection;
    const shown = (text: string) => text.slice(0, 45).replace(/[^A-Za-z0-9._:-]/g, '_');
    return `nacos:${shown(setup.appName)}:${shown(setup.clientIp)}:${id.slice(0, 8)}-${++this.subscribed}`;
  }
}

function keyOf({ service, clusters }: ListQuery): string {
  return JSON.stringify([service.namespace, joinName(service), clusters]);
}

function bytesOf(key: string): number {
  return subscriptionBytes + 4 * key.length;
}
