/** One logical call: its attempts on one member after the other, and on a second one when the first hangs. */

import { isDenial, QuorateError } from '../base/errors.js';
import { limits } from '../base/limits.js';
import { maxTimerMs, setLongTimeout, type Timer } from '../base/timers.js';
import type { SentMetadata } from '../net/grpc/call-headers.js';
import type { Method } from '../wire/proto/schema.js';
import type { Backoff } from './backoff.js';
import type { Endpoint } from './endpoint.js';
import { cancelled, deniedInDoubt, type Failure, failureOf, leavesDoubt, renamedInDoubt } from './errors.js';
import { type Identity, nameless } from './identity.js';
import type { Answer, Ring } from './ring.js';
import type { Cancellable } from './transport.js';
import type { WaitingCall, WaitingCalls } from './waiting.js';

/** A method as the client calls it. */
export interface Procedure<Req extends object, Res extends Answer, Result> {
  readonly method: Method<Req, object, object, Res>;
  /** Makes the caller's result of the response. */
  convert(response: Res): Result;
  /** The answer takes its time: only after so many milliseconds without one is another member asked. */
  readonly hedgeAfterMs?: number;
  /** It changes something. Without this, those do whose requests have an id. */
  readonly writes?: boolean;
  /** It waits for no login, and shows nothing. */
  readonly isLogin?: boolean;
  /** Turns refusals that are no error to the caller into a result; throws the others. */
  recover?(error: QuorateError): Result;
}

interface Attempt {
  readonly endpoint: Endpoint;
  /** performance.now() milliseconds. */
  readonly begun: number;
  readonly shown: SentMetadata;
  call: Cancellable | undefined;
}

export class ClientCall<Res extends Answer, Result> implements WaitingCall {
  /** Encoded once, sent as often as it takes. */
  private request: Buffer | undefined;
  private timeoutMs = 0;
  /** performance.now() milliseconds. */
  private deadline = 0;
  private signal: AbortSignal | undefined;
  private only: Endpoint | undefined;
  /** Those without an answer yet, oldest first. */
  private readonly attempts: Attempt[] = [];
  /** Attempts begun since the last pause. */
  private triedInRound = 0;
  /** Failures of which nobody knows whether asking again helps: one for each endpoint. */
  private doubtful = 0;
  private hedgeAt = 0;
  private backoff: Backoff | undefined;
  private pause: Timer | undefined;
  /** The failure that tells the caller most, should time run out. */
  private telling: QuorateError | undefined;
  private done = false;
  private writes = false;
  /** An attempt has failed that may have been applied. */
  private hasLostAttempt = false;
  private wasNameless = true;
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

  /** @param only ask this endpoint alone, once */
  start(
    request: Buffer,
    timeoutMs: number,
    signal: AbortSignal | undefined,
    only: Endpoint | undefined,
    writes = false,
  ): void {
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
    this.signal = signal;
    this.only = only;
    this.writes = writes;
    signal?.addEventListener('abort', this.onAbort);
    this.waiting.add(this);
    this.attempt(only ?? this.ring.preferred);
  }

  sweep(now: number): void {
    if (now >= this.deadline && (this.awaitsLogin || this.timeoutMs > maxTimerMs)) {
      this.timeOut();
      return;
    }
    if (this.awaitsLogin) return;
    const newest = this.attempts[this.attempts.length - 1];
    if (!newest || this.only || now < this.hedgeAt) return;
    this.ring.leave(newest.endpoint, 'no answer in time');
    const next = this.idleAfter(newest.endpoint);
    if (next) this.attempt(next);
  }

  abort(error: QuorateError): void {
    this.fail(error);
  }

  private readonly onAbort = (): void => this.fail(cancelled('the call was aborted'));

  private attempt(endpoint: Endpoint): void {
    if (!this.request || this.awaitsLogin) return;
    const { isLogin } = this.procedure;
    const login = isLogin ? undefined : this.identity.pending(this.only);
    if (login !== undefined) {
      this.awaitsLogin = true;
      const wasPreferred = !this.only && endpoint === this.ring.preferred;
      // The login may have found that member dead.
      void login.then((failure) => this.afterLogin(wasPreferred ? this.ring.preferred : endpoint, failure));
      return;
    }
    const shown = isLogin ? nameless : this.identity.metadata;
    if (this.isInDoubt && this.wasNameless !== (shown === nameless)) {
      this.fail(renamedInDoubt());
      return;
    }
    this.wasNameless = shown === nameless;
    const now = performance.now();
    const attempt: Attempt = { endpoint, begun: now, shown, call: undefined };
    this.attempts.push(attempt);
    this.triedInRound++;
    // A large request may still be on a slow line, which a copy would share with it.
    const travelMs = Math.min(this.timeoutMs / 3, (1_000 * this.request.length) / limits.slowestLineBytes);
    this.hedgeAt = now + travelMs + (this.procedure.hedgeAfterMs ?? this.ring.tuning.hedgeAfterMs);
    // grpc-js cannot time a distant deadline, and throws an uncatchable error for a very distant one. sweep() enforces those.
    const deadline =
      this.timeoutMs > maxTimerMs ? Number.POSITIVE_INFINITY : Date.now() + Math.max(1, this.deadline - now);
    attempt.call = endpoint.transport.unary(this.procedure.method, this.request, shown, deadline, (error, response) => {
      if (this.done) return;
      if (error) this.onFailure(attempt, failureOf(error, endpoint.address));
      else if (response) this.onResponse(attempt, response);
    });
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
      if (!this.telling || !saysMost(this.telling)) this.telling = failure.error;
      this.pauseRound(failure.retryAfterMs);
    }
  }

  private onDenial({ endpoint, shown }: Attempt, error: QuorateError): void {
    if (++this.denials > this.ring.size || !this.identity.renew(error, shown)) this.fail(error);
    else if (this.denials === 1 || this.only) this.attempt(endpoint);
    else {
      // It may be cut off, and not know of the password.
      this.ring.leave(endpoint, 'it refuses a new session');
      this.attempt(this.idleAfter(endpoint) ?? endpoint);
    }
  }

  private onResponse(attempt: Attempt, response: Res): void {
    this.remove(attempt);
    this.end();
    this.ring.hear(response);
    try {
      this.resolve(this.procedure.convert(response));
    } catch (error) {
      this.reject(error);
    }
  }

  /** The answer is final and negative. */
  private onRefusal(error: QuorateError): void {
    if (!this.procedure.recover) {
      this.fail(error);
      return;
    }
    this.end();
    try {
      this.resolve(this.procedure.recover(error));
    } catch (unrecovered) {
      this.reject(unrecovered);
    }
  }

  private onFailure(attempt: Attempt, { error, retry, retryAfterMs }: Failure): void {
    if (error.reason === 'DEADLINE_EXCEEDED') {
      this.timeOut();
      return;
    }
    const { endpoint } = attempt;
    this.remove(attempt);
    if (isDenial(error.reason)) {
      this.onDenial(attempt, error);
    } else if (retry === 'never' || this.only || (retry === 'once' && ++this.doubtful >= this.ring.size)) {
      this.onRefusal(error);
    } else {
      if (!this.telling || !saysMost(this.telling)) this.telling = error;
      this.hasLostAttempt ||= leavesDoubt(error);
      if (retry === 'elsewhere') this.ring.leave(endpoint, error.message);
      const next = retry === 'later' || this.triedInRound >= this.ring.size ? undefined : this.idleAfter(endpoint);
      if (next) this.attempt(next);
      else this.pauseRound(retryAfterMs);
    }
  }

  /** Everyone was asked, or the one that was asked wants to be left alone for so long: wait a little before asking again. */
  private pauseRound(retryAfterMs: number | undefined): void {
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

  /** The next endpoint in the ring on which this call is not waiting already. */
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

  /** Time is up. A failure that was heard says more than silence, unless the silence was most of it. */
  private timeOut(): void {
    const { telling } = this;
    const oldest = this.attempts[0];
    const silent = oldest !== undefined && performance.now() - oldest.begun > this.timeoutMs / 4;
    if (telling && (!silent || saysMost(telling))) this.fail(telling);
    else this.fail(new QuorateError('DEADLINE_EXCEEDED', `no answer within ${Math.round(this.timeoutMs)} ms`));
  }

  private fail(error: QuorateError): void {
    if (this.done) return;
    const told = isDenial(error.reason) && this.isInDoubt ? deniedInDoubt(error) : error;
    this.end();
    this.reject(told);
  }

  private end(): void {
    this.done = true;
    this.waiting.delete(this);
    this.signal?.removeEventListener('abort', this.onAbort);
    this.pause?.cancel();
    for (const attempt of this.attempts) attempt.call?.cancel();
    this.attempts.length = 0;
  }
}

/** Of all failures that may pass by themselves, the ones that a caller should hear of first. */
function saysMost(error: QuorateError): boolean {
  return error.reason === 'NO_QUORUM' || error.reason === 'OUTCOME_UNKNOWN';
}
