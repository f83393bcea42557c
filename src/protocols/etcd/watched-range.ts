import { assert, present } from '../../base/assert.js';
import { type Revision, revision as revisionOf } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { outsideReserved } from '../../base/ranges.js';
import type { Change } from '../../core/machine/types.js';
import type { Watcher, WatchSink } from '../../replica/watch/types.js';
import type { Access } from '../../server/call/access.js';
import { type EncodedEvents, EventEncoder, encodeEvents } from './watch-events.js';
import type { WatchOrder } from './watch-request.js';

/** The interface that a watch uses to talk to its stream. */
export interface WatchHost {
  readonly call: Access;
  /** True while backpressure prevents sending. */
  readonly full: boolean;
  sendEvents(watch: WatchedRange, revision: Revision, events: readonly EncodedEvents[]): void;
  sendCompacted(watch: WatchedRange, compactedRevision: Revision): void;
  /** Called when the watch has buffered events. The stream must call flush() soon. */
  holds(): void;
  /** Called when the watch has caught up to the current revision. */
  arrived(): void;
  /** Runs a step and fails the stream if it throws. */
  guarded(step: () => void): void;
}

/** A revision with more changes than this is encoded over several event loop turns. */
const changesAtOnce = 500;
/** Maximum time spent encoding per event loop turn. */
const turnMs = 4;

/**
 * One watch on a stream. While catching up, it batches several complete revisions per message, as etcd does. Once
 * synced, it sends one message per revision.
 */
export class WatchedRange implements WatchSink {
  /** Whether events were sent since this flag was last cleared. */
  spoke = false;
  private watcher: Watcher | undefined;
  private ended = false;
  private held: EncodedEvents[] = [];
  private heldBytes = 0;
  private heldUpTo = revisionOf(0);
  /** True while a large revision is being encoded. */
  private encoding = false;
  /** The first buffered revision, and the revision that is being encoded. */
  private heldFrom = revisionOf(0);
  private encodingAt = revisionOf(0);
  private startedAfter = revisionOf(0);
  private hidesReserved = false;

  constructor(
    private readonly host: WatchHost,
    /** The watch ID, an int64 in decimal. */
    readonly id: string,
    readonly order: WatchOrder,
  ) {}

  /** @param after only changes after this revision are delivered */
  start(after: Revision): void {
    const { call } = this.host;
    const { range } = this.order;
    this.startedAfter = after;
    this.hidesReserved = call.rights.hidesReserved(range);
    this.watcher = call.watch(this.hidesReserved ? outsideReserved(range.key, range.end) : [range], after, this);
    if (this.host.full) this.watcher.pause();
  }

  /**
   * Restarts the watch after its last sent revision if a permission change has altered which part of the range is
   * visible.
   */
  followRights(): void {
    const { watcher } = this;
    if (!watcher || this.hidesReserved === this.host.call.rights.hidesReserved(this.order.range)) return;
    let sent = Math.max(this.startedAfter, watcher.deliveredRevision);
    if (this.encoding) sent = this.encodingAt - 1;
    if (this.held.length > 0) sent = this.heldFrom - 1;
    watcher.cancel();
    this.held = [];
    this.heldBytes = 0;
    this.encoding = false;
    this.start(revisionOf(sent));
  }

  /** Whether the watch was canceled or ended by a compaction. */
  get over(): boolean {
    return this.ended;
  }

  /** Whether the watch starts at a future revision, in which case it has no progress to report. */
  get inFuture(): boolean {
    return this.order.startRevision > this.host.call.revision;
  }

  /** The revision up to which all events have been sent, or undefined while the watch is catching up. */
  get sentRevision(): Revision | undefined {
    const { watcher } = this;
    if (!watcher?.live || this.encoding || this.held.length > 0) return undefined;
    return watcher.deliveredRevision;
  }

  // Callbacks from the watch hub.

  onChanges(revision: Revision, changes: readonly Change[]): boolean {
    if (this.ended) return true;
    this.host.guarded(() => {
      const { form } = this.order;
      if (changes.length > changesAtOnce) this.encodeInTurns(revision, new EventEncoder(revision, changes, form));
      else this.take(revision, encodeEvents(this.host.call.machine, revision, changes, form));
    });
    return !this.host.full && !this.encoding;
  }

  onLive(): void {
    this.host.guarded(() => {
      this.flush();
      this.host.arrived();
    });
  }

  onCompacted(compactedRevision: Revision): void {
    this.host.guarded(() => {
      this.flush();
      this.end();
      this.host.sendCompacted(this, compactedRevision);
    });
  }

  // Calls from the stream.

  pause(): void {
    this.watcher?.pause();
  }

  /** Resumes delivery after the stream has drained. */
  resume(): void {
    if (this.ended || this.encoding) return;
    this.watcher?.resume();
    this.flush();
  }

  /** Sends the buffered events unless the stream is full. */
  flush(): void {
    if (this.held.length === 0 || this.host.full) return;
    const { held } = this;
    this.held = [];
    this.heldBytes = 0;
    this.spoke = true;
    const watcher = present(this.watcher, 'a watch with buffered events has been started');
    // As in etcd, a synced watch reports the revision that it has reached. A watch that is catching up reports the last
    // revision in the message.
    const live = watcher.live && !this.encoding;
    this.host.sendEvents(this, live ? watcher.deliveredRevision : this.heldUpTo, held);
  }

  end(): void {
    this.ended = true;
    this.held = [];
    this.watcher?.cancel();
  }

  // Event delivery.

  private take(revision: Revision, events: EncodedEvents): void {
    if (events.count === 0) return;
    if (this.heldBytes + events.bytes.length > limits.watchHeldBytes) this.flush();
    if (this.held.length === 0) this.heldFrom = revision;
    this.held.push(events);
    this.heldBytes += events.bytes.length;
    this.heldUpTo = revision;
    if (this.watcher?.live) this.sendNow(revision);
    else if (this.held.length >= limits.watchHeldRevisions || this.heldBytes >= limits.watchHeldBytes) this.flush();
    else this.host.holds();
  }

  /**
   * Sends the buffered events with this revision in the header. The hub may be partway through a batch, but this watch
   * has everything up to that revision.
   */
  private sendNow(revision: Revision): void {
    assert(!this.host.full, 'a full stream has no live watches');
    const { held } = this;
    this.held = [];
    this.heldBytes = 0;
    this.spoke = true;
    this.host.sendEvents(this, revision, held);
  }

  private encodeInTurns(revision: Revision, encoder: EventEncoder): void {
    this.encoding = true;
    this.encodingAt = revision;
    const { watcher } = this;
    const turn = (): void => {
      if (this.ended || this.watcher !== watcher) return;
      this.host.guarded(() => {
        const events = encoder.encode(this.host.call.machine, performance.now() + turnMs);
        if (!events) {
          setImmediate(turn);
          return;
        }
        this.encoding = false;
        this.take(revision, events);
        if (this.host.full) return;
        this.resume();
        if (this.watcher?.live) this.host.arrived();
      });
    };
    turn();
  }
}
