/**
 * Keeps a watch running across members. Each new stream resumes after the last delivered revision, so no event is
 * skipped or repeated.
 */

import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import type { Progress, ResponseHeader } from '../../wire/proto/gen/quorate.js';
import type { Method } from '../../wire/proto/schema.js';
import { StreamLogin } from '../auth/stream-login.js';
import type { Backoff } from '../connection/backoff.js';
import type { Closable, Connection } from '../connection/connection.js';
import type { Endpoint } from '../connection/endpoint.js';
import type { Movable } from '../connection/rebalancer.js';
import { encodeRequest } from '../connection/request.js';
import type { Cancellable, ResponseStream } from '../connection/transport.js';
import { type Failure, failureOf, isDenied } from '../errors.js';
import { warn } from '../warnings.js';
import type { ProgressEvent, SnapshotEvent } from './events.js';

export interface ChangesEvent {
  readonly kind: 'changes';
  readonly revision: number;
  readonly staleMs?: number;
}

export type WatchEvent<Item, Changes extends ChangesEvent> = SnapshotEvent<Item> | Changes | ProgressEvent;

/** Receives the events of a WatchSource. */
export interface WatchSink<Event> {
  onEvent(event: Event): void;
  /** Return true to keep retrying after the cluster has rejected the watch. Otherwise the watch ends. */
  retriesAfter?(rejection: QuorateError): boolean;
  /**
   * Called repeatedly while the watch retries after a rejection, or has long found no member with a quorum. An event that
   * is not stale ends that state.
   */
  onStall?(error: QuorateError): void;
  /** Called when a member that has sent events as fresh reports an age. It may have been trailing for that long. */
  onOutdated?(staleMs: number): void;
  /** True if the sink tells the user about a stall. Otherwise the client does. */
  readonly reportsStalls?: boolean;
  /** Return false to end the watch when its member fails, instead of resuming it on another. */
  failsOver?(): boolean;
  /** Called once when the watch ends, but not after close(). The error is undefined if the client was closed. */
  onEnd(error: QuorateError | undefined): void;
}

/** A source of watch events. It does nothing until it is started. */
export interface WatchSource<Event> {
  start(sink: WatchSink<Event>, afterRevision: number | undefined): void;
  /** Stops reading, for backpressure. The member then coalesces the changes that it cannot send. */
  pause(): void;
  resume(): void;
  close(): void;
  /** Records that the consumer has applied all events up to this revision. */
  acknowledge(revision: number): void;
  /** How often the delivered state diverged from the store. Each time, the watch restarted with a snapshot. */
  readonly drifts: number;
}

/** The position of a watch, from which another watch of the same data can continue. */
export interface Checkpoint {
  readonly endpoint: Endpoint;
  /** The last delivered revision, or undefined if a snapshot is needed. */
  readonly revision: number | undefined;
  readonly origin: Pick<ResponseHeader, 'clusterId' | 'timelineId'> | undefined;
  readonly hasStarted: boolean;
}

/** The fields that config and registry watch responses share. */
export interface WatchResponse {
  readonly header: ResponseHeader | null;
  readonly snapshot?: { readonly resync: boolean; readonly more: boolean } | null;
  readonly changes?: object | null;
  readonly progress?: Progress | null;
  readonly checksum?: number;
}

/** A running checksum of the delivered state, to compare with the member's checksum. */
export interface ContentChecksum<Item, Changes extends ChangesEvent> {
  /** The checksum, or undefined if the full state is not known. */
  readonly value: number | undefined;
  onSnapshot(items: readonly Item[]): void;
  onChanges(changes: Changes): void;
  forget(): void;
}

/** Reports a consumer's progress to the member that serves its watch. */
export interface Feedback {
  /**
   * Called when a member starts serving the watch.
   * @param after The revision that the watch resumes after.
   */
  onOpened(endpoint: Endpoint, after: number | undefined): void;
  onLost(): void;
  /** @param urgent True if a drain may be waiting for this acknowledgment. */
  onApplied(revision: number, urgent: boolean): void;
  /** @param previous The member that the watch is moving away from, if its stream there is still open. */
  leave(previous?: Endpoint): void;
  /** How long a watch that moves to another member keeps its old stream open. By default it closes it first. */
  readonly overlapMs?: number;
}

/** The parts that differ between config and registry watches. */
export interface WatchProtocol<Req extends object, Res extends WatchResponse, Item, Changes extends ChangesEvent> {
  readonly method: Method<Req, object, object, Res>;
  request(afterRevision: number | undefined): Req;
  items(snapshot: NonNullable<Res['snapshot']>): Item[];
  changes(revision: number, changes: NonNullable<Res['changes']>): Changes;
  readonly sum?: ContentChecksum<Item, Changes>;
  readonly feedback?: Feedback | undefined;
  /** True if other watches continue this one after an error. It then does not report that its consumer is leaving. */
  readonly isContinued?: boolean;
  /** True if the request lets a member without a quorum serve the watch. */
  readonly allowsStale?: boolean;
  /** Called for every response, including those that produce no event. */
  onResponse?(response: Res): void;
  /** Returns true if a drain may be waiting for the consumer to apply this event. */
  isAwaited?(event: SnapshotEvent<Item> | Changes): boolean;
}

/** How long a view holds back a first list that is stale (registry/first-list.ts). */
export const staleWaitMs = 1_000;

/** Just under two of the watchdog's intervals, which are a quarter of `watchQuietMs`. */
const searchingFactor = 0.45;

export class ResumableWatch<Req extends object, Res extends WatchResponse, Item, Changes extends ChangesEvent>
  implements WatchSource<WatchEvent<Item, Changes>>, Movable
{
  private sink: WatchSink<WatchEvent<Item, Changes>> | undefined;
  private endpoint: Endpoint;
  private stream: ResponseStream<Res> | undefined;
  /** The stream on the member that the watch has just moved away from. Its messages are ignored. */
  private previous: { readonly endpoint: Endpoint; readonly stream: Cancellable; readonly timer: Timer } | undefined;
  /** The last delivered revision, or undefined if a snapshot is needed. */
  private revision: number | undefined;
  /** True once a snapshot or change has been received. */
  private hasStarted = false;
  /** The items of a snapshot whose last chunk has not arrived yet. */
  private parts: Item[] | undefined;
  private partsRevision = 0;
  /** The cluster and era that `revision` belongs to, and whether the current stream has confirmed them. */
  private origin: Checkpoint['origin'];
  private isOriginConfirmed = false;
  /** The age of the member's state in its last response, or 0 if it was current. */
  private staleMs = 0;
  /** True if the last message on the open stream reported no age. */
  private wasFresh = false;
  /** The age of the last snapshot, and when the first one arrived. */
  private snapshotStaleMs = 0;
  private firstSnapshotAt = 0;
  private paused = false;
  private lastMessageAt = 0;
  private openedAt = 0;
  /** The number of stream failures since the last delivered event. */
  private failures = 0;
  /** The last failure since a member with a quorum served the watch, and the time of the first. */
  private outage: { readonly error: QuorateError; readonly since: number } | undefined;
  /** True if the watch was rejected since then, which explains more than the failures of other members. */
  private isRejected = false;
  private hasDelivered = false;
  /** The number of consecutive failovers from members that had lost contact with the leader. */
  private staleFailovers = 0;
  /** When members first reported that the resume revision is in the future. */
  private aheadSince: number | undefined;
  /** The latest delivered revision that a drain may be waiting for, or 0 if all such revisions are acknowledged. */
  private awaited = 0;
  private driftCount = 0;
  private readonly backoff: Backoff;
  private readonly login: StreamLogin;
  private readonly clientHandle: Closable = { close: () => this.end(undefined) };
  private reopening: Timer | undefined;
  private watchdog: NodeJS.Timeout | undefined;
  /** Warns if the watch does not start. */
  private starting: Cancellable | undefined;

  /** @throws TypeError if a field of the selection has the wrong type */
  constructor(
    private readonly connection: Connection,
    private readonly protocol: WatchProtocol<Req, Res, Item, Changes>,
  ) {
    // Encode once now, so that a type error is thrown to the caller instead of ending the watch later.
    encodeRequest(protocol.method.request, protocol.request(undefined));
    this.endpoint = connection.ring.preferred;
    this.backoff = connection.ring.backoff();
    this.login = new StreamLogin(connection);
  }

  get drifts(): number {
    return this.driftCount;
  }

  get checkpoint(): Checkpoint {
    return { endpoint: this.endpoint, revision: this.revision, origin: this.origin, hasStarted: this.hasStarted };
  }

  /** True while a member serves the watch, and no snapshot is outstanding. */
  get isLive(): boolean {
    return this.stream !== undefined && this.isOriginConfirmed && this.revision !== undefined && !this.parts;
  }

  start(sink: WatchSink<WatchEvent<Item, Changes>>, afterRevision: number | undefined): void {
    const endpoint = this.connection.ring.preferred;
    this.startAt(sink, { endpoint, revision: afterRevision, origin: undefined, hasStarted: false });
  }

  startAt(sink: WatchSink<WatchEvent<Item, Changes>>, { endpoint, revision, origin, hasStarted }: Checkpoint): void {
    if (!this.connection.adopt(this.clientHandle)) {
      sink.onEnd(new QuorateError('CANCELLED', 'the client is closed'));
      return;
    }
    this.sink = sink;
    this.connection.rebalancer.add(this);
    this.endpoint = endpoint;
    this.revision = revision;
    this.origin = origin;
    this.hasStarted = hasStarted;
    // The timer is unref'd because the stream keeps the process alive.
    this.watchdog = setInterval(() => this.onWatchdog(), this.connection.ring.tuning.watchQuietMs / 4).unref();
    if (!hasStarted && !sink.reportsStalls) this.starting = this.connection.stalls.expectResponse(this);
    this.open();
  }

  /** Why the members do not serve the watch, unless they cannot be reached, which the client's startup summarizes. */
  get lastError(): QuorateError | undefined {
    const error = this.outage?.error;
    return error?.reason === 'UNREACHABLE' ? undefined : error;
  }

  /** True while the watch's first snapshot may be arriving. */
  get isAtWork(): boolean {
    return this.stream !== undefined && this.endpoint.isReceiving(this.connection.ring.tuning.watchQuietMs / 2);
  }

  pause(): void {
    this.paused = true;
    this.stream?.pause();
  }

  resume(): void {
    this.paused = false;
    this.lastMessageAt = performance.now();
    this.stream?.resume();
  }

  acknowledge(revision: number): void {
    const urgent = this.awaited !== 0;
    if (revision >= this.awaited) this.awaited = 0;
    this.protocol.feedback?.onApplied(revision, urgent);
  }

  /** Reopens the stream because the request has changed. */
  renew(): void {
    if (!this.stream) return;
    this.drop();
    this.open();
  }

  onReconnected(endpoint: Endpoint): void {
    if (endpoint === this.endpoint) this.renew();
  }

  moveTo(endpoint: Endpoint): void {
    const { stream, endpoint: from } = this;
    if (endpoint === from) return;
    this.endpoint = endpoint;
    if (!stream) return;
    const overlapMs = this.protocol.feedback?.overlapMs;
    if (overlapMs !== undefined) {
      this.dropPrevious();
      this.previous = { endpoint: from, stream, timer: setLongTimeout(() => this.dropPrevious(), overlapMs) };
      this.stream = undefined;
    }
    this.drop();
    this.open();
  }

  close(): void {
    this.sink = undefined;
    clearInterval(this.watchdog);
    this.starting?.cancel();
    this.starting = undefined;
    this.reopening?.cancel();
    this.login.reset();
    this.protocol.feedback?.leave(this.previous?.endpoint);
    this.dropPrevious();
    this.connection.rebalancer.delete(this);
    this.connection.stalls.onClosed(this);
    this.drop();
    this.connection.release(this.clientHandle);
  }

  private open(): void {
    const { protocol } = this;
    const metadata = this.login.metadata((failure) => this.afterLogin(failure));
    if (!metadata) return;
    const request = { ...protocol.request(this.revision), progressMs: this.connection.ring.tuning.progressMs };
    const stream = this.endpoint.transport.serverStream(protocol.method, request, metadata);
    this.stream = stream;
    this.isOriginConfirmed = false;
    this.wasFresh = false;
    this.openedAt = performance.now();
    this.lastMessageAt = this.openedAt;
    // Keep the listeners after the stream is dropped, because a canceled stream still emits an error.
    stream.on('data', (response: Res) => {
      if (this.stream === stream) this.onResponse(response);
    });
    stream.on('error', (error) => {
      if (this.stream === stream) this.onFailure(failureOf(error, this.endpoint.address));
    });
    stream.on('end', () => {
      if (this.stream === stream) this.failOver('the stream ended', false);
    });
    this.protocol.feedback?.onOpened(this.endpoint, this.revision);
    if (this.paused) stream.pause();
  }

  private afterLogin(failure: Failure | undefined): void {
    // The login may have found the first member to be down.
    if (this.openedAt === 0 && !this.hasStarted) this.endpoint = this.connection.ring.preferred;
    if (!failure) this.open();
    else if (failure.retry === 'never') this.waitOrEnd(failure.error);
    else {
      this.noteOutage(failure.error);
      this.reopening = setLongTimeout(() => this.open(), this.backoff.next(failure.retryAfterMs));
    }
  }

  private drop(): void {
    const { stream } = this;
    this.protocol.feedback?.onLost();
    this.stream = undefined;
    this.parts = undefined;
    stream?.cancel();
  }

  private dropPrevious(): void {
    this.previous?.timer.cancel();
    this.previous?.stream.cancel();
    this.previous = undefined;
  }

  private onResponse(response: Res): void {
    this.lastMessageAt = performance.now();
    this.login.reset();
    this.connection.ring.hear(response, this.endpoint);
    this.staleMs = response.header?.staleMs ?? 0;
    if (this.staleMs > 0 && this.wasFresh) this.sink?.onOutdated?.(this.staleMs);
    this.wasFresh = this.staleMs === 0;
    if (response.header && this.staleMs > 0 && this.isFromElsewhere(response.header)) {
      this.failOver('the member has no quorum, and belongs to another cluster or era', true);
      return;
    }
    this.protocol.onResponse?.(response);
    if ((response.header && this.isOtherEra(response.header)) || (response.progress && this.hasFresherStart)) {
      this.askForSnapshot();
      return;
    }
    if (this.staleMs > 0) this.connection.startup.onStale(this.endpoint);
    else if (response.header) this.connection.startup.onServed();
    const revision = response.header?.revision ?? 0;
    const { changes, snapshot, progress, checksum } = response;
    if (changes) this.onChanges(revision, changes, checksum);
    else if (snapshot) this.onSnapshot(revision, snapshot, checksum);
    else if (progress) this.onProgress(revision, progress.leaderContactAgeMs, checksum);
  }

  /**
   * True if the watch has just started from a stale snapshot, and resumed on a fresher member. That member's snapshot is
   * better than its replay of the missed changes, whose end cannot be recognized.
   */
  private get hasFresherStart(): boolean {
    const isFresher = this.revision !== undefined && this.staleMs < this.snapshotStaleMs;
    return isFresher && performance.now() - this.firstSnapshotAt < staleWaitMs;
  }

  /**
   * Detects that the stream has resumed on a cluster that was restored or re-created, where the revision may mean
   * something else. Within one stream, the era changes only when the cluster first gets one.
   */
  private isOtherEra(header: ResponseHeader): boolean {
    const isOther = this.isFromElsewhere(header);
    this.origin = { clusterId: header.clusterId, timelineId: header.timelineId };
    this.isOriginConfirmed = true;
    return isOther;
  }

  private isFromElsewhere({ clusterId, timelineId }: ResponseHeader): boolean {
    const known = this.isOriginConfirmed || this.revision === undefined ? undefined : this.origin;
    return known !== undefined && (known.clusterId !== clusterId || known.timelineId !== timelineId);
  }

  private onSnapshot(revision: number, snapshot: NonNullable<Res['snapshot']>, checksum: number | undefined): void {
    // A large snapshot can take long to arrive, so each part restarts the wait.
    this.starting?.cancel();
    this.starting &&= this.connection.stalls.expectResponse(this);
    const part = this.protocol.items(snapshot);
    // A chunk with a different revision means that a compaction made the member restart the snapshot.
    if (this.parts && this.partsRevision === revision) for (const item of part) this.parts.push(item);
    else this.parts = part;
    this.partsRevision = revision;
    if (snapshot.more) return;
    if (this.revision !== undefined && revision < this.revision) {
      this.onAhead(new QuorateError('REVISION_IN_FUTURE', `the member is at revision ${revision}`));
      return;
    }
    const items = this.parts;
    this.parts = undefined;
    // Flag a resync unless this is the initial snapshot that the caller expects. A caller that gave a revision expects
    // none.
    const resync = snapshot.resync || this.hasStarted || this.revision !== undefined;
    this.hasStarted = true;
    this.snapshotStaleMs = this.staleMs;
    this.firstSnapshotAt ||= performance.now();
    this.protocol.sum?.onSnapshot(items);
    if (this.differs(checksum)) {
      // Accept a snapshot that fails its checksum, because requesting another would return the same data.
      this.onDrift(revision, 'a watch snapshot does not match its checksum');
      this.protocol.sum?.forget();
    }
    this.deliver(revision, { kind: 'snapshot', revision, resync, items });
    // Another member may be fresher. The watch resumes there after this revision, so it never goes back.
    if (this.staleMs > 0 && this.stream && this.staleFailovers < this.connection.ring.size - 1) {
      this.staleFailovers++;
      this.failOver(new QuorateError('NO_QUORUM', `the member has had no quorum for ${this.staleMs} ms`), false);
    }
  }

  private onChanges(revision: number, changes: NonNullable<Res['changes']>, checksum: number | undefined): void {
    if (this.revision !== undefined && revision <= this.revision) return;
    this.hasStarted = true;
    const event = this.protocol.changes(revision, changes);
    this.protocol.sum?.onChanges(event);
    if (this.differs(checksum)) this.resync(revision);
    else this.deliver(revision, event);
  }

  private differs(checksum: number | undefined): boolean {
    const own = this.protocol.sum?.value;
    return own !== undefined && checksum !== undefined && own !== checksum;
  }

  private resync(revision: number): void {
    this.onDrift(revision, 'a watch has diverged from the store; restarting it with a snapshot');
    this.askForSnapshot();
  }

  private askForSnapshot(): void {
    this.revision = undefined;
    this.drop();
    this.open();
  }

  private onDrift(revision: number, text: string): void {
    this.driftCount++;
    const { address } = this.endpoint;
    const fields = { revision, member: address, drifts: this.driftCount };
    warn(this.connection.ring.log, { code: 'QUORATE_RESYNC', level: 'error', message: text, fields, key: text });
  }

  private onProgress(revision: number, leaderContactAgeMs: number, checksum: number | undefined): void {
    const { ring } = this.connection;
    const limit = ring.tuning.leaderContactLimitMs;
    if (leaderContactAgeMs > limit) this.connection.reconnector.onCutOff(this.endpoint);
    if (leaderContactAgeMs > limit && ring.size > 1) {
      // If every member has lost the leader, stay on each for a while instead of cycling through them rapidly.
      if (this.staleFailovers < ring.size - 1 || performance.now() - this.openedAt > limit) {
        this.staleFailovers++;
        const message = `the member has not heard from the leader for ${leaderContactAgeMs} ms`;
        this.failOver(new QuorateError('NO_QUORUM', message), false);
        return;
      }
    } else {
      this.staleFailovers = 0;
    }
    if (this.revision === undefined || this.parts) return;
    if (revision >= this.revision && this.differs(checksum)) {
      this.resync(revision);
      return;
    }
    // A lagging member may report an older revision than the previous member did.
    const reached = Math.max(revision, this.revision);
    this.deliver(reached, { kind: 'progress', revision: reached, leaderContactAgeMs });
  }

  private deliver(revision: number, event: WatchEvent<Item, Changes>): void {
    this.revision = revision;
    this.failures = 0;
    this.backoff.reset();
    this.aheadSince = undefined;
    if (!isProgress(event) && this.protocol.isAwaited?.(event)) this.awaited = revision;
    const aged = this.staleMs > 0 ? { ...event, staleMs: this.staleMs } : event;
    this.starting?.cancel();
    this.starting = undefined;
    this.hasDelivered = true;
    this.isRejected = false;
    if (this.staleMs > 0) this.noteOutage(new QuorateError('NO_QUORUM', `${this.endpoint.address} has no quorum`));
    else if (this.outage) {
      this.outage = undefined;
      this.connection.stalls.onRecovered(this);
    }
    this.sink?.onEvent(aged);
  }

  private onDenial(error: QuorateError): void {
    this.drop();
    if (!this.login.renew(error)) this.waitOrEnd(error);
    else if (this.login.shouldFailOver) this.failOver(error, false);
    else this.open();
  }

  /**
   * Retries after a rejection if the sink wants to. Credentials, permissions, proxies and members all change while a
   * program runs, so the only final error is one in the name that the program itself has chosen.
   */
  private waitOrEnd(rejection: QuorateError): void {
    if (rejection.reason === 'INVALID_NAME' || !this.sink?.retriesAfter?.(rejection)) {
      this.end(rejection);
      return;
    }
    const { ring } = this.connection;
    this.drop();
    this.login.reset();
    this.noteOutage(rejection);
    this.isRejected = true;
    // Switch members, because this one may be partitioned and never learn of new credentials or permissions.
    this.endpoint = ring.after(this.endpoint);
    this.reopening = setLongTimeout(() => this.open(), this.backoff.next(ring.tuning.deniedMs));
    this.stall(rejection);
  }

  private onFailure(failure: Failure): void {
    const { error, retry } = failure;
    const { startup, ring } = this.connection;
    if (retry === 'elsewhere') startup.onFailure(this.endpoint, error);
    if (isDenied(failure)) this.onDenial(error);
    else if (error.reason === 'REVISION_IN_FUTURE') this.onAhead(error);
    else if (error.reason === 'CONNECTION_REJECTED' && this.failures >= ring.size - 1) this.waitOrEnd(error);
    // A running watch outlasts a full quota, which may still count the watch's own previous stream.
    else if (error.reason === 'QUOTA_EXCEEDED' && this.hasStarted) this.failOver(error, true);
    else if (retry !== 'never' || error.reason === 'CANCELLED' || error.reason === 'DEADLINE_EXCEEDED')
      this.failOver(error, retry === 'later');
    else this.waitOrEnd(error);
  }

  /**
   * Handles a member that has not reached the watch's revision. Usually the member is lagging and another one can serve
   * the watch. If all members keep reporting this, either the caller passed a revision that does not exist, or the
   * cluster has lost data and the watch needs a new snapshot.
   */
  private onAhead(error: QuorateError): void {
    const now = performance.now();
    this.aheadSince ??= now;
    const { ring } = this.connection;
    if (now - this.aheadSince > ring.tuning.aheadLimitMs && this.failures >= ring.size) {
      if (!this.hasStarted) {
        this.end(error);
        return;
      }
      const message = 'no member has reached the revision of a watch; restarting it with a snapshot';
      warn(ring.log, { code: 'QUORATE_RESYNC', message, fields: { revision: this.revision }, key: message });
      this.revision = undefined;
    }
    this.failOver(error, false);
  }

  private onWatchdog(): void {
    if (this.paused) return;
    const { tuning, size } = this.connection.ring;
    const { outage } = this;
    // `starting` reports a watch that has not started yet.
    const isRunning = this.hasStarted || this.hasDelivered;
    if (outage && isRunning && !this.isRejected && performance.now() - outage.since > tuning.watchQuietMs)
      this.stall(outage.error);
    if (!this.stream) return;
    // The first request to a service waits only so long, and the one member that is up may be the last in the ring.
    const isSearching = this.protocol.allowsStale && !this.origin && this.failures < size - 1;
    const quietMs = tuning.watchQuietMs * (isSearching ? searchingFactor : 1);
    if (this.endpoint.isReceiving(quietMs) || performance.now() - this.lastMessageAt <= quietMs) return;
    this.connection.startup.onFailure(this.endpoint, undefined);
    this.failOver('the member stopped sending on a watch', false);
  }

  private noteOutage(error: QuorateError): void {
    this.outage = { error, since: this.outage?.since ?? performance.now() };
  }

  private stall(error: QuorateError): void {
    if (this.sink && !this.sink.reportsStalls) this.connection.stalls.add(this, error);
    this.sink?.onStall?.(error);
  }

  private failOver(cause: QuorateError | string, later: boolean): void {
    const error = typeof cause === 'string' ? new QuorateError('UNREACHABLE', cause) : cause;
    const reason = error.message;
    this.drop();
    this.noteOutage(error);
    if (this.sink?.failsOver?.() === false) {
      this.end(undefined);
      return;
    }
    const { ring } = this.connection;
    ring.log.debug({ from: this.endpoint.address, why: reason }, 'reconnecting a watch');
    const wasSilent = error.reason === 'UNREACHABLE' && performance.now() - this.lastMessageAt > ring.tuning.progressMs;
    if (wasSilent) ring.disconnectQuiet(this.endpoint);
    this.endpoint = ring.failOver(this.endpoint, reason);
    this.failures++;
    if (this.failures < ring.size && !later) this.open();
    // This timer keeps the process alive, because a caller is waiting for events and no stream is open.
    else this.reopening = setLongTimeout(() => this.open(), this.backoff.next());
  }

  private end(error: QuorateError | undefined): void {
    const { sink } = this;
    if (error && this.protocol.isContinued) this.drop();
    this.close();
    sink?.onEnd(error);
  }
}

function isProgress<Item, Changes extends ChangesEvent>(event: WatchEvent<Item, Changes>): event is ProgressEvent {
  return event.kind === 'progress';
}
