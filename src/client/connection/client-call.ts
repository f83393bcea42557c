/** One logical RPC, including its retries on other members and a hedged request if a member is slow to respond. */

import { maxTimerMs, setLongTimeout, type Timer } from '../../base/async/timers.js';
import { isDenial, QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import type { Method } from '../../wire/proto/schema.js';
import { addAbortListener, removeAbortListener } from '../abort-listeners.js';
import { anonymousMetadata, type Identity } from '../auth/identity.js';
import { cancelled, type Failure, failureOf, identityChangedInDoubt, inDoubt, mayHaveBeenApplied } from '../errors.js';
import type { Backoff } from './backoff.js';
import type { Endpoint } from './endpoint.js';
import { opaque } from './opaque.js';
import { withOperation } from './operation.js';
import type { Ring, RpcResponse } from './ring.js';
import type { UnaryCall } from './transport.js';
import type { WaitingCall, WaitingCalls } from './waiting.js';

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
  /** Converts expected errors, such as "not found", into a result. Rethrows all others. */
  recover?(error: QuorateError): Result;
}

interface Attempt {
  readonly endpoint: Endpoint;
  /** When the attempt started, by performance.now(). */
  readonly startedAt: number;
  readonly shown: SentMetadata;
  call: UnaryCall | undefined;
}

export class ClientCall<Res extends RpcResponse, Result> implements WaitingCall {
  /** Sent in addition to the credentials. */
  headers: SentMetadata | undefined;
  /** The encoded request, reused for every attempt. */
  private request: Buffer | undefined;
  private timeoutMs = 0;
  /** The deadline, by performance.now(). */
  private deadline = 0;
  private signal: AbortSignal | undefined;
  private only: Endpoint | undefined;
  /** The attempts in flight, oldest first. */
  private readonly attempts: Attempt[] = [];
  /** The number of attempts since the last backoff. */
  private triedInRound = 0;
  /** The number of errors that may or may not be retryable. Such errors are retried once per endpoint. */
  private ambiguousFailures = 0;
  private hedgeAt = 0;
  private backoff: Backoff | undefined;
  private pause: Timer | undefined;
  /** The most informative error so far, reported if the call times out. */
  private bestError: QuorateError | undefined;
  private done = false;
  private writes = false;
  /** True if a failed attempt may nevertheless have been applied. */
  private hasLostAttempt = false;
  private wasAnonymous = true;
  private awaitsLogin = false;
  private denials = 0;

  constructor(
    private readonly ring: Ring,
    private readonly waiting: WaitingCalls,
    private readonly identity: Identity,
    private readonly procedure: Procedure<object, Res, Result>,
    private readonly resolve: (result: Result) => void,
    private readonly reject: (error: unknown) => void,
  ) {}

  /** @param only Sends the request only to this endpoint, without retries. */
  start(
    request: Buffer,
    timeoutMs: number,
    signal: AbortSignal | undefined,
    only: Endpoint | undefined,
    writes = false,
  ): void {
    this.signal = signal;
    if (signal?.aborted) {
      this.onAbort();
      return;
    }
    if (request.length > limits.clientMessageBytes) {
      const text = `the request has ${request.length} bytes; at most ${limits.clientMessageBytes} are allowed`;
      this.fail(new QuorateError('REQUEST_TOO_LARGE', text));
      return;
    }
    this.request = request;
    this.timeoutMs = timeoutMs;
    this.deadline = performance.now() + timeoutMs;
    this.only = only;
    this.writes = writes;
    addAbortListener(signal, this.onAbort);
    this.waiting.add(this);
    this.attempt(only ?? this.ring.preferred);
  }

  /**
   * True if a large response is arriving, or if the method is meant to be slow and a member has had the request for a while
   * without rejecting it.
   */
  get isAtWork(): boolean {
    const [oldest] = this.attempts;
    if (oldest?.endpoint.isReceiving(this.ring.tuning.hedgeAfterMs)) return true;
    const isAccepted = oldest !== undefined && performance.now() - oldest.startedAt > this.ring.tuning.hedgeAfterMs;
    return isAccepted && this.procedure.hedgeAfterMs !== undefined;
  }

  get lastError(): QuorateError | undefined {
    return this.bestError;
  }

  sweep(now: number): void {
    if (now >= this.deadline && (this.awaitsLogin || this.timeoutMs > maxTimerMs)) {
      this.timeOut();
      return;
    }
    if (this.awaitsLogin) return;
    const newest = this.attempts[this.attempts.length - 1];
    if (!newest || this.only) return;
    const { preferred } = this.ring;
    // The client has failed back, so the address of this attempt may be unreachable.
    const isAbandoned = !newest.endpoint.hasResponded && this.ring.failedBackAt > newest.startedAt;
    if (isAbandoned && !this.pause && !this.busy(preferred)) {
      this.attempt(preferred);
      return;
    }
    const { hedgeAfterMs } = this.ring.tuning;
    const isReceiving = newest.call?.isArriving
      ? newest.endpoint.isReceiving(hedgeAfterMs)
      : newest.endpoint.mayHaveQueued(this.hedgeAt - hedgeAfterMs, hedgeAfterMs);
    if (now < this.hedgeAt || now >= this.deadline) return;
    if (!isReceiving) this.ring.leave(newest.endpoint, 'timed out waiting for a response');
    // The response may be queued behind another. The member is healthy, but a copy must be sent while there is time.
    else if (newest.call?.isArriving || now < this.deadline - hedgeAfterMs) return;
    const next = this.idleAfter(newest.endpoint);
    if (next) this.attempt(next);
  }

  abort(error: QuorateError): void {
    this.fail(error);
  }

  private readonly onAbort = (): void => this.fail(cancelled('the call was aborted', this.signal));

  private attempt(endpoint: Endpoint): void {
    if (!this.request || this.awaitsLogin) return;
    const { isLogin } = this.procedure;
    const login = isLogin ? undefined : this.identity.pending(this.only);
    if (login !== undefined) {
      this.awaitsLogin = true;
      const wasPreferred = !this.only && endpoint === this.ring.preferred;
      // The login may have found the member to be down and changed the preferred endpoint.
      void login.then((failure) => this.afterLogin(wasPreferred ? this.ring.preferred : endpoint, failure));
      return;
    }
    const credentials = isLogin ? anonymousMetadata : this.identity.metadata;
    if (this.isInDoubt && this.wasAnonymous !== (credentials === anonymousMetadata)) {
      this.fail(identityChangedInDoubt());
      return;
    }
    this.wasAnonymous = credentials === anonymousMetadata;
    const now = performance.now();
    const attempt: Attempt = { endpoint, startedAt: now, shown: credentials, call: undefined };
    this.attempts.push(attempt);
    this.triedInRound++;
    // Delay hedging for a large request. It may still be uploading over a slow link, where a copy would only compete
    // with it.
    const uploadMs = Math.min(this.timeoutMs / 3, (1_000 * this.request.length) / limits.minLinkBytesPerSecond);
    this.hedgeAt = now + uploadMs + (this.procedure.hedgeAfterMs ?? this.ring.tuning.hedgeAfterMs);
    // grpc-js cannot time a distant deadline, and throws an uncatchable error for a very distant one.
    // sweep() enforces such deadlines instead.
    const deadline =
      this.timeoutMs > maxTimerMs ? Number.POSITIVE_INFINITY : Date.now() + Math.max(1, this.deadline - now);
    attempt.call = endpoint.transport.unary(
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
      if (!this.bestError || !isMostInformative(this.bestError)) this.bestError = failure.error;
      this.backOff(failure.retryAfterMs);
    }
  }

  private onDenial({ endpoint, shown }: Attempt, error: QuorateError): void {
    if (++this.denials > this.ring.size || !this.identity.renew(error, shown)) this.fail(error);
    else if (this.denials === 1 || this.only) this.attempt(endpoint);
    else {
      // The member rejected a fresh session, so try another. It may be partitioned and not know the current password.
      this.ring.leave(endpoint, 'the member rejected a new session');
      this.attempt(this.idleAfter(endpoint) ?? endpoint);
    }
  }

  private onResponse(attempt: Attempt, response: Res): void {
    this.remove(attempt);
    this.end();
    attempt.endpoint.noteResponse(attempt.startedAt);
    this.ring.hear(response, attempt.endpoint);
    try {
      this.resolve(this.procedure.convert(response));
    } catch (error) {
      this.reject(error);
    }
  }

  /** Handles an error that must not be retried. */
  private onFinalError(error: QuorateError): void {
    if (!this.procedure.recover) {
      this.fail(error);
      return;
    }
    const reported = this.toReport(error);
    this.end();
    try {
      this.resolve(this.procedure.recover(reported));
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
    const { endpoint } = attempt;
    this.remove(attempt);
    if (isDenial(error.reason)) {
      this.onDenial(attempt, error);
    } else if (retry === 'never' || this.only || (retry === 'once' && ++this.ambiguousFailures >= this.ring.size)) {
      this.onFinalError(error);
    } else {
      if (!this.bestError || !isMostInformative(this.bestError)) this.bestError = error;
      if (retry === 'elsewhere') this.ring.leave(endpoint, error.message);
      const next = retry === 'later' || this.triedInRound >= this.ring.size ? undefined : this.idleAfter(endpoint);
      if (next) this.attempt(next);
      else this.backOff(retryAfterMs);
    }
  }

  /** Delays the next attempt, after all members have been tried or a member has asked the client to retry later. */
  private backOff(retryAfterMs: number | undefined): void {
    if (this.pause) return;
    this.backoff ??= this.ring.backoff();
    const delay = this.backoff.next(retryAfterMs);
    if (performance.now() + delay >= this.deadline) {
      if (this.attempts.length === 0) this.timeOut();
      return;
    }
    this.pause = setLongTimeout(() => {
      this.pause = undefined;
      this.triedInRound = 0;
      const { preferred } = this.ring;
      const next = this.busy(preferred) ? this.idleAfter(preferred) : preferred;
      if (next) this.attempt(next);
    }, delay);
  }

  /** Returns the next endpoint in the ring that has no attempt of this call in flight. */
  private idleAfter(endpoint: Endpoint): Endpoint | undefined {
    let next = endpoint;
    for (let tried = 0; tried < this.ring.size; tried++) {
      next = this.ring.after(next);
      if (next !== endpoint && !this.busy(next)) return next;
    }
    return undefined;
  }

  private busy(endpoint: Endpoint): boolean {
    return this.attempts.some((attempt) => attempt.endpoint === endpoint);
  }

  private remove(attempt: Attempt): void {
    this.attempts.splice(this.attempts.indexOf(attempt), 1);
  }

  /**
   * Fails the call at its deadline. Reports an earlier attempt's error, if any, because it says more than a timeout. If
   * an attempt has been pending for a quarter of the timeout, only NO_QUORUM and OUTCOME_UNKNOWN are preferred.
   * @param ended the attempt that has reported the deadline
   */
  private timeOut(ended?: Attempt): void {
    const { bestError } = this;
    const oldest = this.attempts[0];
    const isUnresponsive = oldest !== undefined && performance.now() - oldest.startedAt > this.timeoutMs / 4;
    if (ended) this.remove(ended);
    if (!bestError || (isUnresponsive && !isMostInformative(bestError)))
      this.fail(new QuorateError('DEADLINE_EXCEEDED', `no response within ${Math.round(this.timeoutMs)} ms`));
    // The other attempts have the same deadline, and will then report whether they were sent.
    else if (!ended || this.hasLostAttempt || this.attempts.length === 0) this.fail(bestError);
  }

  private fail(error: QuorateError): void {
    if (this.done) return;
    const reported = this.toReport(error);
    this.end();
    this.reject(reported);
  }

  private toReport(error: QuorateError): QuorateError {
    const { request } = this;
    const isLocal = error.reason === 'UNREACHABLE' || error.reason === 'DEADLINE_EXCEEDED';
    const named = isLocal && request ? withOperation(error, this.procedure.method, request) : error;
    return this.isInDoubt ? inDoubt(named) : named;
  }

  private end(): void {
    this.done = true;
    this.waiting.delete(this);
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
