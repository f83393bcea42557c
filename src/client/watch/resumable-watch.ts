/**
 * Keeps a watch running across members. Each new stream resumes after the last delivered revision, so no event is
 * skipped or repeated.
 */

import { QuorateError } from '../../base/errors.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import type { Progress, ResponseHeader } from '../../wire/proto/gen/quorate.js';
import type { Method } from '../../wire/proto/schema.js';
import type { Closable, Connection } from '../connection/connection.js';
import type { Endpoint } from '../connection/endpoint.js';
import { encodeRequest } from '../connection/request.js';
import { type Expectation, ResilientStream, type Retry, type StreamOwner } from '../connection/resilient-stream.js';
import type { Subchannel } from '../connection/subchannel.js';
import type { Cancellable, ResponseStream } from '../connection/transport.js';
import type { Failure } from '../errors.js';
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
  /** True if the request lets a member without a quorum serve the watch. */
  readonly allowsStale?: boolean;
  /** Called for every response, including those that produce no event. */
  onResponse?(response: Res): void;
  /** Returns true if a drain may be waiting for the consumer to apply this event. */
  isAwaited?(event: SnapshotEvent<Item> | Changes): boolean;
}

/** How long a view holds back a first list that is stale (registry/first-list.ts). */
export const staleWaitMs = 1_000;

export class ResumableWatch<Req extends object, Res extends WatchResponse, Item, Changes extends ChangesEvent>
  implements WatchSource<WatchEvent<Item, Changes>>, StreamOwner<Res, ResponseStream<Res>>
{
  readonly what = 'a watch';
  readonly overlapMs: number | undefined;
  private readonly resilient: ResilientStream<Res, ResponseStream<Res>>;
  private sink: WatchSink<WatchEvent<Item, Changes>> | undefined;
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
  /** True if another endpoint was left to try when the stream opened. Learning more must not shorten a wait. */
  private hasAlternative = false;
  private paused = false;
  private lastMessageAt = 0;
  /** The last failure since a member with a quorum served the watch, and the time of the first. */
  private outage: { readonly error: QuorateError; readonly since: number } | undefined;
  /** True if the watch was rejected since then, which explains more than the failures of other members. */
  private isRejected = false;
  private hasDelivered = false;
  /** When members first reported that the resume revision is in the future. */
  private aheadSince: number | undefined;
  /** The latest delivered revision that a drain may be waiting for, or 0 if all such revisions are acknowledged. */
  private awaited = 0;
  private driftCount = 0;
  private readonly clientHandle: Closable = { close: () => this.end(undefined) };
  /** Warns if the watch does not start. */
  private starting: Cancellable | undefined;

  /** @throws TypeError if a field of the selection has the wrong type */
  constructor(
    private readonly connection: Connection,
    private readonly protocol: WatchProtocol<Req, Res, Item, Changes>,
  ) {
    // Encode once now, so that a type error is thrown to the caller instead of ending the watch later.
    encodeRequest(protocol.method.request, protocol.request(undefined));
    this.overlapMs = protocol.feedback?.overlapMs;
    this.resilient = new ResilientStream(connection, this);
  }

  get drifts(): number {
    return this.driftCount;
  }

  get checkpoint(): Checkpoint {
    const { resilient, revision, origin, hasStarted } = this;
    return { endpoint: resilient.endpoint, revision, origin, hasStarted };
  }

  /** True while a member serves the watch, and no snapshot is outstanding. */
  get isLive(): boolean {
    return this.resilient.stream !== undefined && this.isOriginConfirmed && this.revision !== undefined && !this.parts;
  }

  start(sink: WatchSink<WatchEvent<Item, Changes>>, afterRevision: number | undefined): void {
    const endpoint = this.connection.selector.current;
    this.startAt(sink, { endpoint, revision: afterRevision, origin: undefined, hasStarted: false });
  }

  startAt(sink: WatchSink<WatchEvent<Item, Changes>>, { endpoint, revision, origin, hasStarted }: Checkpoint): void {
    if (!this.connection.adopt(this.clientHandle)) {
      sink.onEnd(new QuorateError('CANCELLED', 'the client is closed'));
      return;
    }
    [this.sink, this.revision, this.origin, this.hasStarted] = [sink, revision, origin, hasStarted];
    if (!hasStarted && !sink.reportsStalls) this.starting = this.connection.stalls.expectResponse(this);
    this.resilient.open(endpoint);
  }

  /** Why the members do not serve the watch, unless they cannot be reached, which the client's startup summarizes. */
  get lastError(): QuorateError | undefined {
    const error = this.outage?.error;
    return error?.reason === 'UNREACHABLE' ? undefined : error;
  }

  /** True while the watch's first snapshot may be arriving. */
  get isAtWork(): boolean {
    return this.resilient.stream !== undefined && this.resilient.endpoint.isCongested;
  }

  pause(): void {
    this.paused = true;
    this.resilient.stream?.pause();
  }

  resume(): void {
    this.paused = false;
    this.lastMessageAt = performance.now();
    this.resilient.stream?.resume();
    this.resilient.expect();
  }

  acknowledge(revision: number): void {
    const urgent = this.awaited !== 0;
    if (revision >= this.awaited) this.awaited = 0;
    this.protocol.feedback?.onApplied(revision, urgent);
  }

  /** Reopens the stream because the request has changed. */
  renew(): void {
    if (this.resilient.stream) this.resilient.reopen();
  }

  close(): void {
    this.sink = undefined;
    this.starting?.cancel();
    this.starting = undefined;
    this.protocol.feedback?.leave(this.resilient.previous?.endpoint);
    this.resilient.close();
    this.connection.stalls.onClosed(this);
    this.connection.release(this.clientHandle);
  }

  open(subchannel: Subchannel, metadata: SentMetadata): ResponseStream<Res> {
    const request = { ...this.protocol.request(this.revision), progressMs: this.connection.tuning.progressMs };
    return subchannel.serverStream(this.protocol.method, request, metadata);
  }

  onOpened(stream: ResponseStream<Res>): void {
    this.hasAlternative = this.resilient.failures < this.connection.endpoints.size - 1;
    this.isOriginConfirmed = false;
    this.wasFresh = false;
    this.lastMessageAt = performance.now();
    this.protocol.feedback?.onOpened(this.resilient.endpoint, this.revision);
    if (this.paused) stream.pause();
  }

  onLost(): void {
    this.protocol.feedback?.onLost();
    this.parts = undefined;
  }

  expectation(): Expectation | undefined {
    // The first request to a service waits only so long, and the one member that is up may be the last one tried.
    const isSearching = this.protocol.allowsStale && !this.origin && this.hasAlternative;
    const timeoutMs = this.connection.tuning.watchQuietMs / (isSearching ? 2 : 1);
    return this.paused ? undefined : { since: this.lastMessageAt, timeoutMs };
  }

  /** A list should start from the freshest member, whereas a running watch waits for an election to end. */
  ageOf({ header, snapshot, progress }: Res): number | undefined {
    const ageMs = progress?.leaderContactAgeMs ?? 0;
    if (ageMs > this.connection.tuning.leaderContactLimitMs) return ageMs;
    return snapshot ? header?.staleMs : undefined;
  }

  onResponse(response: Res): void {
    this.lastMessageAt = performance.now();
    this.staleMs = response.header?.staleMs ?? 0;
    if (this.staleMs > 0 && this.wasFresh) this.sink?.onOutdated?.(this.staleMs);
    this.wasFresh = this.staleMs === 0;
    if (response.header && this.staleMs > 0 && this.isFromElsewhere(response.header)) {
      const error = new QuorateError('UNREACHABLE', 'the member has no quorum, and belongs to another cluster or era');
      this.resilient.fail({ error, retry: 'later' }, false);
      return;
    }
    this.protocol.onResponse?.(response);
    if ((response.header && this.isOtherEra(response.header)) || (response.progress && this.hasFresherStart)) {
      this.askForSnapshot();
      return;
    }
    if (response.header && this.staleMs === 0) this.connection.startup.onServed();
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
      const error = new QuorateError('REVISION_IN_FUTURE', `the member is at revision ${revision}`);
      this.resilient.fail({ error, retry: 'never' });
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
    this.resilient.reopen();
  }

  private onDrift(revision: number, text: string): void {
    this.driftCount++;
    const { address } = this.resilient.endpoint;
    const fields = { revision, member: address, drifts: this.driftCount };
    warn(this.connection.log, { code: 'QUORATE_RESYNC', level: 'error', message: text, fields, key: text });
  }

  private onProgress(revision: number, leaderContactAgeMs: number, checksum: number | undefined): void {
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
    this.resilient.onProgress();
    this.aheadSince = undefined;
    if (!isProgress(event) && this.protocol.isAwaited?.(event)) this.awaited = revision;
    const aged = this.staleMs > 0 ? { ...event, staleMs: this.staleMs } : event;
    this.starting?.cancel();
    this.starting = undefined;
    this.hasDelivered = true;
    this.isRejected = false;
    const { address } = this.resilient.endpoint;
    if (this.staleMs > 0) this.noteOutage(new QuorateError('NO_QUORUM', `${address} has no quorum`));
    else if (this.outage) {
      this.outage = undefined;
      this.connection.stalls.onRecovered(this);
    }
    this.sink?.onEvent(aged);
  }

  /**
   * Retries after a rejection if the sink wants to. Credentials, permissions, proxies and members all change while a
   * program runs, so the only final error is one in the name that the program itself has chosen.
   */
  onFailure({ error, retryAfterMs }: Failure, suggested: Retry): Retry {
    const { reason } = error;
    const { sink } = this;
    const isAhead = reason === 'REVISION_IN_FUTURE';
    // A running watch outlasts a full quota, which may still count the watch's own previous stream.
    const retry = isAhead ? 'elsewhere' : reason === 'QUOTA_EXCEEDED' && this.hasStarted ? 'later' : suggested;
    if (retry === 'now') return retry;
    if (retry === 'rejected') {
      if (reason === 'INVALID_NAME' || !sink?.retriesAfter?.(error)) this.end(error);
      else this.noteOutage(error, true);
    } else if (sink?.failsOver?.() === false) this.end(undefined);
    else if (isAhead && !this.catchUp()) this.end(error);
    else if (reason === 'DEADLINE_EXCEEDED') this.noteOutage(new QuorateError('UNREACHABLE', error.message));
    else this.noteOutage(error, false, retryAfterMs);
    return retry;
  }

  /**
   * Handles a member that has not reached the watch's revision. Usually it is lagging, and another one can serve the watch.
   * If all members keep reporting this, the cluster has lost data and the watch needs a new snapshot. Returns false if the
   * caller has passed a revision that does not exist.
   */
  private catchUp(): boolean {
    const now = performance.now();
    this.aheadSince ??= now;
    const { tuning, log } = this.connection;
    if (now - this.aheadSince <= tuning.aheadLimitMs || !this.resilient.hasTriedAll) return true;
    if (!this.hasStarted) return false;
    const message = 'no member has reached the revision of a watch; restarting it with a snapshot';
    warn(log, { code: 'QUORATE_RESYNC', message, fields: { revision: this.revision }, key: message });
    this.revision = undefined;
    return true;
  }

  /**
   * Reports a rejection at once, and other failures once they last, or are certain to. `starting` reports a watch that has
   * not started.
   */
  private noteOutage(error: QuorateError, isRejection = false, retryAfterMs = 0): void {
    const now = performance.now();
    this.outage = { error, since: this.outage?.since ?? now };
    const outageMs = now + retryAfterMs - this.outage.since;
    const isLasting = (this.hasStarted || this.hasDelivered) && outageMs > this.connection.tuning.watchQuietMs;
    this.isRejected ||= isRejection;
    if (!isRejection && (this.isRejected || !isLasting)) return;
    if (this.sink && !this.sink.reportsStalls) this.connection.stalls.add(this, error);
    this.sink?.onStall?.(error);
  }

  private end(error: QuorateError | undefined): void {
    const { sink } = this;
    this.close();
    sink?.onEnd(error);
  }
}

function isProgress<Item, Changes extends ChangesEvent>(event: WatchEvent<Item, Changes>): event is ProgressEvent {
  return event.kind === 'progress';
}
