import type { Socket } from 'node:net';
import { AssertionFailure } from '../../base/assert.js';
import type { Claim, Steps } from '../../base/async/steps.js';
import { type Reservation, smallBufferBytes } from '../../base/collections/buffer-budget.js';
import { isDenial, QuorateError } from '../../base/errors.js';
import { ANONYMOUS, type Revision } from '../../base/ids.js';
import { ResponseClaim } from '../../base/memory/process-memory.js';
import { responseBuffersFull } from '../../base/quotas/limit-errors.js';
import { type Command, levelOfCommand } from '../../core/machine/commands/all.js';
import { forDisplay } from '../../core/machine/failure.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Outcome, Result } from '../../core/machine/types.js';
import type { RequiredPermission } from '../../core/model/grant.js';
import type { CloseListener } from '../../net/grpc/call.js';
import type { OutcomeCallback, RequestHandle } from '../../replica/types.js';
import type { CommandQueue } from '../../replica/writes/command-queue.js';
import { Access } from './access.js';
import { atLevel } from './level.js';
import { isManagement } from './management.js';
import type { OpenCall } from './open-calls.js';
import { fallbackRead, type ReadLevel, staleRead } from './stale-read.js';
import type { Failure } from './status.js';

export type ResultKind = Exclude<Result['kind'], 'error'>;
export type ResultOf<Kind extends ResultKind> = Extract<Result, { readonly kind: Kind }>;

export { fallbackRead, type ReadLevel, staleRead };

/**
 * A request with a single response, in any protocol. The first call to `reply` or `fail` completes it, and later calls
 * are ignored. Its commands wait in its connection's queue. Subclasses encode responses and errors.
 */
export abstract class Call<Res> extends Access implements OpenCall, CloseListener {
  /** Set for long polls, which end immediately when the member shuts down, as streams do. */
  endsAtStop = false;
  /**
   * Set for requests that wait on other clients, such as for a lock. They get the shutdown grace period, and end if
   * their permissions are revoked.
   */
  waitsForOthers = false;
  /** Called after permissions change, unless the change ended the request. */
  onPermissionsChanged: (() => void) | undefined;
  /** Called once when the request ends. `isAbandoned` is true if the client disconnected before the response. */
  onEnd: ((isAbandoned: boolean) => void) | undefined;
  /** Set while a long poll waits. Makes it respond as if its time were up. */
  stopWaiting: (() => void) | undefined;
  callIndex = 0;
  private finished = false;
  private waiting: RequestHandle | undefined;
  private isRetained = false;
  private hasWritten = false;
  private responseReservation: Reservation | undefined;
  private responseClaim: ResponseClaim | undefined;

  /**
   * Sends the response, and must call finish() once nothing else can throw. An exception becomes the error response.
   */
  protected abstract send(response: Res): void;
  protected abstract sendFailure(failure: Failure): void;

  /** True once the response was sent or the client disconnected. Long-running work for the request can stop. */
  get over(): boolean {
    return this.finished;
  }

  get queue(): CommandQueue {
    return this.calls.queues.of(this.transport.socket, this.caller.userId);
  }

  /**
   * Authenticates the caller and runs the handler, unless the member is shutting down or has diverged. An exception
   * becomes the error response.
   */
  serve(handler: () => void): void {
    this.attempt(() => {
      this.calls.checkServing(this.path);
      this.caller.admit(this, handler);
    });
  }

  after<T>(promise: Promise<T>, step: (value: T) => void): void {
    this.wait(nothingToCancel);
    promise.then(
      (value) => this.finished || this.attempt(() => step(value)),
      (thrown: unknown) => this.fail(thrown),
    );
  }

  /**
   * Runs `step` after checking a permission against the latest state. For changes that bypass the state machine's own
   * check, such as membership changes.
   */
  ifAllowed(need: RequiredPermission, step: () => void): void {
    this.require(need);
    // A follower may not know yet that authentication is enabled, and the leader trusts the requests that followers
    // forward. A new cluster's leader may be about to enable it.
    const { machine, replica } = this;
    if (machine.auth.enabled || replica.isEmpty || replica.status().role !== 'leader') this.readAt(undefined, step);
    else step();
  }

  /**
   * Ends long-waiting requests whose permissions were revoked. A write in flight is left for the state machine to
   * authorize.
   */
  checkPermissions(): void {
    const denial = this.endsAtStop || this.waitsForOthers ? this.caller.denialOf() : undefined;
    if (denial) this.stop(denial);
    if (!this.finished) this.onPermissionsChanged?.();
  }

  /** An HTTP/1.1 client learns only from a response that it should reconnect. */
  onRetiring(sockets: ReadonlySet<Socket>): void {
    if (this.stopWaiting && !this.finished && sockets.has(this.transport.socket)) this.attempt(this.stopWaiting);
  }

  /**
   * Replicates a command once the cluster has reached its feature level, then calls `done` with its result, the
   * resulting revision and the current state. An exception in `done` becomes the error response.
   */
  executeOrFail<Kind extends ResultKind>(
    command: Command,
    requestId: string,
    kind: Kind,
    done: (result: ResultOf<Kind>, revision: Revision, machine: StateMachine) => void,
  ): void {
    this.execute(command, requestId, (outcome) => {
      if (outcome.result.kind === 'error') this.failWith(forDisplay(outcome.result));
      else done(resultOf(outcome, kind), outcome.revision, this.machine);
    });
  }

  /** Like executeOrFail, but `done` also gets the outcome of a command that the state machine rejected. */
  execute(command: Command, requestId: string, done: (outcome: Outcome) => void): void {
    const level = levelOfCommand(command);
    if (level !== undefined && this.machine.level < level) {
      atLevel(this, level, () => this.execute(command, requestId, done));
      return;
    }
    const onOutcome: OutcomeCallback = (error, outcome) => {
      if (this.finished) return;
      this.hasWritten ||= outcome !== undefined;
      if (!outcome) this.fail(error);
      else if (outcome.result.kind === 'error' && isDenial(outcome.result.reason) && this.caller.mayBeKnownNow)
        this.admitAgain(() => this.execute(command, requestId, done));
      else this.attempt(() => done(outcome));
    };
    this.wait(this.replicate(command, requestId, this.waitUntil, onOutcome));
  }

  /**
   * Calls `read` once this member's state is fresh enough, after checking permissions again. An exception becomes the
   * error response.
   */
  readAt(level: ReadLevel, read: (machine: StateMachine) => void): void {
    const { replica } = this.calls;
    const passesGate = replica.isBelowMinLevel && isManagement(this.path);
    const needsBarrier = typeof level !== 'number' || (passesGate ? replica.lacksData : replica.isBehind);
    if (level === staleRead && !needsBarrier) {
      this.readWithoutBarrier(read);
      return;
    }
    const done = (error: QuorateError | undefined): void => {
      if (this.finished) return;
      if (error) this.fail(error);
      else if (needsBarrier) this.readNow(read);
      else this.readWithoutBarrier(read);
    };
    const deadline = this.waitUntil;
    if (passesGate && needsBarrier) this.wait(replica.readBarrierAtAnyLevel(deadline, done));
    else if (level !== fallbackRead)
      this.wait(needsBarrier ? replica.readBarrier(deadline, done) : replica.waitForRevision(level, deadline, done));
    else if (this.freshness.isCutOff) this.readNow(read);
    else this.wait(this.freshness.barrier(deadline, done));
  }

  /** Like a stale read, for a step that reports no stored data, and so may run before the cluster has formed. */
  proceed(step: () => void): void {
    const { replica } = this.calls;
    if (replica.isEmpty && !replica.status().recovering) this.readWithoutBarrier(step);
    else this.readAt(staleRead, step);
  }

  /**
   * Calls `step` until it returns true or the request ends, yielding to the event loop as needed. An exception becomes
   * the error response. Permissions are checked again before each later step, because it could see data written after
   * they were revoked.
   * @param step receives the current state machine each time, since installing a Raft snapshot replaces it
   */
  inTurns(step: (machine: StateMachine) => boolean): void {
    if (step(this.machine)) return;
    this.wait(nothingToCancel);
    this.calls.longWork.add(() => {
      let over = true;
      if (!this.finished)
        this.attempt(() => {
          if (this.caller.denialOf()) this.readWithoutBarrier(() => this.inTurns(step));
          else over = step(this.machine);
        });
      return over;
    }, this.caller.userId);
  }

  /** Like inTurns, for work that is written as a generator. */
  inSteps<T>(steps: Steps<T>, done: (result: T) => void): void {
    this.inTurns(() => {
      const step = steps.next();
      if (!step.done) return false;
      this.responseClaim?.release();
      done(step.value);
      return true;
    });
  }

  /** Responds with the promise's result. */
  settle(promise: Promise<Res>): void {
    this.after(promise, (response) => this.reply(response));
  }

  /** Registers the operation that the request is waiting for, so that it is canceled if the client disconnects. */
  wait(waiting: RequestHandle): void {
    if (this.finished) return;
    if (!this.waiting) {
      this.calls.open.add(this);
      this.transport.onClose(this);
    }
    this.waiting = waiting;
    if (!this.endsAtStop) return;
    try {
      this.beginLongWait();
      // A write that waits for its consumers has been applied, and must not fail now.
      if (!this.hasWritten) this.countAsWatch();
    } catch (thrown) {
      this.stop(this.calls.errorOf(thrown, this.path));
    }
  }

  /** @throws QuorateError OVERLOADED if the connection's memory budget has no room for another long-lived request */
  beginLongWait(): void {
    if (this.isRetained || this.finished) return;
    this.retainCall();
    this.isRetained = true;
  }

  /**
   * Charges a response under construction to `limits.responseBuffers`. Only memory used by other responses can cause a
   * rejection, so a single response may exceed the limit.
   * @param bytes the total size so far
   * @throws QuorateError OVERLOADED, or ANSWER_TOO_LARGE after a write, so that the client does not retry it
   */
  reserveResponse(bytes: number): void {
    if (bytes <= smallBufferBytes || this.finished) return;
    const { responses } = this.calls.budgets;
    this.responseReservation ??= responses.reserve(() => this.stop(this.responseBudgetError()));
    this.responseReservation.noteProgress();
    if (!this.responseReservation.resize(bytes) && responses.bytes - bytes > responses.maxBytes)
      throw this.responseBudgetError();
  }

  /** Accounts for the parts of an unpaged response, until `inSteps` completes or the request ends. */
  get claim(): Claim {
    if (this.finished) return { add() {}, encode: (text) => Buffer.from(text) };
    this.responseClaim ??= new ResponseClaim();
    return this.responseClaim;
  }

  private responseBudgetError(): QuorateError {
    const error = responseBuffersFull(this.calls.budgets.responses.maxBytes);
    if (!this.hasWritten) return error;
    return new QuorateError(
      'ANSWER_TOO_LARGE',
      `the write was applied, but its response was dropped: ${error.message}`,
    );
  }

  reply(response: Res): void {
    if (this.finished) return;
    this.attempt(() => {
      this.caller.checkResponse();
      this.send(response);
    });
  }

  /**
   * Completes the request with an error response.
   * @param thrown any thrown value; see Calls.errorOf
   */
  fail(thrown: unknown): void {
    const error = this.calls.errorOf(thrown, this.path);
    if (!this.finished) this.failWith(error);
  }

  stop(error: QuorateError): void {
    if (this.finished) return;
    this.waiting?.cancel();
    this.failWith(error);
  }

  /** Marks the request complete and releases its resources. */
  protected finish(isAbandoned = false): void {
    if (!this.finished) this.onEnd?.(isAbandoned);
    this.finished = true;
    this.releaseAll();
    this.responseReservation?.release();
    this.responseClaim?.release();
    if (this.waiting) this.calls.open.delete(this);
  }

  onClose(): void {
    if (this.finished) return;
    this.finish(true);
    this.calls.requests.attempt(this.path, () => this.waiting?.cancel());
  }

  private admitAgain(step: () => void): void {
    this.attempt(() => this.caller.admit(this, step, true));
  }

  /**
   * Reads local state, but catches up first if the caller would now be denied. While the request waited, this member
   * may have applied the enabling of authentication, but not yet the caller's grants.
   */
  private readWithoutBarrier(read: (machine: StateMachine) => void): void {
    if (this.caller.denialOf()) this.after(this.authenticator.catchUp(), () => this.readNow(read));
    else this.readNow(read);
  }

  private readNow(read: (machine: StateMachine) => void): void {
    const { readBudget } = this.calls;
    const reader = [this.caller.userId ?? ANONYMOUS, this.path] as const;
    if (readBudget.hasRoom) {
      readBudget.run(() => this.checkAndRead(read), reader);
      return;
    }
    this.wait(nothingToCancel);
    const resume = (): void => {
      // Catch up before a denial, as readWithoutBarrier does.
      if (this.caller.denialOf()) this.after(this.authenticator.catchUp(), () => this.checkAndRead(read));
      else this.checkAndRead(read);
    };
    readBudget.defer(() => this.finished || this.attempt(resume), reader);
  }

  private checkAndRead(read: (machine: StateMachine) => void): void {
    if (this.caller.mayBeKnownNow) {
      this.admitAgain(() => this.readNow(read));
      return;
    }
    try {
      this.caller.check();
      this.calls.reads++;
      read(this.machine);
    } catch (thrown) {
      this.fail(thrown);
    }
  }

  private attempt(step: () => void): void {
    try {
      step();
    } catch (thrown) {
      this.fail(thrown);
    }
  }

  private failWith(failure: Failure): void {
    this.finish();
    const isSent = this.calls.requests.attempt(this.path, () => {
      this.caller.noteFailure(failure);
      const send = (): void => this.sendFailure(failure);
      if (!this.delayRejection(failure, send)) send();
      // Do not keep the command in memory during the delay.
      else this.waiting &&= nothingToCancel;
    });
    // If the error could not be sent, close the connection, or the client would wait forever.
    if (!isSent) this.transport.socket.destroy();
  }
}

/** Placeholder for an open request that has nothing to cancel. */
const nothingToCancel: RequestHandle = { cancel() {} };

export function resultOf<Kind extends ResultKind>({ result }: Outcome, kind: Kind): ResultOf<Kind> {
  if (!isKind(result, kind)) throw new AssertionFailure(`expected a ${kind} result, not ${result.kind}`);
  return result;
}

function isKind<Kind extends ResultKind>(result: Result, kind: Kind): result is ResultOf<Kind> {
  return result.kind === kind;
}
