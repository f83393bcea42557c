/**
 * Follows a watch stream from member to member: asks for what came after the last revision it has passed on, so that nothing is skipped or
 * repeated however often a stream breaks.
 */

import { QuorateError } from '../base/errors.js';
import { setLongTimeout, type Timer } from '../base/timers.js';
import type { Progress, ResponseHeader } from '../wire/proto/gen/quorate.js';
import type { Method } from '../wire/proto/schema.js';
import type { Backoff } from './backoff.js';
import type { Closable, Connection } from './connection.js';
import type { Endpoint } from './endpoint.js';
import { type Failure, failureOf, isDenied } from './errors.js';
import type { ProgressEvent, SnapshotEvent } from './events.js';
import { encodeRequest } from './request.js';
import { StreamLogin } from './stream-login.js';
import type { ResponseStream } from './transport.js';

export interface ChangesEvent {
  readonly kind: 'changes';
  readonly revision: number;
}

export type WatchEvent<Item, Changes extends ChangesEvent> = SnapshotEvent<Item> | Changes | ProgressEvent;

/** Takes what a source passes on. */
export interface WatchSink<Event> {
  onEvent(event: Event): void;
  /** True: ask again until it is allowed. Otherwise a denial is the end. */
  outlasts?(denial: QuorateError): boolean;
  /** Comes last, and not after close(). No error: the client was closed. */
  onEnd(error: QuorateError | undefined): void;
}

/** Where events come from; does nothing until started. */
export interface WatchSource<Event> {
  start(sink: WatchSink<Event>, afterRevision: number | undefined): void;
  /** Stops reading: the member then conflates what it cannot send. */
  pause(): void;
  resume(): void;
  close(): void;
  /** The consumer acts by everything up to this revision. */
  acknowledge(revision: number): void;
  /** How often what this source had told differed from what the store has; each time it began anew with a snapshot. */
  readonly drifts: number;
}

/** What the responses of the two watches have in common. */
export interface WatchResponse {
  readonly header: ResponseHeader | null;
  readonly snapshot?: { readonly resync: boolean; readonly more: boolean } | null;
  readonly changes?: object | null;
  readonly progress?: Progress | null;
  readonly checksum?: number;
}

/** Proves that what was told is what the store has. */
export interface ContentSum<Item, Changes extends ChangesEvent> {
  /** Undefined: it is not known what there is. */
  readonly value: number | undefined;
  onSnapshot(items: readonly Item[]): void;
  onChanges(changes: Changes): void;
  forget(): void;
}

/** Tells the member that serves a watch how far its consumer is. */
export interface Feedback {
  /** This member serves it from now on. @param after the revision that it resumes after */
  onOpened(endpoint: Endpoint, after: number | undefined): void;
  onLost(): void;
  /** @param urgent somebody may be waiting */
  onActed(revision: number, urgent: boolean): void;
  leave(): void;
}

/** What differs between the watches. */
export interface WatchProtocol<Req extends object, Res extends WatchResponse, Item, Changes extends ChangesEvent> {
  readonly method: Method<Req, object, object, Res>;
  request(afterRevision: number | undefined): Req;
  items(snapshot: NonNullable<Res['snapshot']>): Item[];
  changes(revision: number, changes: NonNullable<Res['changes']>): Changes;
  readonly sum?: ContentSum<Item, Changes>;
  readonly feedback?: Feedback | undefined;
  /** Sees each message, also those that are not passed on. */
  hear?(response: Res): void;
  /** Somebody may be waiting until the consumer acts by it. */
  isAwaited?(event: SnapshotEvent<Item> | Changes): boolean;
}

export class Follower<Req extends object, Res extends WatchResponse, Item, Changes extends ChangesEvent>
  implements WatchSource<WatchEvent<Item, Changes>>
{
  private sink: WatchSink<WatchEvent<Item, Changes>> | undefined;
  private endpoint: Endpoint;
  private stream: ResponseStream<Res> | undefined;
  /** Everything up to here was passed on; undefined: a snapshot is needed. */
  private revision: number | undefined;
  /** A snapshot was passed on before. */
  private begun = false;
  /** Items of a snapshot whose last part has not come yet. */
  private parts: Item[] | undefined;
  private partsRevision = 0;
  /** Of which the revision is. */
  private clusterId: number | undefined;
  private paused = false;
  private heardAt = 0;
  private openedAt = 0;
  /** Streams that broke since the last sign of health. */
  private failures = 0;
  /** Members left in a row because they had no contact to a leader. */
  private staleMoves = 0;
  /** Since when members say that the revision lies in the future. */
  private aheadSince: number | undefined;
  /** The last revision of those passed on for which somebody may wait; 0: all of them are acknowledged. */
  private awaited = 0;
  private driftCount = 0;
  private readonly backoff: Backoff;
  private readonly login: StreamLogin;
  private readonly ofClient: Closable = { close: () => this.end(undefined) };
  private reopening: Timer | undefined;
  private watchdog: NodeJS.Timeout | undefined;

  /** @throws TypeError when something in the selection has a type that it cannot have */
  constructor(
    private readonly connection: Connection,
    private readonly protocol: WatchProtocol<Req, Res, Item, Changes>,
  ) {
    // So that who made it hears of a wrong type, and not who listens to it.
    encodeRequest(protocol.method.request, protocol.request(undefined));
    this.endpoint = connection.ring.preferred;
    this.backoff = connection.ring.backoff();
    this.login = new StreamLogin(connection);
  }

  get drifts(): number {
    return this.driftCount;
  }

  start(sink: WatchSink<WatchEvent<Item, Changes>>, afterRevision: number | undefined): void {
    if (!this.connection.adopt(this.ofClient)) {
      sink.onEnd(new QuorateError('CANCELLED', 'the client is closed'));
      return;
    }
    this.sink = sink;
    this.revision = afterRevision;
    this.endpoint = this.connection.ring.preferred;
    // Unreferenced: the stream keeps the process alive.
    this.watchdog = setInterval(() => this.onWatchdog(), this.connection.ring.tuning.watchQuietMs / 4).unref();
    this.open();
  }

  pause(): void {
    this.paused = true;
    this.stream?.pause();
  }

  resume(): void {
    this.paused = false;
    this.heardAt = performance.now();
    this.stream?.resume();
  }

  acknowledge(revision: number): void {
    const urgent = this.awaited !== 0;
    if (revision >= this.awaited) this.awaited = 0;
    this.protocol.feedback?.onActed(revision, urgent);
  }

  /** What its requests say has changed: it resumes with a new one. */
  renew(): void {
    if (!this.stream) return;
    this.drop();
    this.open();
  }

  close(): void {
    this.sink = undefined;
    clearInterval(this.watchdog);
    this.reopening?.cancel();
    this.login.reset();
    this.protocol.feedback?.leave();
    this.drop();
    this.connection.release(this.ofClient);
  }

  private open(): void {
    const { protocol } = this;
    const metadata = this.login.metadata((failure) => this.afterLogin(failure));
    if (!metadata) return;
    const stream = this.endpoint.transport.serverStream(protocol.method, protocol.request(this.revision), metadata);
    this.stream = stream;
    this.openedAt = performance.now();
    this.heardAt = this.openedAt;
    // The listeners stay when the stream is dropped: a cancelled stream still emits an error.
    stream.on('data', (response: Res) => {
      if (this.stream === stream) this.onResponse(response);
    });
    stream.on('error', (error) => {
      if (this.stream === stream) this.onFailure(failureOf(error, this.endpoint.address));
    });
    stream.on('end', () => {
      if (this.stream === stream) this.moveOn('the stream ended', false);
    });
    this.protocol.feedback?.onOpened(this.endpoint, this.revision);
    if (this.paused) stream.pause();
  }

  private afterLogin(failure: Failure | undefined): void {
    if (!failure) this.open();
    else if (isDenied(failure)) this.waitOrEnd(failure.error);
    else if (failure.retry === 'never') this.end(failure.error);
    else this.reopening = setLongTimeout(() => this.open(), this.backoff.next(failure.retryAfterMs));
  }

  private drop(): void {
    const { stream } = this;
    this.protocol.feedback?.onLost();
    this.stream = undefined;
    this.parts = undefined;
    stream?.cancel();
  }

  private onResponse(response: Res): void {
    this.heardAt = performance.now();
    this.login.reset();
    this.connection.ring.hear(response);
    this.protocol.hear?.(response);
    if (this.isOtherCluster(response.header?.clusterId)) {
      this.askForSnapshot();
      return;
    }
    const revision = response.header?.revision ?? 0;
    const { changes, snapshot, progress, checksum } = response;
    if (changes) this.onChanges(revision, changes, checksum);
    else if (snapshot) this.onSnapshot(revision, snapshot, checksum);
    else if (progress) this.onProgress(revision, progress.leaderContactAgeMs, checksum);
  }

  /** One that was restored from a snapshot gives the revisions after that to other changes. */
  private isOtherCluster(clusterId: number | undefined): boolean {
    const known = this.clusterId ?? clusterId;
    this.clusterId = clusterId ?? known;
    return this.clusterId !== known;
  }

  private onSnapshot(revision: number, snapshot: NonNullable<Res['snapshot']>, checksum: number | undefined): void {
    const part = this.protocol.items(snapshot);
    // Parts of another revision: a compaction overtook the server, which has begun the snapshot anew.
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
    // Also when the caller asked for changes: it gets a state instead.
    const resync = snapshot.resync || this.begun || this.revision !== undefined;
    this.begun = true;
    this.protocol.sum?.onSnapshot(items);
    if (this.differs(checksum)) {
      // Another snapshot would say the same: it is all there is.
      this.onDrift(revision, 'a snapshot of a watch is not what its checksum says');
      this.protocol.sum?.forget();
    }
    this.passOn(revision, { kind: 'snapshot', revision, resync, items });
  }

  private onChanges(revision: number, changes: NonNullable<Res['changes']>, checksum: number | undefined): void {
    if (this.revision !== undefined && revision <= this.revision) return;
    this.begun = true;
    const event = this.protocol.changes(revision, changes);
    this.protocol.sum?.onChanges(event);
    if (this.differs(checksum)) this.beginAnew(revision);
    else this.passOn(revision, event);
  }

  private differs(checksum: number | undefined): boolean {
    const own = this.protocol.sum?.value;
    return own !== undefined && checksum !== undefined && own !== checksum;
  }

  private beginAnew(revision: number): void {
    this.onDrift(revision, 'a watch differs from the store: it begins anew');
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
    this.connection.ring.log.error({ revision, member: address, drifts: this.driftCount }, text);
  }

  private onProgress(revision: number, leaderContactAgeMs: number, checksum: number | undefined): void {
    const { ring } = this.connection;
    const limit = ring.tuning.leaderContactLimitMs;
    if (leaderContactAgeMs > limit && ring.size > 1) {
      // Once all were found cut off, look at each for a while instead of running in circles.
      if (this.staleMoves < ring.size - 1 || performance.now() - this.openedAt > limit) {
        this.staleMoves++;
        this.moveOn(`it has not heard from the leader for ${leaderContactAgeMs} ms`, false);
        return;
      }
    } else {
      this.staleMoves = 0;
    }
    if (this.revision === undefined || this.parts) return;
    if (revision >= this.revision && this.differs(checksum)) {
      this.beginAnew(revision);
      return;
    }
    // A member that lags may be behind what another one has told.
    const reached = Math.max(revision, this.revision);
    this.passOn(reached, { kind: 'progress', revision: reached, leaderContactAgeMs });
  }

  private passOn(revision: number, event: WatchEvent<Item, Changes>): void {
    this.revision = revision;
    this.failures = 0;
    this.backoff.reset();
    this.aheadSince = undefined;
    if (!isProgress(event) && this.protocol.isAwaited?.(event)) this.awaited = revision;
    this.sink?.onEvent(event);
  }

  private onDenial(error: QuorateError): void {
    this.drop();
    if (!this.login.renew(error)) this.waitOrEnd(error);
    else if (this.login.doubtsMember) this.moveOn(error.message, false);
    else this.open();
  }

  /** The secret's file may be replaced, or the grant come back. */
  private waitOrEnd(denial: QuorateError): void {
    if (!this.sink?.outlasts?.(denial)) {
      this.end(denial);
      return;
    }
    const { ring } = this.connection;
    this.login.reset();
    // This member may be cut off, and never hear of it.
    this.endpoint = ring.after(this.endpoint);
    this.reopening = setLongTimeout(() => this.open(), this.backoff.next(ring.tuning.deniedMs));
  }

  private onFailure(failure: Failure): void {
    const { error, retry } = failure;
    if (isDenied(failure)) this.onDenial(error);
    else if (error.reason === 'REVISION_IN_FUTURE') this.onAhead(error);
    else if (retry !== 'never' || error.reason === 'CANCELLED' || error.reason === 'DEADLINE_EXCEEDED')
      this.moveOn(error.message, retry === 'later');
    else this.end(error);
  }

  /**
   * The member has not reached the revision that this watch is at: most likely it lags, and another one does not. If all say so for long, either
   * the caller named a revision that does not exist, or the cluster has lost its data and only a new snapshot can help.
   */
  private onAhead(error: QuorateError): void {
    const now = performance.now();
    this.aheadSince ??= now;
    const { ring } = this.connection;
    if (now - this.aheadSince > ring.tuning.aheadLimitMs && this.failures >= ring.size) {
      if (!this.begun) {
        this.end(error);
        return;
      }
      ring.log.warn({ revision: this.revision }, 'no member knows the revision of a watch: it begins anew');
      this.revision = undefined;
    }
    this.moveOn(error.message, false);
  }

  private onWatchdog(): void {
    if (!this.stream || this.paused) return;
    if (performance.now() - this.heardAt > this.connection.ring.tuning.watchQuietMs)
      this.moveOn('it fell silent', false);
  }

  private moveOn(why: string, later: boolean): void {
    this.drop();
    const { ring } = this.connection;
    ring.log.debug({ from: this.endpoint.address, why }, 'a watch moves on');
    ring.leave(this.endpoint, why);
    this.endpoint = ring.after(this.endpoint);
    this.failures++;
    if (this.failures < ring.size && !later) this.open();
    // Referenced: somebody waits for events, though there is no stream just now.
    else this.reopening = setLongTimeout(() => this.open(), this.backoff.next());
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
