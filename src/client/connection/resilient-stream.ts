/**
 * Keeps a stream open on some member. It logs in, detects silence, backs off, and follows the selector. Its owner supplies
 * the position from which each new stream continues.
 */
import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import { type Failure, failureOf, isDenied } from '../errors.js';
import type { Backoff } from './backoff.js';
import type { RpcResponse } from './client-call.js';
import type { Connection } from './connection.js';
import { type Endpoint, timedOut } from './endpoint.js';
import type { Follower } from './selector.js';
import { lateMs, type Subchannel } from './subchannel.js';
import type { Cancellable, ResponseStream } from './transport.js';

/**
 * - `now`: at once, on the same member.
 * - `elsewhere`: on another member, with a backoff once all have been tried.
 * - `later`: after a backoff, on another member.
 * - `rejected`: the same after a pause, because only a change of credentials, permissions or members can help.
 */
export type Retry = 'now' | 'elsewhere' | 'later' | 'rejected';

/** A response that a stream waits for. The times are by performance.now(). */
export interface Expectation {
  readonly since: number;
  readonly timeoutMs: number;
  /** Until then, the stream keeps waiting on a congested connection. */
  readonly lastChanceAt?: number;
}

export interface StreamOwner<Res, Stream> {
  /** For the log. */
  readonly what: string;
  /** True if the stream takes the second connection while the main one is congested. */
  readonly isUrgent?: boolean;
  /** How long the old stream stays open after a move to another member. By default it is closed first. */
  readonly overlapMs?: number | undefined;
  /** Returns undefined if the owner has closed the stream instead. */
  open(subchannel: Subchannel, metadata: SentMetadata): Stream | undefined;
  onOpened(stream: Stream): void;
  onResponse(response: Res): void;
  /** Returns the age of the member's data, if that is reason enough to look for another member. */
  ageOf?(response: Res): number | undefined;
  onLost(isMove: boolean): void;
  /** Returns true if the member was expected to end the stream, which is then reopened. */
  onEnd?(): boolean;
  /** Returns how to go on. The owner may also close the stream. */
  onFailure(failure: Failure, suggested: Retry): Retry;
  expectation(): Expectation | undefined;
  /** True if a lost stream should stay closed until the next open(). */
  isIdle?(): boolean;
}

/** How long a running stream waits for a late replacement of an expired JWT, and how often it looks. */
const rotationWaitMs = 10_000;
const rotationPollMs = 250;
/** It takes this long to find out whether a connection is congested. */
const observeMs = 1_250;

export class ResilientStream<Res extends RpcResponse, Stream extends ResponseStream<Res>> implements Follower {
  endpoint: Endpoint;
  stream: Stream | undefined;
  /** The stream on the member that this one has just left. Its messages are ignored. */
  previous: { readonly endpoint: Endpoint; readonly stream: Cancellable; readonly timer: Timer } | undefined;
  /** The failures since the last progress. */
  failures = 0;
  private subchannel: Subchannel | undefined;
  private metadata: SentMetadata = {};
  /** The endpoints that have failed this stream in this round. While there is none, it opens at the current one. */
  private readonly tried = new Set<Endpoint>();
  private denials = 0;
  private hasRun = false;
  private readonly backoff: Backoff;
  /** Identifies the wait for a login or a backoff, so that a superseded one is ignored. */
  private wait: object | undefined;
  /** Ends the backoff, or checks an open stream for silence. */
  private timer: Timer | undefined;
  private timerAt = Number.POSITIVE_INFINITY;
  private observedAt = 0;

  constructor(
    private readonly connection: Connection,
    private readonly owner: StreamOwner<Res, Stream>,
  ) {
    this.endpoint = connection.selector.current;
    this.backoff = connection.backoff();
  }

  /** True once every endpoint has had its turn since the last progress. */
  get hasTriedAll(): boolean {
    return this.failures >= this.connection.endpoints.size;
  }

  /** Opens the stream, unless it is open or about to be. An urgent one moves if another connection is quicker. */
  open(at?: Endpoint): void {
    const { selector, identity } = this.connection;
    if (this.wait || (this.stream && this.subchannel === this.subchannelAt(this.endpoint))) return;
    selector.followers.add(this);
    const login = identity.pending();
    if (this.stream) this.reopen();
    else if (login) this.awaitLogin(login, at);
    else this.connect(at ?? selector.next((each) => this.tried.has(each)) ?? selector.current, identity.metadata);
  }

  /** Replaces the stream with a new one on the same member. */
  reopen(): void {
    // A callback may have closed the owner while it handled a response.
    if (!this.connection.selector.followers.has(this)) return;
    const at = this.stream && this.endpoint;
    this.drop(false);
    this.open(at);
  }

  uses(endpoint: Endpoint): boolean {
    return this.stream !== undefined && this.endpoint === endpoint;
  }

  follow(): void {
    const { stream, endpoint, owner } = this;
    const { current } = this.connection.selector;
    if (current.state === 'good') this.tried.clear();
    if (!stream || this.subchannel === this.subchannelAt(current)) return;
    if (owner.overlapMs !== undefined && endpoint !== current && endpoint.state !== 'down') {
      this.dropPrevious();
      this.previous = { endpoint, stream, timer: setLongTimeout(() => this.dropPrevious(), owner.overlapMs) };
      this.stream = undefined;
    }
    this.drop(true);
    this.open();
  }

  /** Call this when a response was of use. */
  onProgress(): void {
    if (this.failures === 0) return;
    this.failures = 0;
    this.tried.clear();
    this.backoff.reset();
  }

  /** Call this when the owner's expectation may have become earlier. */
  expect(): void {
    const expectation = this.stream && this.owner.expectation();
    if (!expectation) return;
    const [now, observeAt] = [performance.now(), this.observeAt(expectation)];
    const at = observeAt > now ? observeAt : now + this.connection.tuning.sweepMs;
    if (at < this.timerAt) this.setTimer(at - now, () => this.check()).unref();
  }

  /** Ends the stream as if its member had. The owner decides how to go on. */
  fail(failure: Failure, isMembersFault = true): void {
    const { connection, endpoint, owner, stream } = this;
    const { error } = failure;
    this.drop(false);
    this.failures++;
    this.wait = failure;
    if (isMembersFault) endpoint.onFailure(error);
    const suggested = isDenied(failure) && isMembersFault ? this.renew(error) : this.retryAfter(failure);
    if (!suggested) this.awaitRotation(failure, performance.now() + rotationWaitMs);
    const retry = suggested && owner.onFailure(failure, suggested);
    if (!retry || this.wait !== failure) return;
    connection.log.debug({ from: endpoint.address, why: error.message }, `reconnecting ${owner.what}`);
    if (retry === 'rejected') this.denials = 0;
    if (!connection.selector.next((each) => each === endpoint || this.tried.has(each))) this.tried.clear();
    // Without a stream, it was the login that failed.
    if (retry !== 'now' && stream) this.tried.add(endpoint);
    const resume = (): void => {
      this.wait = undefined;
      if (!owner.isIdle?.()) this.open(retry === 'now' ? endpoint : undefined);
    };
    const minDelayMs = retry === 'rejected' ? connection.tuning.deniedMs : failure.retryAfterMs;
    if (retry === 'now' || (retry === 'elsewhere' && !this.hasTriedAll)) resume();
    // This timer keeps the process alive, because a caller is waiting and no stream is open.
    else this.setTimer(this.backoff.next(minDelayMs), resume);
  }

  close(): void {
    this.connection.selector.followers.delete(this);
    this.dropPrevious();
    this.drop(false);
    this.onProgress();
  }

  private connect(endpoint: Endpoint, metadata: SentMetadata): void {
    [this.endpoint, this.subchannel, this.metadata] = [endpoint, this.subchannelAt(endpoint), metadata];
    const stream = this.owner.open(this.subchannel, metadata);
    if (!stream) return;
    this.stream = stream;
    const openedAt = performance.now();
    // Keep the listeners after the stream is dropped, because a canceled stream still emits an error.
    stream.on('data', (response) => {
      if (this.stream !== stream) return;
      [this.denials, this.hasRun] = [0, true];
      const isDiverted = endpoint !== this.connection.selector.current;
      endpoint.onResponse(response.header, openedAt, this.owner.ageOf?.(response));
      this.owner.onResponse(response);
      if (isDiverted && this.stream === stream && endpoint.state !== 'good') this.leaveBadMember(openedAt);
    });
    stream.on('error', (error) => this.stream === stream && this.fail(failureOf(error, endpoint.address)));
    stream.on('end', () => {
      if (this.stream !== stream) return;
      if (this.owner.onEnd?.()) this.reopen();
      else this.fail({ error: new QuorateError('UNREACHABLE', 'the stream ended'), retry: 'elsewhere' });
    });
    this.owner.onOpened(stream);
    this.expect();
  }

  /**
   * The selector moves no stream while the current endpoint is good, so one that it has refused must leave by itself. It
   * first stays for a while, because it may be refused again and come straight back.
   */
  private leaveBadMember(openedAt: number): void {
    const { selector, tuning } = this.connection;
    if (selector.current.state !== 'good') return;
    if (performance.now() - openedAt < tuning.deniedMs) return;
    this.fail(
      { error: new QuorateError('NO_QUORUM', `${this.endpoint.address} has no quorum`), retry: 'elsewhere' },
      false,
    );
  }

  private subchannelAt(endpoint: Endpoint): Subchannel {
    return this.owner.isUrgent ? endpoint.quickest : endpoint.main;
  }

  private awaitLogin(login: Promise<Failure | undefined>, at: Endpoint | undefined): void {
    this.wait = login;
    void login.then((failure) => {
      if (this.wait !== login) return;
      this.wait = undefined;
      if (failure) this.fail({ ...failure, retry: failure.retry === 'never' ? 'never' : 'later' }, false);
      else this.open(at?.state === 'good' ? at : undefined);
    });
  }

  private retryAfter({ error: { reason }, retry }: Failure): Retry {
    // Each rejected connection costs a member a TLS handshake.
    if (reason === 'CONNECTION_REJECTED' && this.hasTriedAll) return 'rejected';
    if (retry === 'never' && reason !== 'CANCELLED' && reason !== 'DEADLINE_EXCEEDED') return 'rejected';
    return retry === 'later' ? 'later' : 'elsewhere';
  }

  /** Renews the credentials after an access error. Returns undefined if their file is about to change. */
  private renew(denial: QuorateError): Retry | undefined {
    const { endpoints, identity } = this.connection;
    // Allow one retry per member plus one, because an idle stream may outlive two login sessions.
    if (this.denials++ > endpoints.size) return 'rejected';
    // A member that rejects a new session too may be partitioned, and not know it.
    if (identity.renew(denial, this.metadata)) return this.denials > 1 ? 'elsewhere' : 'now';
    return this.hasRun && denial.reason === 'INVALID_TOKEN' && identity.awaitsRotation ? undefined : 'rejected';
  }

  /** In the end, the stream is opened with the old JWT, and fails as usual. */
  private awaitRotation(failure: Failure, until: number): void {
    this.hasRun = false;
    this.setTimer(rotationPollMs, () => {
      const isRenewed = this.connection.identity.renew(failure.error, this.metadata);
      if (isRenewed || performance.now() >= until) this.reopen();
      else this.awaitRotation(failure, until);
    });
  }

  /** Returns when to start looking for congestion on the connection. */
  private observeAt({ since, timeoutMs }: Expectation): number {
    if (this.owner.isUrgent) return since + Math.min(lateMs, timeoutMs / 2);
    return since + Math.max(timeoutMs - observeMs, timeoutMs / 2);
  }

  private check(): void {
    const { subchannel, endpoint, owner } = this;
    const expectation = owner.expectation();
    const now = performance.now();
    if (!subchannel || !expectation || now < this.observeAt(expectation)) {
      this.expect();
      return;
    }
    const { since, timeoutMs, lastChanceAt = Number.POSITIVE_INFINITY } = expectation;
    // If this process was blocked, responses may be waiting to be read, so a late check does not count.
    const isOverdue = Math.min(now, this.observedAt + 2 * this.connection.tuning.sweepMs) >= since + timeoutMs;
    this.observedAt = now;
    subchannel.observe();
    if (owner.isUrgent) endpoint.openSpareIfCongested();
    const isQueued = now - subchannel.congestedAt < timeoutMs;
    if (subchannel !== this.subchannelAt(endpoint)) this.reopen();
    else if (!isOverdue || (isQueued && now < lastChanceAt)) this.expect();
    else this.fail({ error: timedOut(`no response to ${owner.what}`), retry: 'elsewhere' }, !isQueued);
  }

  private setTimer(ms: number, callback: () => void): Timer {
    this.timer?.cancel();
    this.timerAt = performance.now() + ms;
    this.timer = setLongTimeout(() => {
      this.timerAt = Number.POSITIVE_INFINITY;
      callback();
    }, ms);
    return this.timer;
  }

  private drop(isMove: boolean): void {
    const { stream } = this;
    this.timer?.cancel();
    this.timerAt = Number.POSITIVE_INFINITY;
    this.stream = this.subchannel = this.wait = undefined;
    this.owner.onLost(isMove);
    stream?.cancel();
  }

  private dropPrevious(): void {
    this.previous?.timer.cancel();
    this.previous?.stream.cancel();
    this.previous = undefined;
  }
}
