/** One logical RPC, including its retries on other members and a hedged request if a member is slow to respond. */

import { maxTimerMs, setLongTimeout, type Timer } from '../../base/async/timers.js';
import { isDenial, QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import type { ResponseHeader } from '../../wire/proto/gen/quorate.js';
import type { Method } from '../../wire/proto/schema.js';
import { addAbortListener, removeAbortListener } from '../abort-listeners.js';
import { anonymousMetadata } from '../auth/identity.js';
import { cancelled, type Failure, failureOf, identityChangedInDoubt, inDoubt, mayHaveBeenApplied } from '../errors.js';
import type { Backoff } from './backoff.js';
import type { Connection } from './connection.js';
import { type Endpoint, timedOut } from './endpoint.js';
import { opaque } from './opaque.js';
import { withOperation } from './operation.js';
import { lateMs, type Subchannel, smallBytes } from './subchannel.js';
import type { UnaryCall } from './transport.js';
import type { WaitingCall } from './waiting.js';

/** The fields that all responses share. */
export interface RpcResponse {
  readonly header?: ResponseHeader | null;
}

/** Describes how the client calls an RPC method. */
export interface Procedure<Req extends object, Res extends RpcResponse, Result> {
  readonly method: Method<Req, object, object, Res>;
  /** Converts the response into the caller's result. */
  convert(response: Res): Result;
  /** For slow methods, how many milliseconds to wait before sending a hedged request to another member. */
  readonly hedgeAfterMs?: number;
  /** True if the call is a write, which a dry run is not. By default, requests that have a request ID are writes. */
  readonly writes?: boolean;
  /** True for the Login RPC, which does not wait for a session and sends no credentials. */
  readonly isLogin?: boolean;
  /** True for a last report, which the client's close() waits for. */
  readonly isFinal?: boolean;
  /** Converts expected errors, such as "not found", into a result. Rethrows all others. */
  recover?(error: QuorateError): Result;
}

interface Attempt {
  readonly endpoint: Endpoint;
  readonly subchannel: Subchannel;
  /** When the attempt started, by performance.now(). */
  readonly startedAt: number;
  readonly shown: SentMetadata;
  call: UnaryCall | undefined;
}

export class ClientCall<Res extends RpcResponse, Result> implements WaitingCall {
  /** Sent in addition to the credentials. */
  headers: SentMetadata | undefined;
  /** The most informative error so far, reported if the call times out. */
  lastError: QuorateError | undefined;
  /** The deadline, by performance.now(). */
  private readonly deadline: number;
  /** The attempts in flight, oldest first. */
  private readonly attempts: Attempt[] = [];
  /** The endpoints that have failed the call since the last backoff. */
  private tried: Endpoint[] = [];
  /** The number of errors that may or may not be retryable. Such errors are retried once per endpoint. */
  private ambiguousFailures = 0;
  private hedgeAt = 0;
  private backoff: Backoff | undefined;
  private pause: Timer | undefined;
  private done = false;
  private writes = false;
  /** True if a failed attempt may nevertheless have been applied. */
  private hasLostAttempt = false;
  private wasAnonymous = true;
  private awaitsLogin = false;
  private denials = 0;

  /** @param only Sends the request only to this endpoint, without retries. */
  constructor(
    private readonly connection: Connection,
    private readonly procedure: Procedure<object, Res, Result>,
    private readonly request: Buffer,
    private readonly timeoutMs: number,
    private readonly signal: AbortSignal | undefined,
    private readonly only: Endpoint | undefined,
    private readonly resolve: (result: Result) => void,
    private readonly reject: (error: unknown) => void,
  ) {
    this.deadline = performance.now() + timeoutMs;
  }

  start(writes: boolean): void {
    const { length } = this.request;
    if (this.signal?.aborted) this.onAbort();
    else if (length > limits.clientMessageBytes) {
      const text = `the request has ${length} bytes; at most ${limits.clientMessageBytes} are allowed`;
      this.fail(new QuorateError('REQUEST_TOO_LARGE', text));
    } else {
      this.writes = writes;
      addAbortListener(this.signal, this.onAbort);
      this.connection.waiting.add(this);
      this.attempt(this.only ?? this.connection.selector.pick());
    }
  }

  /**
   * True if a large response is arriving, or if the method is meant to be slow and a member has had the request for a while
   * without rejecting it.
   */
  get isAtWork(): boolean {
    const [oldest] = this.attempts;
    if (!oldest || oldest.endpoint.isCongested) return oldest !== undefined;
    const isAccepted = performance.now() - oldest.startedAt > this.connection.tuning.hedgeAfterMs;
    return isAccepted && this.procedure.hedgeAfterMs !== undefined;
  }

  sweep(now: number): void {
    const newest = this.attempts.at(-1);
    if (now >= this.deadline) this.expire();
    else if (newest && !this.awaitsLogin && now >= Math.min(newest.startedAt + lateMs, this.hedgeAt)) {
      newest.subchannel.observe();
      if (!this.only) this.hedge(newest, now);
    }
  }

  abort(error: QuorateError): void {
    if (!this.procedure.isFinal) this.fail(error);
  }

  private readonly onAbort = (): void => this.fail(cancelled('the call was aborted', this.signal));

  /** Sends a copy of a late request, if that may be answered sooner. */
  private hedge(newest: Attempt, now: number): void {
    const { endpoint, subchannel } = newest;
    const { attempts, connection } = this;
    const { hedgeAfterMs } = connection.tuning;
    if (attempts.some((each) => each.call?.isArriving && now - each.subchannel.receivedAt < hedgeAfterMs)) return;
    const isQuick = this.procedure.hedgeAfterMs === undefined;
    const isSmall = isQuick && this.request.length <= smallBytes;
    // A large request first gets its time to upload.
    const isSent = isSmall || (isQuick && now >= this.hedgeAt - hedgeAfterMs);
    if (isSmall) endpoint.openSpareIfCongested();
    const better = isSent && !this.pause && this.betterThan(newest, isSmall);
    if (better) {
      this.attempt(better);
      return;
    }
    // A copy that has reached the same member at another address is not worth another wait.
    const twins = attempts.map((each) => each.endpoint).filter((each) => isSent && each.sharesMemberWith(endpoint));
    if (now < this.hedgeAt && (twins.length === 0 || !this.next([]))) return;
    // A probe that was sent when the response was almost due, and has been answered, shows that the member is stuck.
    const isQueued = now - subchannel.congestedAt < hedgeAfterMs && subchannel.clearedAt < this.hedgeAt - 2 * lateMs;
    if (!isQueued)
      for (const each of [...twins, endpoint]) each.onFailure(timedOut('timed out waiting for a response'));
    // The member is healthy, but a copy must be sent while there is time.
    else if (now < this.deadline - hedgeAfterMs) return;
    const next = this.next([]);
    if (next) this.attempt(next);
    else this.hedgeAt = now + hedgeAfterMs;
  }

  /** Returns an endpoint that has gained a working connection since this attempt, unless the call is already on that. */
  private betterThan({ endpoint, startedAt }: Attempt, isSmall: boolean): Endpoint | undefined {
    const { current, confirmedAt } = this.connection.selector;
    const isConfirmed = confirmedAt > startedAt && current.state === 'good';
    if (!isConfirmed && !(isSmall && endpoint.isCongested)) return undefined;
    const to = isConfirmed && endpoint.state !== 'good' ? current : endpoint;
    return this.attempts.some((each) => each.subchannel === to.quickest) ? undefined : to;
  }

  private attempt(endpoint: Endpoint): void {
    if (this.awaitsLogin) return;
    const { identity, selector, tuning } = this.connection;
    const { isLogin } = this.procedure;
    const login = isLogin ? undefined : identity.pending(this.only);
    if (login !== undefined) {
      this.awaitsLogin = true;
      const wasCurrent = !this.only && endpoint === selector.current;
      // The login may have found the member to be down.
      void login.then((failure) => this.afterLogin(wasCurrent ? selector.current : endpoint, failure));
      return;
    }
    const credentials = isLogin ? anonymousMetadata : identity.metadata;
    if (this.isInDoubt && this.wasAnonymous !== (credentials === anonymousMetadata)) {
      this.fail(identityChangedInDoubt());
      return;
    }
    this.wasAnonymous = credentials === anonymousMetadata;
    const now = performance.now();
    const subchannel = this.only ? endpoint.main : endpoint.quickest;
    const attempt: Attempt = { endpoint, subchannel, startedAt: now, shown: credentials, call: undefined };
    this.attempts.push(attempt);
    // Delay hedging for a large request. It may still be uploading over a slow link, where a copy would only compete
    // with it.
    const uploadMs = Math.min(this.timeoutMs / 3, (1_000 * this.request.length) / limits.minLinkBytesPerSecond);
    this.hedgeAt = now + uploadMs + (this.procedure.hedgeAfterMs ?? tuning.hedgeAfterMs);
    // grpc-js cannot time a distant deadline, and throws an uncatchable error for a very distant one.
    const deadline =
      this.timeoutMs > maxTimerMs ? Number.POSITIVE_INFINITY : Date.now() + Math.max(1, this.deadline - now);
    attempt.call = subchannel.unary(
      this.procedure.method,
      this.request,
      this.headers ? opaque({ ...this.headers, ...credentials }) : credentials,
      deadline,
      (error, response) => {
        if (this.done) return;
        if (error) this.onFailure(attempt, failureOf(error, endpoint.address));
        else if (response) this.onResponse(attempt, response);
      },
      this.only !== undefined,
    );
  }

  private get isInDoubt(): boolean {
    return this.writes && (this.hasLostAttempt || this.attempts.length > 0);
  }

  private afterLogin(endpoint: Endpoint, failure: Failure | undefined): void {
    this.awaitsLogin = false;
    if (this.done) return;
    if (!failure) this.attempt(endpoint);
    else if (failure.retry === 'never' || this.only) this.fail(failure.error);
    else {
      this.remember(failure.error);
      this.backOff(failure.retryAfterMs);
    }
  }

  private onDenial({ endpoint, shown }: Attempt, error: QuorateError): void {
    const { endpoints, identity } = this.connection;
    if (++this.denials > endpoints.size || !identity.renew(error, shown)) this.fail(error);
    else if (this.denials === 1 || this.only) this.attempt(endpoint);
    else {
      // The member rejected a fresh session, so try another. It may be partitioned and not know the current password.
      this.tried.push(endpoint);
      this.attempt(this.next(this.tried) ?? endpoint);
    }
  }

  private onResponse(attempt: Attempt, response: Res): void {
    this.remove(attempt);
    this.end();
    attempt.endpoint.onResponse(response.header, attempt.startedAt);
    try {
      this.resolve(this.procedure.convert(response));
    } catch (error) {
      this.reject(error);
    }
  }

  /** Handles an error that must not be retried. */
  private onFinalError(error: QuorateError): void {
    const { recover } = this.procedure;
    const reported = this.toReport(error);
    this.end();
    try {
      if (recover) this.resolve(recover(reported));
      else this.reject(reported);
    } catch (unrecovered) {
      this.reject(unrecovered);
    }
  }

  private onFailure(attempt: Attempt, failure: Failure): void {
    const { error, retry, retryAfterMs } = failure;
    this.hasLostAttempt ||= mayHaveBeenApplied(failure);
    if (error.reason === 'DEADLINE_EXCEEDED') {
      this.timeOut(attempt);
      return;
    }
    const { endpoint, subchannel } = attempt;
    const { size } = this.connection.endpoints;
    this.remove(attempt);
    // A second connection may fail by itself, and a pinned call must not move the client.
    if (subchannel === endpoint.main && !this.only) endpoint.onFailure(error);
    if (isDenial(error.reason)) this.onDenial(attempt, error);
    else if (retry === 'never' || this.only || (retry === 'once' && ++this.ambiguousFailures >= size))
      this.onFinalError(error);
    else {
      this.remember(error);
      if (subchannel === endpoint.main) this.tried.push(endpoint);
      const next = retry === 'later' ? undefined : this.next(this.tried);
      if (next) this.attempt(next);
      else this.backOff(retryAfterMs);
    }
  }

  private remember(error: QuorateError): void {
    if (!this.lastError || !isMostInformative(this.lastError)) this.lastError = error;
  }

  /** Delays the next attempt, after all members have been tried or a member has asked the client to retry later. */
  private backOff(retryAfterMs: number | undefined): void {
    if (this.pause) return;
    this.backoff ??= this.connection.backoff();
    const delay = this.backoff.next(retryAfterMs);
    if (performance.now() + delay >= this.deadline) {
      if (this.attempts.length === 0) this.timeOut();
      return;
    }
    this.pause = setLongTimeout(() => {
      [this.pause, this.tried] = [undefined, []];
      const next = this.next([]);
      if (next) this.attempt(next);
    }, delay);
  }

  /** Returns the best endpoint that has no attempt of this call in flight. */
  private next(except: readonly Endpoint[]): Endpoint | undefined {
    const isBusy = (endpoint: Endpoint) => this.attempts.some((each) => each.endpoint === endpoint);
    return this.connection.selector.next((endpoint) => except.includes(endpoint) || isBusy(endpoint));
  }

  private remove(attempt: Attempt): void {
    this.attempts.splice(this.attempts.indexOf(attempt), 1);
  }

  /** Enforces the deadline wherever no transport does. */
  private expire(): void {
    const held = this.attempts.find(({ call }) => call?.isHeld);
    held?.call?.cancel();
    if (held || this.awaitsLogin || this.timeoutMs > maxTimerMs) this.timeOut(held);
  }

  /**
   * Fails the call at its deadline. Reports an earlier attempt's error, if any, because it says more than a timeout. If
   * an attempt has been pending for a quarter of the timeout, only NO_QUORUM and OUTCOME_UNKNOWN are preferred.
   * @param ended the attempt that has reported the deadline
   */
  private timeOut(ended?: Attempt): void {
    const { lastError } = this;
    const oldest = this.attempts[0];
    const isUnresponsive = oldest !== undefined && performance.now() - oldest.startedAt > this.timeoutMs / 4;
    if (ended) this.remove(ended);
    if (!lastError || (isUnresponsive && !isMostInformative(lastError)))
      this.fail(timedOut(`no response within ${Math.round(this.timeoutMs)} ms`));
    // The other attempts have the same deadline, and will then report whether they were sent.
    else if (!ended || this.hasLostAttempt || this.attempts.length === 0) this.fail(lastError);
  }

  private fail(error: QuorateError): void {
    if (this.done) return;
    const reported = this.toReport(error);
    this.end();
    this.reject(reported);
  }

  private toReport(error: QuorateError): QuorateError {
    const isLocal = error.reason === 'UNREACHABLE' || error.reason === 'DEADLINE_EXCEEDED';
    const named = isLocal ? withOperation(error, this.procedure.method, this.request) : error;
    return this.isInDoubt ? inDoubt(named) : named;
  }

  private end(): void {
    this.done = true;
    this.connection.waiting.delete(this);
    removeAbortListener(this.signal, this.onAbort);
    this.pause?.cancel();
    for (const attempt of this.attempts) attempt.call?.cancel();
    this.attempts.length = 0;
  }
}

/** Returns true for the retryable errors that are most important to report to the caller. */
function isMostInformative(error: QuorateError): boolean {
  return error.reason === 'NO_QUORUM' || error.reason === 'OUTCOME_UNKNOWN';
}
