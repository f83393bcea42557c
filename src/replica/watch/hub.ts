/** The watch hub delivers each applied change to exactly the watchers that match it. */

import { assert } from '../../base/assert.js';
import { afterUnref } from '../../base/async/timers.js';
import type { Revision } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import type { KeyChange, RevisionChanges } from '../../core/machine/types.js';
import { CatchUp, type CatchUpHost } from './catch-up.js';
import { GroupIndex } from './group-index.js';
import { isCompacted } from './history.js';
import { RecentChanges } from './recent.js';
import type { HistoryReader, KeyRange, Watcher, WatchHub, WatchSink } from './types.js';
import { HubWatcher, type WatcherHost } from './watcher.js';

export interface HubOptions {
  readonly history: HistoryReader;
  /** The state machine's current revision. */
  readonly revision: Revision;
  readonly compactedRevision: Revision;
  /** Returns a range's compacted revision, which is higher than the cluster's if a tenant was compacted early. */
  readonly compactedIn?: (range: KeyRange) => Revision;
  /** Bytes of recent changes to keep in memory while a watcher is lagging. */
  readonly recentBytes: number;
  /**
   * Changes up to this revision are readable through `history`. Later ones stay in memory regardless of recentBytes.
   */
  readonly persistedRevision: () => Revision;
  readonly log: Log;
  /** Reports an exception thrown by a watcher's callback. */
  readonly onSinkError: (error: unknown) => void;
  /** Maximum time that delivering changes may block the event loop, in milliseconds. */
  readonly sliceMs?: number;
  /** A monotonic clock in milliseconds. */
  readonly now?: () => number;
  /** Runs the callback in a later turn of the event loop. */
  readonly defer?: (callback: () => void) => void;
  /** Runs the callback after a delay, and returns a function that cancels it. */
  readonly after?: (milliseconds: number, callback: () => void) => () => void;
}

/**
 * The default time limit for delivering changes to watchers. It is half of an event loop turn's time budget, because
 * the callbacks' work (encoding, writing) comes in bursts.
 */
const defaultSliceMs = 5;
/**
 * Bytes of recent changes to keep while no watcher is lagging. It is small because the garbage collector copies
 * whatever survives a collection, which would slow every write.
 */
const idleRecentBytes = 256 * 1024;

export class Hub implements WatchHub, WatcherHost, CatchUpHost {
  /** The state machine's revision. While a batch is being delivered, this is already its last revision. */
  revision: Revision;
  /** Every live watcher has received its changes up to this revision. */
  delivered: Revision;
  sent = 0;
  readonly history: HistoryReader;
  readonly log: Log;
  readonly sliceMs: number;
  readonly now: () => number;
  readonly defer: (callback: () => void) => void;
  readonly after: (milliseconds: number, callback: () => void) => () => void;
  private compactedRevision: Revision;
  private readonly compactedIn: HubOptions['compactedIn'];
  private readonly index = new GroupIndex();
  private readonly recent: RecentChanges;
  /** The member's own watches feed the indexes that all reads share, so they never queue behind clients. */
  private readonly catchUps: readonly [ofClients: CatchUp, own: CatchUp];
  private readonly recentBytes: number;
  private readonly persistedRevision: () => Revision;
  private readonly onSinkError: (error: unknown) => void;
  private busy = false;
  /** Number of watchers that are paused by backpressure. */
  private fullWatchers = 0;
  /** Number of the member's internal watches. */
  private own = 0;
  /** The time that internal watches have taken in this batch, after the clients' time ran out. */
  private ownOvertimeMs = 0;

  constructor(options: HubOptions) {
    this.revision = options.revision;
    this.delivered = options.revision;
    this.compactedRevision = options.compactedRevision;
    this.compactedIn = options.compactedIn;
    this.history = options.history;
    this.log = options.log;
    this.onSinkError = options.onSinkError;
    this.recentBytes = options.recentBytes;
    this.persistedRevision = options.persistedRevision;
    this.sliceMs = options.sliceMs ?? defaultSliceMs;
    this.now = options.now ?? (() => performance.now());
    this.defer = options.defer ?? ((callback) => void setImmediate(callback));
    this.after = options.after ?? afterUnref;
    this.recent = new RecentChanges(options.revision);
    this.catchUps = [new CatchUp(this, this.recent), new CatchUp(this, this.recent)];
  }

  /** Number of client watches. */
  get size(): number {
    return this.index.size - this.own;
  }

  watch(ranges: readonly KeyRange[], after: Revision, sink: WatchSink, address?: string): Watcher {
    const watcher = new HubWatcher(this, sink, after, address);
    watcher.group = this.index.join(ranges, watcher);
    if (sink.isOwn) this.own++;
    if (after < this.revision) {
      watcher.state = 'lagging';
      watcher.startedCompacted = this.isCompacted(watcher);
      this.catchUpOf(watcher).add(watcher);
    }
    return watcher;
  }

  *clientWatches(): ReturnType<WatchHub['clientWatches']> {
    for (const { group, address, sink } of this.index.watchers())
      if (group && address !== undefined && !sink.isOwn) yield { ranges: group.ranges, address };
  }

  publish(changes: readonly RevisionChanges[], revision: Revision): void {
    assert(!this.busy, 'a sink does not publish');
    assert(revision >= this.revision, 'revisions never decrease');
    let previous = this.revision;
    for (const each of changes) {
      assert(each.revision > previous && each.revision <= revision, 'changes come in revision order');
      previous = each.revision;
      this.recent.push(each);
    }
    this.revision = revision;
    const isNeeded = this.fullWatchers > 0 || this.catchUps.some(({ isEmpty }) => !isEmpty);
    const wantedBytes = isNeeded ? this.recentBytes : Math.min(this.recentBytes, idleRecentBytes);
    this.recent.trim(wantedBytes, this.persistedRevision());
    this.busy = true;
    this.ownOvertimeMs = 0;
    const started = this.now();
    for (const each of changes) {
      this.deliverLive(each, started);
      this.delivered = each.revision;
    }
    this.delivered = revision;
    this.busy = false;
  }

  compacted(revision: Revision): void {
    if (revision > this.compactedRevision) this.compactedRevision = revision;
  }

  replacing(): void {
    for (const catchUp of this.catchUps) catchUp.suspend();
  }

  reset(revision: Revision, compactedRevision: Revision): void {
    assert(!this.busy, 'a sink does not reset the hub');
    assert(revision >= this.revision, 'a Raft snapshot never lowers the revision');
    const { delivered } = this;
    this.revision = revision;
    this.delivered = revision;
    this.compactedRevision = compactedRevision;
    this.recent.reset(revision);
    for (const catchUp of this.catchUps) catchUp.reset();
    for (const watcher of this.index.watchers()) {
      if (watcher.state === 'live') {
        if (watcher.position < delivered) watcher.position = delivered;
        if (watcher.position >= revision) continue;
        watcher.state = 'lagging';
      }
      if (!watcher.full) this.catchUpOf(watcher).add(watcher);
    }
  }

  /** Stops catching up; the store may be closed after this. */
  close(): void {
    for (const catchUp of this.catchUps) catchUp.close();
  }

  isCompacted(watcher: HubWatcher): boolean {
    return isCompacted(watcher.position, this.compactedFor(watcher));
  }

  private compactedFor({ group }: HubWatcher): Revision {
    let compacted = this.compactedRevision;
    for (const range of group?.ranges ?? [])
      compacted = Math.max(compacted, this.compactedIn?.(range) ?? 0) as Revision;
    return compacted;
  }

  paused(watcher: HubWatcher): void {
    this.fullWatchers++;
    this.catchUpOf(watcher).remove(watcher);
  }

  resumed(watcher: HubWatcher): void {
    this.fullWatchers--;
    if (watcher.state !== 'lagging') return;
    if (watcher.position >= this.revision) watcher.state = 'live';
    else this.catchUpOf(watcher).add(watcher);
  }

  cancelled(watcher: HubWatcher): void {
    if (watcher.full) this.fullWatchers--;
    this.catchUpOf(watcher).remove(watcher);
    if (watcher.group) {
      this.index.leave(watcher.group, watcher);
      if (watcher.sink.isOwn) this.own--;
    }
    watcher.group = undefined;
  }

  caughtUp(watcher: HubWatcher): void {
    watcher.state = 'live';
    try {
      watcher.sink.onLive?.();
    } catch (error) {
      this.sinkFailed(watcher, error);
    }
  }

  compactedAway(watcher: HubWatcher): void {
    const compacted = this.compactedFor(watcher);
    watcher.cancel();
    try {
      watcher.sink.onCompacted(compacted);
    } catch (error) {
      this.onSinkError(error);
    }
  }

  deliverToRound(revisionChanges: RevisionChanges, round: number, started: number): boolean {
    const { revision } = revisionChanges;
    let inTime = true;
    let complete = true;
    for (const group of this.index.match(revisionChanges)) {
      const changes = group.take();
      for (const watcher of group.watchers) {
        if (watcher.round !== round || watcher.position >= revision) continue;
        if (!inTime) {
          complete = false;
          break;
        }
        watcher.position = revision;
        this.deliver(watcher, revision, changes);
        inTime = this.inTime(started);
      }
    }
    return complete;
  }

  inTime(started: number): boolean {
    return this.now() - started < this.sliceMs;
  }

  /**
   * Delivers a new revision to the up-to-date watchers. If the time budget runs out, the remaining ones become lagging
   * and are caught up later. Internal watches then have a second budget.
   */
  private deliverLive(revisionChanges: RevisionChanges, started: number): void {
    const { revision } = revisionChanges;
    for (const group of this.index.match(revisionChanges)) {
      const changes = group.take();
      for (const watcher of group.watchers) {
        if (watcher.state !== 'live' || revision <= watcher.position) continue;
        if (watcher.full) watcher.lag(revision);
        else if (this.inTime(started)) this.deliver(watcher, revision, changes);
        else if (watcher.sink.isOwn && this.ownOvertimeMs < this.sliceMs) {
          const before = this.now();
          this.deliver(watcher, revision, changes);
          this.ownOvertimeMs += this.now() - before;
        } else {
          watcher.lag(revision);
          this.catchUpOf(watcher).add(watcher);
        }
      }
    }
  }

  private catchUpOf({ sink }: HubWatcher): CatchUp {
    return this.catchUps[sink.isOwn ? 1 : 0];
  }

  private deliver(watcher: HubWatcher, revision: Revision, changes: readonly KeyChange[]): void {
    if (!watcher.sink.isOwn) this.sent += changes.length;
    try {
      if (watcher.sink.onChanges(revision, changes) || watcher.state === 'ended') return;
    } catch (error) {
      this.sinkFailed(watcher, error);
      return;
    }
    watcher.pause();
  }

  private sinkFailed(watcher: HubWatcher, error: unknown): void {
    this.onSinkError(error);
    // After a callback throws, an internal watch starts over from the current state, as it does after a compaction. A
    // client watch is canceled.
    if (watcher.sink.isOwn) this.compactedAway(watcher);
    else watcher.cancel();
  }
}
