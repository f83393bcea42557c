/** Tracks the revisions that subscribers have acknowledged, so that a drain can wait for them. */

import type { Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { Readers, type ReadersState } from './readers.js';
import { Subscriptions, type WatchedServices, type WatchPosition } from './subscriptions.js';

/** The progress of a service's subscribers on this member toward a revision. */
export interface SubscribersState {
  readonly subscribers: number;
  readonly acknowledged: number;
  /** Names of some subscribers that have not acknowledged the revision. */
  readonly missing: readonly string[];
  /**
   * Names of some subscribers whose watch just ended without an acknowledgment. They may be reconnecting to another
   * member.
   */
  readonly vanished: readonly string[];
  /** Number of further subscribers whose watch just ended, beyond those listed by name. */
  readonly unnamed: number;
  /**
   * The subscribers that disconnected from other members (the query's `sought`) and now have a live watch on this
   * member.
   */
  readonly found: readonly string[];
}

export interface ConsumersReport extends SubscribersState, ReadersState {
  readonly reconnecting: boolean;
}

export interface SubscribersQuery {
  readonly namespace: string;
  readonly service: string;
  readonly revision: Revision;
  /** Names of subscribers that disconnected from other members and may have reconnected to the queried one. */
  readonly sought: readonly string[];
}

class Subscriber {
  acknowledged = 0;
  /** How long after a change the subscriber's own consumers may keep an instance. */
  relayMs = 0;
  /** The first user that watched under this name. */
  user: string | undefined;
  readonly watches = new Set<SubscribedWatch>();

  constructor(readonly name: string) {}
}

class SubscribedWatch {
  /** When the watch ended. Undefined while it is live. */
  endedAt: number | undefined;

  constructor(
    readonly subscriber: Subscriber,
    readonly followed: WatchedServices,
    public position: WatchPosition,
  ) {}

  hasAcknowledged(revision: Revision): boolean {
    const { position } = this;
    if (!hasAcknowledgedRevision(revision, position, this.subscriber.acknowledged)) return false;
    return position.confirm?.(Math.min(revision, position.lastChange)) ?? true;
  }
}

/**
 * Whether a watch has acknowledged the state at `revision`. The watch must have been sent up to that revision, whatever
 * the subscriber claims. If it had no changes since an earlier revision, acknowledging that one is enough.
 */
export function hasAcknowledgedRevision(
  revision: number,
  { told, lastChange }: WatchPosition,
  acknowledged: number,
): boolean {
  return told >= revision && acknowledged >= Math.min(revision, lastChange);
}

export class Subscribers {
  /** All subscriptions, including those that drains do not wait for. */
  readonly all = new Subscriptions(() => this.now());
  readonly readers = new Readers(() => this.now());
  /** True while subscribers may still be reconnecting after an outage (reconnect-window.ts). */
  reconnecting = false;
  /** Increases whenever a watch starts or ends, or a subscriber acknowledges or leaves. */
  changes = 0;
  private readonly byName = new Map<string, Subscriber>();
  /** Keyed by 'namespace/service', or by 'namespace/' for watches on all services. */
  private readonly byService = new Map<string, Set<SubscribedWatch>>();
  /** Recently ended watches, oldest first. */
  private readonly ended = new Set<SubscribedWatch>();

  /** @param now a monotonic clock in milliseconds */
  constructor(private readonly now: () => number) {}

  /** Registers a subscriber's watch. Returns a function to call when the watch ends. */
  add(name: string, followed: WatchedServices, position: WatchPosition, user?: string): () => void {
    this.forgetEnded();
    let subscriber = this.byName.get(name);
    if (!subscriber) {
      subscriber = new Subscriber(name);
      this.byName.set(name, subscriber);
    }
    subscriber.user ??= user;
    const watch = new SubscribedWatch(subscriber, followed, position);
    subscriber.watches.add(watch);
    this.changes++;
    for (const key of keysOf(followed)) {
      const watches = this.byService.get(key);
      if (watches) watches.add(watch);
      else this.byService.set(key, new Set([watch]));
    }
    return () => this.end(watch);
  }

  /**
   * Records that the subscriber has applied everything up to `revision`. Returns false if it has no live watch on this
   * member.
   */
  acknowledge(name: string, revision: number, relayMs = 0): boolean {
    this.forgetEnded();
    const subscriber = this.byName.get(name);
    if (!subscriber) return false;
    this.changes++;
    if (revision > subscriber.acknowledged) subscriber.acknowledged = revision;
    subscriber.relayMs = relayMs || subscriber.relayMs;
    for (const { endedAt } of subscriber.watches) if (endedAt === undefined) return true;
    return false;
  }

  acknowledgedBy(name: string): number {
    return this.byName.get(name)?.acknowledged ?? 0;
  }

  /**
   * Whether a subscriber name belongs to a different user. Anyone who can read the service sees the names, so knowing
   * one does not prove ownership.
   */
  belongsToOtherUser(name: string, user: string | undefined): boolean {
    return (this.byName.get(name)?.user ?? user) !== user;
  }

  /**
   * Removes a subscriber that leaves deliberately, so drains do not wait for it. Returns false if it has no watch on
   * this member.
   */
  leave(name: string): boolean {
    const subscriber = this.byName.get(name);
    if (!subscriber) return false;
    for (const watch of [...subscriber.watches]) this.forget(watch);
    return true;
  }

  state({ namespace, service, revision, sought }: SubscribersQuery): SubscribersState {
    this.forgetEnded();
    /** For each subscriber, whether all of its live watches have acknowledged the revision. */
    const live = new Map<Subscriber, boolean>();
    const gone: SubscribedWatch[] = [];
    for (const key of [`${namespace}/${service}`, `${namespace}/`]) {
      for (const watch of this.byService.get(key) ?? []) {
        if (watch.endedAt !== undefined) gone.push(watch);
        else live.set(watch.subscriber, watch.hasAcknowledged(revision) && (live.get(watch.subscriber) ?? true));
      }
    }
    let acknowledged = 0;
    const missing: string[] = [];
    for (const [{ name }, has] of live) {
      if (has) acknowledged++;
      else if (missing.length < limits.drainSubscribersListed) missing.push(name);
    }
    const vanished = new Set<string>();
    for (const watch of gone)
      if (!live.has(watch.subscriber) && !watch.hasAcknowledged(revision)) vanished.add(watch.subscriber.name);
    const named = [...vanished].slice(0, limits.drainSubscribersListed);
    const unnamed = vanished.size - named.length;
    const found = sought.filter((name) => {
      const subscriber = this.byName.get(name);
      return subscriber !== undefined && live.has(subscriber);
    });
    return { subscribers: live.size, acknowledged, missing, vanished: named, unnamed, found };
  }

  /** Returns all that a drain needs to know about this member's consumers. */
  report(query: SubscribersQuery): ConsumersReport {
    const { namespace, service } = query;
    const polled = this.readers.state(namespace, service);
    const { readers, ...times } = polled;
    const state = this.state(query);
    // A stale list proves nothing, so its readers count as one subscriber that has not acknowledged.
    const unnamed = state.unnamed + Number(this.readers.mayBeStale(polled));
    const watches = [...(this.byService.get(`${namespace}/${service}`) ?? [])];
    const cachedMs = watches
      .filter(
        (watch) =>
          watch.subscriber.relayMs > 0 && watch.endedAt === undefined && !watch.hasAcknowledged(query.revision),
      )
      .reduce((longest, { subscriber }) => Math.max(longest, subscriber.relayMs), times.cachedMs);
    const caching = watches.filter(({ position }) => position.mayCache).map(({ subscriber }) => subscriber.name);
    const listed = [...readers, ...caching].slice(0, limits.drainSubscribersListed);
    return { ...state, ...times, cachedMs, unnamed, readers: listed, reconnecting: this.reconnecting };
  }

  private end(watch: SubscribedWatch): void {
    this.forgetEnded();
    if (watch.endedAt !== undefined || !watch.subscriber.watches.has(watch)) return;
    watch.endedAt = this.now();
    const { told, lastChange } = watch.position;
    watch.position = { told, lastChange };
    this.ended.add(watch);
    this.changes++;
  }

  private forgetEnded(): void {
    if (this.ended.size === 0) return;
    const before = this.now() - limits.subscriberReturnMs;
    for (const watch of this.ended) {
      if ((watch.endedAt ?? 0) > before) return;
      this.forget(watch);
    }
  }

  private forget(watch: SubscribedWatch): void {
    this.ended.delete(watch);
    this.changes++;
    const { subscriber, followed } = watch;
    subscriber.watches.delete(watch);
    if (subscriber.watches.size === 0) this.byName.delete(subscriber.name);
    for (const key of keysOf(followed)) {
      const watches = this.byService.get(key);
      watches?.delete(watch);
      if (watches?.size === 0) this.byService.delete(key);
    }
  }
}

export function keysOf({ namespace, services }: WatchedServices): string[] {
  return services.length === 0 ? [`${namespace}/`] : services.map((service) => `${namespace}/${service}`);
}
