/** A stream of `etcdserverpb.Watch`: many watches, each with an id. */
import { Code, QuorateError } from '../../base/errors.js';
import { type Revision, revision as revisionOf } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { need } from '../../core/model/grant.js';
import type { KeyRange } from '../../replica/watch/types.js';
import type { Conversation, Running } from '../../server/call/message-stream.js';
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
import { memoryOf, orderOf, watchedKeysOf } from './watch-request.js';
import { WatchedRange, type WatchHost } from './watched-range.js';

/** Stands for no watch, or for all of the stream. */
const NO_WATCH = '-1';
const duplicateId = 'mvcc: duplicate watch ID provided on the WatchStream';
const emptyRange = 'mvcc: watcher range is empty';

const goCodeNames: Readonly<Record<number, string>> = {
  3: 'InvalidArgument',
  7: 'PermissionDenied',
  16: 'Unauthenticated',
};

/** As Go prints a status: clients compare the whole text. */
function cancelReasonOf(denial: QuorateError): string {
  const { code, text } = etcdTextOf(denial);
  return `rpc error: code = ${goCodeNames[code] ?? 'Unknown'} desc = ${text}`;
}

export class EtcdWatchStream implements Conversation<WatchRequest>, WatchHost {
  /** By id. A watch that a compaction has ended keeps its id until it is cancelled (etcd). */
  private readonly watches = new Map<string, WatchedRange>();
  private nextId = 0;
  /** Nothing may be written until the stream has drained. */
  full = false;
  private ended = false;
  /** What has to be said and found no room: the rest of a revision in fragments. */
  private readonly queue: Buffer[] = [];
  private progressTimer: NodeJS.Timeout | undefined;
  private holdTimer: NodeJS.Timeout | undefined;
  /** A progress request waits for watches that are catching up. */
  private progressWanted = false;
  private looking = false;
  /** While the member catches up: answers go in the order of the requests, by which clients tell whose they are. */
  private postponed: WatchRequest[] | undefined;
  private readonly openedWithUsers: boolean;

  /**
   * @param progressMs how long a watch with progress_notify is silent before it hears of progress
   * @param leader runs as long as the stream
   */
  constructor(
    readonly call: StreamingCall,
    private readonly progressMs: number,
    private readonly leader: Running,
  ) {
    this.openedWithUsers = call.machine.auth.enabled;
    call.onDrain(() => this.guarded(() => this.onDrain()));
  }

  // ---- from the caller ----

  onMessage(request: WatchRequest): void {
    if (this.postponed) this.postponed.push(request);
    else if (request.create_request && this.denialOf(watchedKeysOf(request.create_request))) this.postpone(request);
    else this.handle(request);
  }

  /** The grant may just have been made at another member. */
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

  /** The watches go on. */
  onHalfClose(): void {}

  cancel(): void {
    this.ended = true;
    this.leader.cancel();
    clearInterval(this.progressTimer);
    clearTimeout(this.holdTimer);
    for (const watch of this.watches.values()) watch.end();
    this.watches.clear();
    this.queue.length = 0;
  }

  private onCreateRequest(request: WatchCreateRequest): void {
    if (Number(request.start_revision) < 0) {
      this.refuse(etcdError('Compacted').message);
      return;
    }
    const denial = this.denialOf(watchedKeysOf(request));
    if (denial) {
      this.call.caller.noteDenial(denial);
      this.refuse(cancelReasonOf(denial));
      return;
    }
    const order = orderOf(request);
    const chosen = request.watch_id !== '0';
    const taken = chosen && this.watches.has(request.watch_id);
    if (!order || taken) {
      this.refuse(order ? duplicateId : emptyRange);
      return;
    }
    try {
      this.call.retain(memoryOf(order));
    } catch (thrown) {
      if (!(thrown instanceof QuorateError)) throw thrown;
      this.refuse(etcdTextOf(thrown).text);
      return;
    }
    const watch = new WatchedRange(this, chosen ? request.watch_id : this.freeId(), order);
    this.watches.set(watch.id, watch);
    this.call.caller.audit?.onRead([need.keys('read', order.range.key, order.range.end)]);
    const { machine } = this.call;
    this.send({ watch_id: watch.id, created: true }, machine.revision);
    watch.start(order.startRevision === 0 ? machine.revision : revisionOf(order.startRevision - 1));
    if (order.progressNotify) this.progressTimer ??= setInterval(() => this.onInterval(), this.progressMs).unref();
  }

  /** Ids count up and are not used again, but callers may take some of them first. */
  private freeId(): string {
    while (this.watches.has(String(this.nextId))) this.nextId++;
    return String(this.nextId++);
  }

  private refuse(reason: string): void {
    const { revision } = this.call;
    this.send({ watch_id: NO_WATCH, created: true, canceled: true, cancel_reason: reason }, revision);
  }

  /** Of an id that is not there etcd says nothing. */
  private onCancelRequest(id: string): void {
    const watch = this.watches.get(id);
    if (!watch) return;
    this.remove(watch);
    this.send({ watch_id: id, canceled: true }, this.call.revision);
    this.arrived();
  }

  private remove(watch: WatchedRange): void {
    watch.end();
    this.watches.delete(watch.id);
    this.call.release(memoryOf(watch.order));
  }

  // ---- rights ----

  checkRights(): void {
    for (const watch of this.watches.values()) {
      if (watch.over) continue;
      const denial = this.denialOf(watch.order.range);
      if (denial) this.takeAway(watch, denial);
      else watch.followRights();
    }
    this.arrived();
  }

  private denialOf({ key, end }: KeyRange): QuorateError | undefined {
    return this.call.caller.denialOf([need.keys('read', key, end)]);
  }

  /** A stream shows its token once. Where another token may help, it ends as "unavailable": etcd's Go client then logs in and resumes its watches. */
  private takeAway(watch: WatchedRange, denial: QuorateError): void {
    const mayLogIn = denial.reason === 'LOGIN_REQUIRED' ? !this.openedWithUsers : denial.reason !== 'PERMISSION_DENIED';
    if (mayLogIn) throw withCode(Code.UNAVAILABLE, denial);
    this.call.caller.noteDenial(denial);
    this.remove(watch);
    this.send({ watch_id: watch.id, canceled: true, cancel_reason: cancelReasonOf(denial) }, this.call.revision);
  }

  // ---- progress ----

  private onProgressRequest(): void {
    this.progressWanted = true;
    this.tellProgress();
  }

  /**
   * Answers a progress request once every watch of the stream has everything up to the revision that the answer names (etcd's #15220). While a watch
   * begins in the future there is no such revision, and the request stays unanswered (etcd since its #20221).
   */
  private tellProgress(): void {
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

  /** Tells each watch that wants to know, and had nothing to tell since the last time, how far it is. */
  private onInterval(): void {
    this.guarded(() => {
      for (const watch of this.watches.values()) {
        if (!watch.order.progressNotify || watch.over) continue;
        const sent = watch.spoke || this.full || watch.inFuture ? undefined : watch.sentRevision;
        watch.spoke = false;
        if (sent !== undefined) this.send({ watch_id: watch.id }, sent);
      }
    });
  }

  // ---- from the watches ----

  sendEvents(watch: WatchedRange, revision: Revision, events: readonly EncodedEvents[]): void {
    const head = (): WatchResponseIn => this.answer({ watch_id: watch.id }, revision);
    if (watch.order.fragment) for (const message of fragmentsOf(head(), events)) this.write(message);
    else this.write(sharedMessage(watch.id, revision, this.call.replica.term, events, head));
  }

  sendCompacted(watch: WatchedRange, compactedRevision: Revision): void {
    // The header has no revision here (etcd).
    this.send({ watch_id: watch.id, canceled: true, compact_revision: compactedRevision }, revisionOf(0));
    this.arrived();
  }

  holds(): void {
    this.holdTimer ??= setTimeout(() => {
      this.holdTimer = undefined;
      this.guarded(() => {
        for (const watch of this.watches.values()) watch.flush();
      });
    }, limits.watchHoldMs);
  }

  /** Also called for the last of many watches at once: one look serves them all. */
  arrived(): void {
    if (!this.progressWanted || this.looking) return;
    this.looking = true;
    setImmediate(() => {
      this.looking = false;
      this.guarded(() => this.tellProgress());
    });
  }

  guarded(step: () => void): void {
    if (this.ended) return;
    try {
      step();
    } catch (thrown) {
      this.call.fail(thrown);
    }
  }

  // ---- writing ----

  private onDrain(): void {
    this.full = false;
    while (!this.full) {
      const message = this.queue.shift();
      if (!message) break;
      this.write(message);
    }
    // One that was resumed holds nothing again before all have had their turn.
    for (const watch of this.watches.values()) {
      if (this.full) return;
      watch.resume();
    }
    if (this.full) return;
    this.call.resume();
    this.tellProgress();
  }

  private send(response: WatchResponseIn, revision: Revision): void {
    this.write(WatchResponse.encode(this.answer(response, revision)));
  }

  /** Zeros are left out, as everywhere in etcd's messages. */
  private answer({ watch_id, ...rest }: WatchResponseIn, revision: Revision): WatchResponseIn {
    const answer: WatchResponseIn = { header: etcdHeader(this.call.replica, revision), ...rest };
    if (watch_id !== undefined && watch_id !== '0') answer.watch_id = watch_id;
    return answer;
  }

  private write(message: Buffer): void {
    if (this.ended) return;
    if (this.full) {
      this.queue.push(message);
      return;
    }
    if (this.call.write(message)) return;
    this.full = true;
    this.call.pause();
    for (const watch of this.watches.values()) watch.pause();
  }
}
