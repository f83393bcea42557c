/**
 * The index of ZooKeeper watches by path. Events come directly from the apply loop instead of the WatchHub that other
 * protocols use, which may defer delivery. ZooKeeper requires an event to be sent before any reply that reflects its
 * change.
 */

import { QuorateError } from '../../base/errors.js';
import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { need } from '../../core/model/grant.js';
import { EventType, type ZnodeEvent } from '../../core/model/znode.js';
import type { Acl } from '../../core/model/znode-acl.js';
import { parentOf, ROOT } from '../../core/model/znode-path.js';
import type { MemoryAccount } from '../../net/connections/call-memory.js';
import type { Caller } from '../../server/call/caller.js';
import { HeldWatches } from '../../server/usage/held-watches.js';
import { mayReadInstance } from './permissions.js';

/** Bit flags for the watch kinds. `data` and `children` watches are one-shot. */
export const Watch = { data: 1, children: 2, persistent: 4, recursive: 8, all: 15 } as const;

const oneShot = Watch.data | Watch.children;
const dataWatches = Watch.data | Watch.persistent | Watch.recursive;
const triggeredBy: Readonly<Record<EventType, number>> = {
  [EventType.created]: dataWatches,
  [EventType.dataChanged]: dataWatches,
  [EventType.deleted]: Watch.all,
  [EventType.childrenChanged]: Watch.children | Watch.persistent,
};

/** Estimates a watch's heap usage. */
function memoryOf(path: Key): number {
  return 256 + path.length;
}

function countKinds(kinds: number): number {
  return kinds === 0 ? 0 : (kinds & 1) + countKinds(kinds >> 1);
}

/** The watches of one connection. */
export class Watcher {
  /**
   * The sequence number of the last event sent. A connection gets each event once, even if several of its watches
   * match.
   */
  lastEvent = 0;
  private readonly kinds = new Map<Key, number>();
  private readonly held = new HeldWatches();
  private readonly postponed: (readonly [path: Key, look: (path: Key) => void])[] = [];

  /** @param notify sends an event if the given ACL lets the client read */
  constructor(
    private readonly all: Watches,
    private readonly memory: MemoryAccount,
    readonly credentials: { readonly caller: Caller },
    readonly notify: (type: EventType, path: Key, acl?: Acl) => void,
  ) {}

  /** The kinds of watches on each path. */
  get paths(): ReadonlyMap<Key, number> {
    return this.kinds;
  }

  has(path: Key, kinds: number): boolean {
    return ((this.kinds.get(path) ?? 0) & kinds) !== 0;
  }

  /** @throws QuorateError OVERLOADED, QUOTA_EXCEEDED */
  add(path: Key, kind: number): void {
    if (!this.kinds.has(path)) this.credentials.caller.usage.checkWatch();
    this.restore(path, kind);
  }

  /**
   * Sets a watch again after a reconnect, even over the quota: the client would not notice a rejection, and would wait
   * for the event forever. At the quota's ceiling, the error closes the connection, which the client does notice.
   * @throws QuorateError OVERLOADED
   */
  restore(path: Key, kind: number): void {
    // Ignore the watch, because no znode can have a path this long.
    if (path.length > limits.znodePathBytes) return;
    if (!this.kinds.has(path) && this.credentials.caller.usage.isAtWatchCeiling)
      throw new QuorateError(
        'OVERLOADED',
        "the restored watches far exceed the user's watches quota: set fewer, or raise the quota",
      );
    this.change(path, kind, 0);
  }

  /**
   * Defers a watch on a path that the client may not see until it has authenticated.
   * @throws QuorateError OVERLOADED
   */
  postpone(path: Key, restore: (path: Key) => void): void {
    this.memory.reserve(memoryOf(path));
    this.postponed.push([path, restore]);
  }

  onPermissionsChanged(): void {
    for (const [path, restore] of this.takePostponed()) restore(path);
  }

  private takePostponed() {
    for (const [path] of this.postponed) this.memory.release(memoryOf(path));
    return this.postponed.splice(0);
  }

  remove(path: Key, kinds: number): void {
    this.change(path, 0, kinds);
  }

  clear(): void {
    this.takePostponed();
    for (const path of this.kinds.keys()) this.remove(path, Watch.all);
    this.held.close();
  }

  private change(path: Key, added: number, removed: number): void {
    const before = this.kinds.get(path) ?? 0;
    const after = (before | added) & ~removed;
    if (after === before) return;
    if (before === 0) this.memory.reserve(memoryOf(path));
    else if (after === 0) this.memory.release(memoryOf(path));
    if (before === 0) this.held.addUnchecked(path, this.credentials.caller, need.keys('read', path));
    else if (after === 0) this.held.delete(path);
    if (after === 0) this.kinds.delete(path);
    else this.kinds.set(path, after);
    this.all.count += countKinds(after) - countKinds(before);
    this.all.byPath.set(path, this, after !== 0);
    this.all.recursive.set(path, this, (after & Watch.recursive) !== 0);
  }
}

class WatcherIndex {
  size = 0;
  private readonly watchers = new Map<Key, Set<Watcher>>();

  get all(): ReadonlyMap<Key, ReadonlySet<Watcher>> {
    return this.watchers;
  }

  of(path: Key): Iterable<Watcher> {
    return this.watchers.get(path) ?? [];
  }

  set(path: Key, watcher: Watcher, watches: boolean): void {
    const known = this.watchers.get(path);
    if (watches === (known?.has(watcher) ?? false)) return;
    this.size += watches ? 1 : -1;
    if (watches) this.watchers.set(path, (known ?? new Set<Watcher>()).add(watcher));
    else if (known?.delete(watcher) && known.size === 0) this.watchers.delete(path);
  }
}

export class Watches {
  readonly byPath = new WatcherIndex();
  readonly recursive = new WatcherIndex();
  /** As in ZooKeeper, a data watch and a child watch on the same path count as two. */
  count = 0;
  private events = 0;

  publish(events: readonly ZnodeEvent[]): void {
    if (this.byPath.size === 0) return;
    for (const { type, path, acl, parentAcl, derivedFrom, impliedBy } of events) {
      this.trigger(type, path, acl, derivedFrom);
      // An implied parent is not listed for every client, and only a recursive watch would reveal its name.
      if (this.recursive.size > 0) this.triggerAncestors(type, path, acl, derivedFrom ?? impliedBy);
      if (parentAcl) this.trigger(EventType.childrenChanged, parentOf(path), parentAcl, derivedFrom);
    }
  }

  /** @param instance if set, the watches of clients that may not read this instance stay as they are */
  private trigger(type: EventType, path: Key, acl: Acl, instance: Key | undefined): void {
    const kinds = triggeredBy[type];
    this.events++;
    for (const watcher of this.byPath.of(path)) {
      if (!watcher.has(path, kinds)) continue;
      if (instance && !mayReadInstance(watcher.credentials.caller, instance)) continue;
      watcher.remove(path, kinds & oneShot);
      watcher.lastEvent = this.events;
      watcher.notify(type, path, acl);
    }
  }

  private triggerAncestors(type: EventType, path: Key, acl: Acl, instance: Key | undefined): void {
    for (let ancestor = path; ancestor !== ROOT; ) {
      ancestor = parentOf(ancestor);
      for (const watcher of this.recursive.of(ancestor)) {
        if (watcher.lastEvent === this.events) continue;
        if (instance && !mayReadInstance(watcher.credentials.caller, instance)) continue;
        watcher.lastEvent = this.events;
        watcher.notify(type, path, acl);
      }
    }
  }
}
