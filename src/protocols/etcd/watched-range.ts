import { assert, present } from '../../base/assert.js';
import { type Revision, revision as revisionOf } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { outsideReserved } from '../../base/ranges.js';
import type { KeyChange } from '../../core/machine/types.js';
import type { Watcher, WatchSink } from '../../replica/watch/types.js';
import type { Access } from '../../server/call/access.js';
import { type EncodedEvents, EventEncoder, encodeEvents } from './watch-events.js';
import type { WatchSpec } from './watch-request.js';

/** The interface that a watch uses to talk to its stream. */
export interface WatchStream {
  readonly call: Access;
  /** True while backpressure prevents sending. */
  readonly full: boolean;
  /** True while no watch may receive changes: the stream is full, or inTurns() is running. */
  readonly isPaused: boolean;
  /** The size of the buffered events of all watches, which they keep up to date. */
  bufferedBytes: number;
  sendEvents(watch: WatchedRange, revision: Revision, events: readonly EncodedEvents[]): void;
  sendCompacted(watch: WatchedRange, compactedRevision: Revision): void;
  /** Called when the watch has buffered events. The stream must call flush() soon. */
  onBuffered(): void;
  /** Pauses all watches, and calls `step` once per event loop turn until it returns true. */
  inTurns(step: () => boolean): void;
  /** Called when the watch has caught up to the current revision. */
  onCaughtUp(): void;
  /** Runs a step and fails the stream if it throws. */
  runOrFail(step: () => void): void;
}

/** A revision with more changes than this is encoded over several event loop turns. */
const maxSyncChanges = 500;
/** Maximum time spent encoding per event loop turn. */
const turnMs = 4;

/**
 * One watch on a stream. While catching up, it batches several complete revisions per message, as etcd does. Once
 * synced, it sends one message per revision.
 */
export class WatchedRange implements WatchSink {
  /** Whether events were sent since this flag was last cleared. */
  hasSent = false;
  private watcher: Watcher | undefined;
  private ended = false;
  private buffered: EncodedEvents[] = [];
  private bufferedBytes = 0;
  private bufferedUpTo = revisionOf(0);
  /** True while a large revision is being encoded. */
  private encoding = false;
  /** The first buffered revision, and the revision that is being encoded. */
  private bufferedFrom = revisionOf(0);
  private encodingAt = revisionOf(0);
  private startedAfter = revisionOf(0);
  private hidesReserved = false;

  constructor(
    private readonly stream: WatchStream,
    /** The watch ID, an int64 in decimal. */
    readonly id: string,
    readonly spec: WatchSpec,
  ) {}

  /** @param after only changes after this revision are delivered */
  start(after: Revision): void {
    const { call } = this.stream;
    const { range } = this.spec;
    this.startedAfter = after;
    this.hidesReserved = call.permissions.hidesReserved(range);
    this.watcher = call.watch(this.hidesReserved ? outsideReserved(range.key, range.end) : [range], after, this);
    if (this.stream.isPaused) this.watcher.pause();
  }

  /**
   * Restarts the watch after its last sent revision if a permission change has altered which part of the range is
   * visible.
   */
  onPermissionsChanged(): void {
    const { watcher } = this;
    if (!watcher || this.hidesReserved === this.stream.call.permissions.hidesReserved(this.spec.range)) return;
    let sent = Math.max(this.startedAfter, watcher.deliveredRevision);
    if (this.encoding) sent = this.encodingAt - 1;
    if (this.buffered.length > 0) sent = this.bufferedFrom - 1;
    watcher.cancel();
    this.takeBuffered();
    this.encoding = false;
    this.start(revisionOf(sent));
  }

  /** Whether the watch was canceled or ended by a compaction. */
  get over(): boolean {
    return this.ended;
  }

  /** Whether the watch starts at a future revision, in which case it has no progress to report. */
  get inFuture(): boolean {
    return this.spec.startRevision > this.stream.call.revision;
  }

  /** The revision up to which all events have been sent, or undefined while the watch is catching up. */
  get sentRevision(): Revision | undefined {
    const { watcher } = this;
    if (!watcher?.live || this.encoding || this.buffered.length > 0) return undefined;
    return watcher.deliveredRevision;
  }

  // Callbacks from the WatchHub, which dispatches applied changes to watches.

  onChanges(revision: Revision, changes: readonly KeyChange[]): boolean {
    if (this.ended) return true;
    this.stream.runOrFail(() => {
      const { form } = this.spec;
      if (changes.length > maxSyncChanges) this.encodeInTurns(revision, new EventEncoder(revision, changes, form));
      else this.take(revision, encodeEvents(this.stream.call.machine, revision, changes, form));
    });
    return !this.stream.isPaused;
  }

  onLive(): void {
    this.stream.runOrFail(() => {
      this.flush();
      this.stream.onCaughtUp();
    });
  }

  onCompacted(compactedRevision: Revision): void {
    this.stream.runOrFail(() => {
      this.flush();
      this.end();
      this.stream.sendCompacted(this, compactedRevision);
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
    if (this.buffered.length === 0 || this.stream.full) return;
    const buffered = this.takeBuffered();
    this.hasSent = true;
    const watcher = present(this.watcher, 'a watch with buffered events has been started');
    // As in etcd, a synced watch reports the revision that it has reached. A watch that is catching up reports the last
    // revision in the message.
    const live = watcher.live && !this.encoding;
    this.stream.sendEvents(this, live ? watcher.deliveredRevision : this.bufferedUpTo, buffered);
  }

  end(): void {
    this.ended = true;
    this.takeBuffered();
    this.watcher?.cancel();
  }

  // Event delivery.

  private take(revision: Revision, events: EncodedEvents): void {
    if (events.count === 0) return;
    if (this.bufferedBytes + events.bytes.length > limits.watchHeldBytes) this.flush();
    if (this.buffered.length === 0) this.bufferedFrom = revision;
    this.buffered.push(events);
    this.bufferedBytes += events.bytes.length;
    this.stream.bufferedBytes += events.bytes.length;
    this.bufferedUpTo = revision;
    if (this.watcher?.live) this.sendNow(revision);
    else if (this.buffered.length >= limits.watchHeldRevisions || this.bufferedBytes >= limits.watchHeldBytes)
      this.flush();
    else this.stream.onBuffered();
  }

  private takeBuffered(): EncodedEvents[] {
    const { buffered } = this;
    this.stream.bufferedBytes -= this.bufferedBytes;
    this.buffered = [];
    this.bufferedBytes = 0;
    return buffered;
  }

  /**
   * Sends the buffered events with this revision in the header. That is safe even while a batch of changes is still
   * being dispatched, because this watch has received everything up to that revision.
   */
  private sendNow(revision: Revision): void {
    assert(!this.stream.full, 'a full stream has no live watches');
    const buffered = this.takeBuffered();
    this.hasSent = true;
    this.stream.sendEvents(this, revision, buffered);
  }

  private encodeInTurns(revision: Revision, encoder: EventEncoder): void {
    this.encoding = true;
    this.encodingAt = revision;
    const { watcher } = this;
    const step = (): boolean => {
      if (this.ended || this.watcher !== watcher) return true;
      const events = encoder.encode(this.stream.call.machine, performance.now() + turnMs);
      if (!events) return false;
      this.encoding = false;
      this.take(revision, events);
      return true;
    };
    if (!step()) this.stream.inTurns(step);
  }
}
