import { AssertionFailure } from '../../base/assert.js';
import { type Reservation, smallBufferBytes } from '../../base/buffer-budget.js';
import { isDenial, QuorateError } from '../../base/errors.js';
import { type Revision, revision as revisionOf } from '../../base/ids.js';
import { responseBuffersFull } from '../../base/limit-errors.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { Machine } from '../../core/machine/machine.js';
import type { Outcome, Result } from '../../core/machine/types.js';
import type { Need } from '../../core/model/grant.js';
import type { OverListener } from '../../net/grpc/call.js';
import type { OutcomeCallback, Waiting } from '../../replica/types.js';
import type { CommandQueue } from '../../replica/writes/command-queue.js';
import { type LeaseCommands, leaseCommands } from '../registry/txn-fallback.js';
import { Access } from './access.js';
import type { OpenCall } from './open-calls.js';
import type { Failure } from './status.js';

export type ResultKind = Exclude<Result['kind'], 'error'>;
export type ResultOf<Kind extends ResultKind> = Extract<Result, { readonly kind: Kind }>;

/** For readAt: what this member holds, however old. */
export const asItIs = revisionOf(0);

/**
 * One call that gets one answer, whatever protocol it came by: answered exactly once, by reply or fail, whoever comes first; afterwards nothing happens any
 * more. Its commands wait in the queue of its connection. The protocol says how answers and failures are written.
 */
export abstract class Call<Answer> extends Access implements OpenCall, OverListener {
  /** One that waits for news, maybe for long, ends at once when the member stops, as streams do. */
  endsAtStop = false;
  /** One that waits for other callers, as for a lock: it has the grace of a stop, and ends when its rights do. */
  waitsForOthers = false;
  /** Runs when grants have changed, unless that has ended the call. */
  onRightsChanged: (() => void) | undefined;
  place = 0;
  private finished = false;
  private waiting: Waiting | undefined;
  private isRetained = false;
  private hasWritten = false;
  private answerReservation: Reservation | undefined;

  /** Hands the answer over, and calls finish() once nothing more can throw. What it throws is the answer instead. */
  protected abstract send(answer: Answer): void;
  protected abstract sendFailure(failure: Failure): void;

  /** The caller is gone, or has its answer: long work for it may end. */
  get over(): boolean {
    return this.finished;
  }

  get queue(): CommandQueue {
    return this.calls.queues.of(this.transport.socket);
  }

  /** Runs what answers the call, unless the member stops or may not answer; what it throws is the answer. */
  serve(answer: () => void): void {
    this.attempt(() => {
      this.calls.checkServing(this.path);
      this.caller.admit(this, answer);
    });
  }

  after<T>(promise: Promise<T>, step: (value: T) => void): void {
    this.wait(nothing);
    promise.then(
      (value) => this.finished || this.attempt(() => step(value)),
      (thrown: unknown) => this.fail(thrown),
    );
  }

  /** For what changes something without a command, such as the members: the step runs if the caller may by the newest rights. */
  ifAllowed(need: Need, step: () => void): void {
    this.require(need);
    // A follower may not know yet that users are on, and the leader does what it passes on.
    if (this.machine.auth.enabled || this.replica.status().role !== 'leader') this.readAt(undefined, step);
    else step();
  }

  /** Only who may wait for long is sent away: a write that is on its way gets the machine's answer. */
  checkRights(): void {
    const denial = this.endsAtStop || this.waitsForOthers ? this.caller.denialOf() : undefined;
    if (denial) this.stop(denial);
    if (!this.finished) this.onRightsChanged?.();
  }

  /** Replicates a command and calls `done` with its result, the store's revision after it, and what there is now; what `done` throws is the answer. */
  apply<Kind extends ResultKind>(
    command: Command,
    requestId: string,
    kind: Kind,
    done: (result: ResultOf<Kind>, revision: Revision, machine: Machine) => void,
  ): void {
    this.execute(command, requestId, (outcome) => {
      if (outcome.result.kind === 'error') this.failWith(outcome.result);
      else done(resultOf(outcome, kind), outcome.revision, this.machine);
    });
  }

  /** Like apply, but `done` also gets the outcome of a command that the state machine rejected. */
  execute(command: Command, requestId: string, done: (outcome: Outcome) => void): void {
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

  /** For the leases of a record txn that older members cannot grant themselves. */
  get leaseCommands(): LeaseCommands {
    return leaseCommands(this.calls.replica, this.queue, this.caller.principal);
  }

  /**
   * Calls `read` once this member's state is as fresh as is asked for, if the caller still may; what it throws is the answer.
   * @param minRevision that this member must have reached, or asItIs; undefined for a linearizable read
   */
  readAt(minRevision: Revision | undefined, read: (machine: Machine) => void): void {
    const { replica } = this.calls;
    const needsBarrier = minRevision === undefined || replica.isBehind;
    if (minRevision === asItIs && !needsBarrier) {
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
    this.wait(
      needsBarrier ? replica.readBarrier(deadline, done) : replica.waitForRevision(minRevision, deadline, done),
    );
  }

  /**
   * Calls `step` until it returns true, giving way to other work when that takes long, and no longer than the caller waits. What a step throws is
   * the answer. Permissions are checked again before each later step, which can see data written after they were revoked.
   * @param step gets the machine anew each time: installing an image replaces it
   */
  inTurns(step: (machine: Machine) => boolean): void {
    if (step(this.machine)) return;
    this.wait(nothing);
    this.calls.longWork.add(() => {
      let over = true;
      if (!this.finished)
        this.attempt(() => {
          if (this.caller.denialOf()) this.readWithoutBarrier(() => this.inTurns(step));
          else over = step(this.machine);
        });
      return over;
    });
  }

  /** Answers with what the promise gives. */
  settle(promise: Promise<Answer>): void {
    this.after(promise, (answer) => this.reply(answer));
  }

  /** The call waits for this now: it is cancelled when the caller is gone. */
  wait(waiting: Waiting): void {
    if (this.finished) return;
    if (!this.waiting) {
      this.calls.open.add(this);
      this.transport.onOver(this);
    }
    this.waiting = waiting;
    if (!this.endsAtStop) return;
    try {
      this.beginLongWait();
    } catch (thrown) {
      this.stop(this.calls.errorOf(thrown, this.path));
    }
  }

  /** @throws QuorateError OVERLOADED if the caller has no room for another call that waits */
  beginLongWait(): void {
    if (this.isRetained || this.finished) return;
    this.retainCall();
    this.isRetained = true;
  }

  /**
   * Charges an answer that is being put together to `limits.responseBuffers`. Only the answers of others can get it rejected, so one answer may be larger
   * than the whole limit.
   * @param bytes all that it has so far
   * @throws QuorateError OVERLOADED; ANSWER_TOO_LARGE after a write, which the caller must not retry
   */
  reserveAnswer(bytes: number): void {
    if (bytes <= smallBufferBytes || this.finished) return;
    const { responses } = this.calls.budgets;
    this.answerReservation ??= responses.reserve(() => this.stop(this.noRoomForAnswer()));
    this.answerReservation.noteProgress();
    if (!this.answerReservation.resize(bytes) && responses.bytes - bytes > responses.maxBytes)
      throw this.noRoomForAnswer();
  }

  private noRoomForAnswer(): QuorateError {
    const error = responseBuffersFull(this.calls.budgets.responses.maxBytes);
    if (!this.hasWritten) return error;
    return new QuorateError(
      'ANSWER_TOO_LARGE',
      `the write was applied, but its response was dropped: ${error.message}`,
    );
  }

  reply(answer: Answer): void {
    if (this.finished) return;
    this.attempt(() => {
      this.caller.checkResponse();
      this.send(answer);
    });
  }

  /** @param thrown anything: see Calls.errorOf */
  fail(thrown: unknown): void {
    const error = this.calls.errorOf(thrown, this.path);
    if (!this.finished) this.failWith(error);
  }

  stop(error: QuorateError): void {
    if (this.finished) return;
    this.waiting?.cancel();
    this.failWith(error);
  }

  /** Nothing more is answered. */
  protected finish(): void {
    this.finished = true;
    this.release();
    this.answerReservation?.release();
    if (this.waiting) this.calls.open.delete(this);
  }

  onOver(): void {
    if (this.finished) return;
    this.finish();
    this.calls.requests.guard(this.path, () => this.waiting?.cancel());
  }

  private admitAgain(step: () => void): void {
    this.attempt(() => this.caller.admit(this, step, true));
  }

  /** While the call waited, the member may have learned that users are on, and not yet what the caller was given. */
  private readWithoutBarrier(read: (machine: Machine) => void): void {
    if (this.caller.denialOf()) this.after(this.authenticator.catchUp(), () => this.readNow(read));
    else this.readNow(read);
  }

  private readNow(read: (machine: Machine) => void): void {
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
    const isSent = this.calls.requests.guard(this.path, () => {
      this.caller.noteFailure(failure);
      this.sendFailure(failure);
    });
    // Otherwise the caller would wait for a response forever.
    if (!isSent) this.transport.socket.destroy();
  }
}

/** For a call that is open and has nothing to cancel. */
const nothing: Waiting = { cancel() {} };

export function resultOf<Kind extends ResultKind>({ result }: Outcome, kind: Kind): ResultOf<Kind> {
  if (!isKind(result, kind)) throw new AssertionFailure(`expected a ${kind} result, not ${result.kind}`);
  return result;
}

function isKind<Kind extends ResultKind>(result: Result, kind: Kind): result is ResultOf<Kind> {
  return result.kind === kind;
}
