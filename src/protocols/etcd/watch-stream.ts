/** One `etcdserverpb.Watch` stream, which multiplexes many watches by ID. */
import type { Reservation } from '../../base/collections/buffer-budget.js';
import { Code, QuorateError } from '../../base/errors.js';
import { type Revision, revision as revisionOf } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { need } from '../../core/model/grant.js';
import type { KeyRange } from '../../replica/watch/types.js';
import type { BidiHandler, Running } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import {
  type WatchCreateRequest,
  type WatchRequest,
  WatchResponse,
  type WatchResponseIn,
} from '../../wire/proto/gen/etcd.js';
import { etcdError, etcdTextOf, withCode } from './errors.js';
import { etcdHeader } from './header.js';
import { type EncodedEvents, fragmentsOf, sharedMessage } from './watch-events.js';
import { memoryOf, watchedKeysOf, watchSpecOf } from './watch-request.js';
import { WatchedRange, type WatchStream } from './watched-range.js';

/** The watch ID that means no watch, or all watches on the stream. */
const NO_WATCH = '-1';
const duplicateId = 'mvcc: duplicate watch ID provided on the WatchStream';
const emptyRange = 'mvcc: watcher range is empty';

const goCodeNames: Readonly<Record<number, string>> = {
  3: 'InvalidArgument',
  7: 'PermissionDenied',
  16: 'Unauthenticated',
};

/**
 * Formats a permission error as a watch's cancel reason. It must look exactly like a gRPC status printed by Go, because
 * clients compare the entire string.
 */
function cancelReasonOf(denial: QuorateError): string {
  const { code, text } = etcdTextOf(denial);
  return `rpc error: code = ${goCodeNames[code] ?? 'Unknown'} desc = ${text}`;
}

export class EtcdWatchStream implements BidiHandler<WatchRequest>, WatchStream {
  /** Watches by ID. As in etcd, a watch that was ended by a compaction keeps its ID until it is canceled. */
  private readonly watches = new Map<string, WatchedRange>();
  private nextId = 0;
  /** Backpressure: nothing may be written until the stream has drained. */
  full = false;
  private ended = false;
  /** Messages waiting for the stream to drain, such as the remaining fragments of a revision. */
  private readonly queue: Buffer[] = [];
  private queuedBytes = 0;
  private queueCharge: Reservation | undefined;
  /** The size of the events that the watches have batched while catching up. */
  bufferedBytes = 0;
  /** True while a watch encodes a large revision. The others wait, or each would hold its own copy of the events. */
  private isEncoding = false;
  private progressTimer: NodeJS.Timeout | undefined;
  private holdTimer: NodeJS.Timeout | undefined;
  /** Set while a progress request waits for watches that are catching up. */
  private progressWanted = false;
  private isCheckScheduled = false;
  /**
   * Requests queued while this member catches up. Responses must stay in request order, because clients match them by
   * position.
   */
  private postponed: WatchRequest[] | undefined;
  private readonly openedWithAuth: boolean;

  /**
   * @param progressMs how long a watch with progress_notify is idle before it gets a progress notification
   * @param leader the require-leader monitor, which is canceled with the stream
   */
  constructor(
    readonly call: StreamingCall,
    private readonly progressMs: number,
    private readonly leader: Running,
  ) {
    this.openedWithAuth = call.machine.auth.enabled;
    call.onDrain(() => this.runOrFail(() => this.onDrain()));
  }

  // Requests from the client.

  onMessage(request: WatchRequest): void {
    if (this.postponed) this.postponed.push(request);
    else if (request.create_request && this.denialOf(watchedKeysOf(request.create_request))) this.postpone(request);
    else this.handle(request);
  }

  /**
   * Defers a denied request until this member has caught up, because the permission may just have been granted on
   * another member.
   */
  private postpone(request: WatchRequest): void {
    const postponed = [request];
    this.postponed = postponed;
    this.call.after(this.call.authenticator.catchUp(), () => {
      this.postponed = undefined;
      for (const each of postponed) this.handle(each);
    });
  }

  private handle(request: WatchRequest): void {
    if (this.ended) return;
    if (request.create_request) this.onCreateRequest(request.create_request);
    else if (request.cancel_request) this.onCancelRequest(request.cancel_request.watch_id);
    else if (request.progress_request) this.onProgressRequest();
  }

  /** Watches keep running after the client half-closes the stream. */
  onHalfClose(): void {}

  cancel(): void {
    this.ended = true;
    this.leader.cancel();
    clearInterval(this.progressTimer);
    clearTimeout(this.holdTimer);
    for (const watch of this.watches.values()) watch.end();
    this.watches.clear();
    this.queue.length = 0;
    this.queueCharge?.release();
  }

  private onCreateRequest(request: WatchCreateRequest): void {
    if (Number(request.start_revision) < 0) {
      this.rejectCreate(etcdError('Compacted').message);
      return;
    }
    const denial = this.denialOf(watchedKeysOf(request));
    if (denial) {
      this.call.caller.noteDenial(denial);
      this.rejectCreate(cancelReasonOf(denial));
      return;
    }
    const spec = watchSpecOf(request);
    const chosen = request.watch_id !== '0';
    const taken = chosen && this.watches.has(request.watch_id);
    if (!spec || taken) {
      this.rejectCreate(spec ? duplicateId : emptyRange);
      return;
    }
    const { caller, watches } = this.call;
    const toRead = need.keys('read', spec.range.key, spec.range.end);
    try {
      caller.usage.checkWatch();
      this.call.retain(memoryOf(spec));
    } catch (thrown) {
      if (!(thrown instanceof QuorateError)) throw thrown;
      this.call.noteRejection(thrown);
      this.rejectCreate(etcdTextOf(thrown).text);
      return;
    }
    const watch = new WatchedRange(this, chosen ? request.watch_id : this.freeId(), spec);
    watches.addUnchecked(watch.id, caller, toRead);
    this.watches.set(watch.id, watch);
    caller.audit?.onRead([toRead]);
    const { machine } = this.call;
    this.send({ watch_id: watch.id, created: true }, machine.revision);
    watch.start(spec.startRevision === 0 ? machine.revision : revisionOf(spec.startRevision - 1));
    if (spec.progressNotify) this.progressTimer ??= setInterval(() => this.onInterval(), this.progressMs).unref();
  }

  /**
   * Allocates the next watch ID. IDs increase and are never reused, and any that the client chose itself are skipped.
   */
  private freeId(): string {
    while (this.watches.has(String(this.nextId))) this.nextId++;
    return String(this.nextId++);
  }

  private rejectCreate(reason: string): void {
    const { revision } = this.call;
    this.send({ watch_id: NO_WATCH, created: true, canceled: true, cancel_reason: reason }, revision);
  }

  /** Cancels a watch. As in etcd, an unknown ID gets no response. */
  private onCancelRequest(id: string): void {
    const watch = this.watches.get(id);
    if (!watch) return;
    this.remove(watch);
    this.send({ watch_id: id, canceled: true }, this.call.revision);
    this.onCaughtUp();
  }

  private remove(watch: WatchedRange): void {
    watch.end();
    this.watches.delete(watch.id);
    this.call.release(memoryOf(watch.spec));
    this.call.watches.delete(watch.id);
  }

  // Permissions.

  checkPermissions(): void {
    for (const watch of this.watches.values()) {
      if (watch.over) continue;
      const denial = this.denialOf(watch.spec.range);
      if (denial) this.revoke(watch, denial);
      else watch.onPermissionsChanged();
    }
    this.onCaughtUp();
  }

  private denialOf({ key, end }: KeyRange): QuorateError | undefined {
    return this.call.caller.denialOf([need.keys('read', key, end)]);
  }

  /**
   * Cancels a watch that lost its permission. A stream authenticates only once, so if a new token could help, the
   * stream fails with UNAVAILABLE. etcd's Go client then reauthenticates and resumes its watches.
   */
  private revoke(watch: WatchedRange, denial: QuorateError): void {
    const mayLogIn = denial.reason === 'LOGIN_REQUIRED' ? !this.openedWithAuth : denial.reason !== 'PERMISSION_DENIED';
    if (mayLogIn) throw withCode(Code.UNAVAILABLE, denial);
    this.call.caller.noteDenial(denial);
    this.remove(watch);
    this.send({ watch_id: watch.id, canceled: true, cancel_reason: cancelReasonOf(denial) }, this.call.revision);
  }

  // Progress notifications.

  private onProgressRequest(): void {
    this.progressWanted = true;
    this.sendProgress();
  }

  /**
   * Responds to a progress request once every watch on the stream has been sent everything up to the reported revision
   * (etcd #15220). If a watch starts at a future revision, the request gets no response (as in etcd since #20221).
   */
  private sendProgress(): void {
    if (!this.progressWanted || this.full || this.ended) return;
    let { revision } = this.call;
    for (const watch of this.watches.values()) {
      if (watch.over) continue;
      if (watch.inFuture) {
        this.progressWanted = false;
        return;
      }
      const sent = watch.sentRevision;
      if (sent === undefined) return;
      if (sent < revision) revision = sent;
    }
    this.progressWanted = false;
    this.send({ watch_id: NO_WATCH }, revision);
  }

  /** Sends a progress notification to each watch with progress_notify that has been idle since the last interval. */
  private onInterval(): void {
    this.runOrFail(() => {
      for (const watch of this.watches.values()) {
        if (!watch.spec.progressNotify || watch.over) continue;
        const sent = watch.hasSent || this.full || watch.inFuture ? undefined : watch.sentRevision;
        watch.hasSent = false;
        if (sent !== undefined) this.send({ watch_id: watch.id }, sent);
      }
    });
  }

  // Callbacks from the watches.

  sendEvents(watch: WatchedRange, revision: Revision, events: readonly EncodedEvents[]): void {
    const head = (): WatchResponseIn => this.responseOf({ watch_id: watch.id }, revision);
    if (watch.spec.fragment) for (const message of fragmentsOf(head(), events)) this.write(message);
    else this.write(sharedMessage(watch.id, revision, this.call.replica.term, events, head));
  }

  sendCompacted(watch: WatchedRange, compactedRevision: Revision): void {
    // Clients do not cancel a watch that the member has ended.
    this.call.watches.delete(watch.id);
    // As in etcd, this response's header has no revision.
    this.send({ watch_id: watch.id, canceled: true, compact_revision: compactedRevision }, revisionOf(0));
    this.onCaughtUp();
  }

  get isPaused(): boolean {
    return this.full || this.isEncoding;
  }

  onBuffered(): void {
    if (this.bufferedBytes >= limits.watchQueueBytes) this.flushWatches();
    this.holdTimer ??= setTimeout(() => {
      this.holdTimer = undefined;
      this.runOrFail(() => this.flushWatches());
    }, limits.watchHoldMs);
  }

  private flushWatches(): void {
    for (const watch of this.watches.values()) watch.flush();
  }

  inTurns(step: () => boolean): void {
    this.isEncoding = true;
    this.pauseWatches();
    const turn = (): void =>
      this.runOrFail(() => {
        if (!step()) {
          setImmediate(turn);
          return;
        }
        this.isEncoding = false;
        this.resumeWatches();
        this.onCaughtUp();
      });
    setImmediate(turn);
  }

  /** Called when a watch has caught up. Many watches can do so at once, so the progress check is coalesced. */
  onCaughtUp(): void {
    if (!this.progressWanted || this.isCheckScheduled) return;
    this.isCheckScheduled = true;
    setImmediate(() => {
      this.isCheckScheduled = false;
      this.runOrFail(() => this.sendProgress());
    });
  }

  runOrFail(step: () => void): void {
    if (this.ended) return;
    try {
      step();
    } catch (thrown) {
      this.call.fail(thrown);
    }
  }

  // Output.

  private onDrain(): void {
    this.full = false;
    while (!this.full) {
      const message = this.queue.shift();
      if (!message) break;
      this.chargeQueue(-message.length).noteProgress();
      this.write(message);
    }
    this.resumeWatches();
    if (this.full) return;
    this.call.resume();
    this.sendProgress();
  }

  private pauseWatches(): void {
    for (const watch of this.watches.values()) watch.pause();
  }

  /** Resumes the watches in order, and stops as soon as the stream is full again. */
  private resumeWatches(): void {
    for (const watch of this.watches.values()) {
      if (this.isPaused) return;
      watch.resume();
    }
  }

  private chargeQueue(bytes: number): Reservation {
    this.queueCharge ??= this.call.reserveOutput();
    this.queuedBytes += bytes;
    // Like a single response, one revision may exceed the limit. Otherwise no client could ever receive it.
    this.queueCharge.resize(Math.min(this.queuedBytes, this.call.limits.responseBufferBytes));
    return this.queueCharge;
  }

  private send(response: WatchResponseIn, revision: Revision): void {
    this.write(WatchResponse.encode(this.responseOf(response, revision)));
  }

  /** Builds a response. Zero fields are omitted, as in all etcd messages. */
  private responseOf({ watch_id, ...rest }: WatchResponseIn, revision: Revision): WatchResponseIn {
    const responseOf: WatchResponseIn = { header: etcdHeader(this.call.replica, revision), ...rest };
    if (watch_id !== undefined && watch_id !== '0') responseOf.watch_id = watch_id;
    return responseOf;
  }

  private write(message: Buffer): void {
    if (this.ended) return;
    if (this.full) {
      this.queue.push(message);
      this.chargeQueue(message.length);
      return;
    }
    if (this.call.write(message)) return;
    this.full = true;
    this.call.pause();
    this.pauseWatches();
  }
}
