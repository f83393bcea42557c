/**
 * A watch stream of the native API. Starts with a snapshot or resumes from a revision, then sends changes. Also handles
 * resync, progress notifications and conflation.
 */
import { smallBufferBytes } from '../../base/collections/buffer-budget.js';
import { QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { KeyChange } from '../../core/machine/types.js';
import type { RequestHandle } from '../../replica/types.js';
import type { WatchPosition } from '../../replica/watch/subscriptions.js';
import type { Watcher, WatchSink } from '../../replica/watch/types.js';
import { headerOf } from '../../server/call/header.js';
import type { Running } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import {
  type IdleListener,
  leaderContactAgeOf,
  progressClock,
  progressIntervalOf,
} from '../../server/grpc/watch-progress.js';
import { Backlog, updatesOf } from './watch-backlog.js';
import type { StateReader, WatchView } from './watch-view.js';

/**
 * Cache of encoded messages, keyed by changes array and then by selection. The WatchHub passes the same array to all
 * watchers of equal ranges.
 */
const encoded = new WeakMap<readonly KeyChange[], Map<string, Buffer | undefined>>();

/** Estimated heap usage per watched range, across the WatchView, the required permissions and the WatchHub's index. */
const rangeBytes = 768;
/** A state that fits in one frame, and is found in a few reads. */
const smallState = { bytes: 16 * 1024, reads: 16 };

export class WatchStream<Item, Content> implements Running, WatchSink, IdleListener, WatchPosition {
  lastChange = 0;
  readonly progressMs: number;
  /** True if the client asked for a progress interval. It then also learns at once that its watch has resumed. */
  private readonly confirmsResume: boolean;
  private ended = false;
  /** True while the stream's send queue is full. Nothing is written until it drains. */
  private full = false;
  private onWritable: () => void = () => {};
  private waiting: RequestHandle | undefined;
  private admission: RequestHandle | undefined;
  private watcher: Watcher | undefined;
  /**
   * True once the watch has caught up after its start or last resync. Conflation is allowed only then, because a
   * resuming client must receive every change.
   */
  private hasCaughtUp = false;
  /** When the client fell behind, in performance.now() milliseconds. Undefined while it keeps up. */
  private behindSince: number | undefined;
  /** Conflated changes for a slow client. Undefined while the client receives every change. */
  private backlog: Backlog | undefined;
  /**
   * Set while a snapshot waits for room. A client fails over from a silent watch, and would take a progress message to
   * mean that it has everything up to that revision, so it gets empty parts instead.
   */
  private emptyPart: (() => Buffer) | undefined;

  /**
   * @param progressMs the progress interval that the client asked for, or 0
   * @param allowsStale true if a member that is cut off may start with a snapshot of its local state
   */
  constructor(
    private readonly call: StreamingCall,
    private readonly view: WatchView<Item, Content>,
    progressMs: number,
    private readonly allowsStale = false,
  ) {
    call.countAsWatch();
    this.progressMs = progressIntervalOf(progressMs);
    this.confirmsResume = progressMs > 0;
    call.retain(view.ranges.length * rangeBytes);
    call.onDrain(() => this.catching(() => this.onDrain()));
  }

  /**
   * Starts the watch stream.
   * @param after the revision to resume after, or undefined to start with a snapshot
   */
  start(after: Revision | undefined): this {
    if (after !== undefined && after <= this.call.revision && !this.call.replica.isBehind) {
      this.admit(() => this.resume(after));
      return this;
    }
    const deadline = performance.now() + limits.watchBarrierMs;
    const { call } = this;
    const done = (error: QuorateError | undefined): void => {
      if (error) this.end(error);
      else if (after !== undefined && after > call.revision && call.freshness.staleMs > 0)
        this.end(new QuorateError('NO_QUORUM', `this member is cut off and has not reached revision ${after}`));
      else this.admit(() => this.onUpToDate(after));
    };
    this.waiting = this.allowsStale ? call.freshness.barrier(deadline, done) : call.readBarrier(deadline, done);
    return this;
  }

  /** The revision up to which changes have been sent. Returns 0 while the backlog holds unsent changes. */
  get told(): number {
    return this.backlog && this.backlog.size > 0 ? 0 : (this.watcher?.deliveredRevision ?? 0);
  }

  checkPermissions(): void {
    if (this.watcher && this.view.hasGainedAccess?.()) this.resync();
  }

  cancel(): void {
    this.ended = true;
    this.waiting?.cancel();
    this.admission?.cancel();
    this.watcher?.cancel();
    progressClock.remove(this);
    this.onWritable();
  }

  // ---- WatchHub callbacks ----

  onChanges(revision: Revision, stored: readonly KeyChange[]): boolean {
    if (this.ended) return true;
    this.catching(() => {
      const changes = this.view.translate ? this.view.translate(revision, stored) : stored;
      if (!changes) this.resync();
      else if (this.backlog) this.collect(this.backlog, revision, changes);
      else if (this.pass(changes)) {
        const message = this.messageOf(revision, changes);
        if (message) this.sendUpdate(revision, message, this.view.holdMs?.(revision, changes));
      } else this.resync();
    });
    return !this.full;
  }

  onLive(): void {
    this.catching(() => this.onCaughtUp());
  }

  onCompacted(): void {
    this.resync();
  }

  private resync(): void {
    this.watcher?.cancel();
    this.run(() => this.sendState(true));
  }

  // ---- progress clock callback ----

  get connection(): object {
    return this.call.connectionKey;
  }

  get leaderContactAgeMs(): number {
    return leaderContactAgeOf(this.call);
  }

  onIdle(leaderContactAgeMs: number): void {
    const { watcher, emptyPart } = this;
    if (emptyPart && !this.full) this.catching(() => this.write(emptyPart()));
    // Do not report progress while changes are still in the backlog or the send queue.
    if (this.full || !watcher || (this.backlog && this.backlog.size > 0)) return;
    const header = headerOf(this.call.replica, watcher.deliveredRevision);
    this.catching(() => this.write(this.view.encodeProgress(header, { leaderContactAgeMs })));
  }

  // ---- start, resume and resync ----

  /** Called once this member has applied every write that was acknowledged before the watch started, or is cut off. */
  private async onUpToDate(after: Revision | undefined): Promise<void> {
    if (after === undefined) return this.sendState(false);
    const { revision } = this.call;
    if (after <= revision) return this.resume(after);
    this.end(
      new QuorateError(
        'REVISION_IN_FUTURE',
        `after_revision ${after} is in the future; the current revision is ${revision}`,
        {
          revision: String(after),
          current: String(revision),
        },
      ),
    );
  }

  private async resume(after: Revision): Promise<void> {
    if (this.view.canResume?.(after) === false) return this.sendState(true);
    const reader = this.view.clientStateAt(after);
    if (reader && !reader.done) {
      const remember = (): boolean => {
        const items = this.ended ? [] : this.read(reader);
        if (items) this.view.remember(items);
        return items !== undefined;
      };
      let isReadable = remember();
      while (isReadable && !reader.done && !this.ended) isReadable = await this.call.paced(remember);
      if (this.ended) return;
      if (!isReadable) return this.sendState(true);
    }
    this.lastChange = after;
    this.follow(after);
    if (this.confirmsResume) this.onIdle(this.leaderContactAgeMs);
  }

  /**
   * Sends a snapshot of the full state, then watches for changes. Restarts the snapshot if its revision is compacted
   * meanwhile.
   */
  private async sendState(resync: boolean): Promise<void> {
    this.watcher = undefined;
    this.backlog = undefined;
    this.behindSince = undefined;
    await this.untilWritable();
    for (;;) {
      if (this.ended) return;
      const { revision } = this.call;
      this.view.forget();
      const sent = await this.sendParts(revision, resync);
      if (!sent) continue;
      if (!this.ended) this.follow(revision);
      return;
    }
  }

  /** Returns false if the revision was compacted before the snapshot was complete. */
  private async sendParts(revision: Revision, resync: boolean): Promise<boolean> {
    const { call, view } = this;
    const reader = view.stateAt(revision);
    const encode = (items: readonly Item[], more: boolean) =>
      view.encodeSnapshot(headerOf(call.replica, revision), items, resync, more);
    const isExempt = !call.room.has(false) && this.isSmall(view.stateAt(revision));
    const unsent = call.reserveOutput();
    let part: Item[] = [];
    let bytes = 0;
    let hasStarted = false;
    const send = (): void => {
      unsent.release();
      view.remember(part);
      this.sendUpdate(revision, encode(part, !reader.done));
      part = [];
      bytes = 0;
      hasStarted = true;
    };
    const readBatch = (): boolean => {
      // Small parts let many streams share a tight budget, and limit what a stalled one holds.
      const { isTight } = call.room;
      const items = this.read(reader, isTight ? smallBufferBytes : undefined);
      if (!items) return false;
      for (const item of items) bytes += view.sizeOf(item);
      part = part.length === 0 ? [...items] : part.concat(items);
      if (bytes >= (isTight ? 1 : limits.watchPartBytes) || reader.done) send();
      else unsent.resize(bytes);
      unsent.noteProgress();
      return true;
    };
    const step = (): boolean | Promise<boolean> => {
      if (this.ended) return true;
      if (isExempt || call.room.has(hasStarted)) return readBatch();
      if (part.length === 0) return this.withRoom(hasStarted, readBatch, () => encode([], true));
      send();
      return true;
    };
    try {
      for (let isReadable = step(); isReadable === true || (await isReadable); isReadable = await call.paced(step)) {
        if (part.length === 0) await this.untilWritable();
        if (this.ended || reader.done) return true;
      }
      return false;
    } finally {
      unsent.release();
    }
  }

  /** Whether the state is so small that it need not wait behind large snapshots. */
  private isSmall(reader: StateReader<Item>): boolean {
    let bytes = 0;
    for (let reads = 0; reads < smallState.reads && bytes <= smallState.bytes && !reader.done; reads++)
      for (const item of this.read(reader, smallState.bytes) ?? []) bytes += this.view.sizeOf(item);
    return reader.done && bytes <= smallState.bytes;
  }

  /** Runs a step of a snapshot once the member's budget has room for it. Resolves to true if the stream ends first. */
  private withRoom(hasStarted: boolean, step: () => boolean, emptyPart: () => Buffer): Promise<boolean> {
    progressClock.touch(this);
    this.emptyPart = emptyPart;
    return new Promise((resolve) => {
      const waiting = this.call.whenRoom(hasStarted, () => {
        this.emptyPart = undefined;
        resolve(step());
      });
      this.waiting = {
        cancel() {
          waiting.cancel();
          resolve(true);
        },
      };
    });
  }

  /** Returns undefined if the revision has been compacted. */
  private read(reader: StateReader<Item>, maxBytes?: number): readonly Item[] | undefined {
    try {
      return reader.read(this.call.machine, maxBytes);
    } catch (error) {
      if (error instanceof QuorateError && error.reason === 'REVISION_COMPACTED') return undefined;
      throw error;
    }
  }

  private follow(after: Revision): void {
    this.watcher = this.call.watch(this.view.ranges, after, this);
    this.hasCaughtUp = this.watcher.live;
    this.behindSince = undefined;
    progressClock.touch(this);
    this.checkPermissions();
  }

  // ---- changes ----

  /**
   * Returns false if the client needs a snapshot, which is sent in chunks. One revision can change more than fits in a
   * message, as in an evacuation, an aborted release or the deletion of a range.
   */
  private pass(changes: readonly KeyChange[]): boolean {
    let bytes = 0;
    for (const { current } of changes) bytes += this.view.sizeOfChange(current);
    return bytes < limits.clientMessageBytes && (this.view.pass?.(changes) ?? true);
  }

  private messageOf(revision: Revision, changes: readonly KeyChange[]): Buffer | undefined {
    const { view } = this;
    let messages = encoded.get(changes);
    const known = messages?.get(view.selection);
    if (!view.tracksClientState && (known || messages?.has(view.selection))) return known;
    const content = view.contentOf(updatesOf(changes));
    if (!content && view.tracksClientState) return undefined;
    if (known) return known;
    const message = content ? view.encodeChanges(headerOf(this.call.replica, revision), content, false) : undefined;
    if (content && view.isCallerSpecific?.(content)) return message;
    if (!messages) {
      messages = new Map();
      encoded.set(changes, messages);
    }
    messages.set(view.selection, message);
    return message;
  }

  /** Adds changes to the backlog. If they would not fit, first sends the backlog up to the previous revision. */
  private collect(backlog: Backlog, revision: Revision, changes: readonly KeyChange[]): void {
    if (!backlog.fits(changes, limits.watchMessageBytes)) this.sendBacklog(backlog, (revision - 1) as Revision);
    if (this.pass(changes)) backlog.add(revision, changes);
    else this.resync();
  }

  /**
   * Sends the changes that a slow client has missed.
   * @param upTo every change up to this revision is in the backlog or was already sent
   */
  private sendBacklog(backlog: Backlog, upTo: Revision): void {
    const { conflated, lastRevision } = backlog;
    // If the conflated changes cancel out, send an empty message, unless the watch has a selector: such a client must
    // not be woken for changes it did not select.
    const nothing = conflated && !this.view.tracksClientState ? this.view.nothing : undefined;
    const content = this.view.contentOf(backlog.take()) ?? nothing;
    const revision = conflated ? upTo : (lastRevision ?? upTo);
    if (content)
      this.sendUpdate(revision, this.view.encodeChanges(headerOf(this.call.replica, revision), content, conflated));
  }

  /** Called when the watcher has caught up. Flushes the backlog and stops conflating. */
  private onCaughtUp(): void {
    const { backlog, watcher } = this;
    if (this.ended || !watcher) return;
    this.hasCaughtUp = true;
    this.backlog = undefined;
    if (backlog && backlog.size > 0) this.sendBacklog(backlog, watcher.deliveredRevision);
    if (!this.full) this.behindSince = undefined;
  }

  private onDrain(): void {
    this.full = false;
    this.onWritable();
    const { watcher } = this;
    if (this.ended || !watcher) return;
    watcher.resume();
    if (watcher.live) this.onCaughtUp();
    else if (this.hasCaughtUp && performance.now() - (this.behindSince ?? 0) >= limits.watchSlowMs)
      this.backlog ??= new Backlog((version) => this.view.nameOf(version));
  }

  // ---- writing ----

  private sendUpdate(revision: Revision, message: Buffer, holdMs?: number): void {
    this.lastChange = revision;
    this.write(message, holdMs);
  }

  private write(message: Buffer, holdMs?: number): void {
    if (this.ended) return;
    progressClock.touch(this);
    if (this.queue(message, holdMs)) return;
    this.full = true;
    this.watcher?.pause();
    this.behindSince ??= performance.now();
  }

  /** Returns false if the send queue is now full. */
  private queue(message: Buffer, holdMs?: number): boolean {
    if (!this.watcher) return this.call.writePart(message);
    return this.hasCaughtUp || holdMs ? this.call.write(message, holdMs) : this.call.writeBulk(message);
  }

  /** Resolves when the stream is writable or has ended. */
  private async untilWritable(): Promise<void> {
    if (!this.full || this.ended) return;
    await new Promise<void>((resolve) => {
      this.onWritable = resolve;
    });
  }

  private end(error: QuorateError): void {
    if (this.ended) return;
    this.cancel();
    this.call.end(error);
  }

  private admit(step: () => Promise<void>): void {
    this.admission = this.call.whenAdmitted(() => this.run(step));
  }

  private run(step: () => Promise<void>): void {
    if (!this.ended) void step().catch((thrown: unknown) => this.failed(thrown));
  }

  /**
   * Turns an exception into an error status for the client. If the exception reached the WatchHub, which dispatches
   * changes, the watch would be canceled without notifying the client.
   */
  private catching(step: () => void): void {
    try {
      step();
    } catch (thrown) {
      this.failed(thrown);
    }
  }

  private failed(thrown: unknown): void {
    if (this.ended) return;
    this.cancel();
    this.call.fail(thrown);
  }
}
