/**
 * This member's pending writes. A command first waits in a fair queue. When it is sent to the leader, it gets the next
 * sequence number of this incarnation and is kept until it is applied. Sequenced commands can then be resent in order
 * to any new leader, because the state machine applies each sequence number only once.
 */
import { assert } from '../../base/assert.js';
import { Fifo } from '../../base/collections/fifo.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { Outcome } from '../../core/machine/types.js';
import { noopCommand } from '../codec/command-codec.js';
import type { OutcomeCallback, RequestHandle } from '../types.js';
import { CommandQueue, PendingWrite } from './command-queue.js';
import { FairQueue, type QueueBounds, type ShedCalls } from './fair-queue.js';
import { InFlightWindow } from './in-flight-window.js';
import type { QuotaGate, QuotaRejection } from './quota-gate.js';

/** Maximum number of commands in one forward message. */
const messageCommands = 2_000;
/**
 * The maximum extra time allowed for a slow link before commands are resent, so that a lost message does not block
 * writes for minutes.
 */
const maxTransferMs = 30_000;

export interface PendingWriteBounds extends QueueBounds {
  /** Maximum bytes in flight to the leader, and the minimum window in commands. */
  readonly forwardBytes: number;
  readonly forwardCommands: number;
}

export interface AdmissionControl {
  readonly gate: Pick<QuotaGate, 'isFarFromQuota' | 'check' | 'maxInFlightBytes'>;
  /** Called when the memory quota rejects a command. The implementation must respond to the command's caller. */
  onRejected(pending: PendingWrite, rejection: QuotaRejection): void;
}

export class PendingWrites {
  private readonly fairQueue: FairQueue;
  private readonly window: InFlightWindow;
  /** The default queue, for callers that do not pass their own. */
  private readonly defaultQueue = new CommandQueue();
  /** The sequenced commands. The oldest has sequence number `firstSequence`. */
  private readonly pending = new Fifo<PendingWrite>();
  private firstSequence = 1;
  /** Sequence number of the first command that has not been sent to the current leader. */
  private nextToSend = 1;
  /** Bytes sent to the current leader and not applied yet. */
  private inFlightBytes = 0;
  /** The memory quota reserved for the commands that have a sequence number and are not applied yet. */
  private reserved = 0;
  /** A dequeued command that does not fit this member's share of the free quota. It waits until `reserved` is 0. */
  private held: PendingWrite | undefined;
  /** Since when commands have been in flight without any being applied. Undefined until the next check. */
  private waitingSince: number | undefined;
  /** A cached clock reading, taken when commands were last dequeued or when the queue became non-empty. */
  private clock = 0;
  /** A lower bound for all deadlines, which lets expire() skip its scan. */
  private firstDeadline = Number.POSITIVE_INFINITY;
  /** Since when the current leader has been available. */
  private leaderSince = 0;
  /** Number of commands applied since startup. */
  applied = 0;
  /** Number of commands that timed out since startup. */
  expired = 0;

  constructor(
    private readonly bounds: PendingWriteBounds,
    private readonly now: () => number,
    /** Reports how long the first command of each batch for the leader was queued, in milliseconds. */
    private readonly onDequeued: (waitMs: number) => void = () => {},
    private readonly admission?: AdmissionControl,
  ) {
    this.fairQueue = new FairQueue(bounds);
    this.window = new InFlightWindow(bounds.forwardCommands, Math.max(bounds.forwardCommands, limits.pendingCommands));
  }

  /** Number of pending commands, whether sequenced or not. */
  get size(): number {
    return this.sequenced + this.waiting;
  }

  /** Number of commands that have no sequence number yet. */
  get waiting(): number {
    return this.fairQueue.size + (this.held ? 1 : 0);
  }

  get queuedBytes(): number {
    return this.fairQueue.bytes;
  }

  /** Number of commands that have a sequence number. */
  get sequenced(): number {
    return this.pending.length;
  }

  get shedCalls(): ShedCalls {
    return this.fairQueue.shedCalls;
  }

  get hasUnsent(): boolean {
    return this.waiting > 0 || this.nextToSend < this.firstSequence + this.sequenced;
  }

  /**
   * Queues a command, or fails it immediately with OVERLOADED if the queue rejects it.
   * @param maxGrowth an upper bound for the memory that it adds; 0 skips the quota check
   */
  add(
    bytes: Uint8Array,
    deadline: number,
    done: OutcomeCallback,
    queue = this.defaultQueue,
    maxGrowth = 0,
  ): RequestHandle {
    const rejection = this.fairQueue.checkAdmission(queue, bytes.length);
    // Commands that arrive in the same turn share one clock reading.
    if (this.fairQueue.size === 0) this.clock = this.now();
    const pending = new PendingWrite(
      this,
      bytes,
      deadline,
      this.clock,
      rejection ? undefined : done,
      rejection ? undefined : queue,
    );
    pending.growth = maxGrowth;
    if (deadline < this.firstDeadline) this.firstDeadline = deadline;
    if (rejection) done(rejection, undefined);
    else this.fairQueue.push(queue, pending);
    return pending;
  }

  /**
   * Returns the next commands to send to the leader, or undefined if there are none or the in-flight limit is reached.
   */
  take(now: number): { firstSequence: number; commands: Uint8Array[] } | undefined {
    this.clock = now;
    if (!this.hasUnsent || this.inFlightBytes >= this.bounds.forwardBytes) return undefined;
    const firstSequence = this.nextToSend;
    const firstOfQueue = this.firstSequence + this.sequenced;
    const commands: Uint8Array[] = [];
    let bytes = 0;
    while (commands.length < messageCommands && bytes < limits.appendBytes) {
      const pending = this.nextOf(now, this.inFlightBytes + bytes);
      if (!pending) break;
      if (this.nextToSend === firstOfQueue) this.onDequeued(now - pending.at);
      pending.inFlightBytes = pending.bytes.length;
      commands.push(pending.bytes);
      bytes += pending.bytes.length;
      this.nextToSend++;
    }
    if (commands.length === 0) return undefined;
    if (firstSequence === this.firstSequence) this.waitingSince = now;
    this.inFlightBytes += bytes;
    return { firstSequence, commands };
  }

  /**
   * Returns the command for sequence number `nextToSend`, either a resend or a newly dequeued one. Returns undefined if
   * there is none or too many are in flight.
   */
  private nextOf(now: number, inFlightBytes: number): PendingWrite | undefined {
    if (inFlightBytes >= this.bounds.forwardBytes) return undefined;
    if (this.nextToSend < this.firstSequence + this.sequenced) return this.at(this.nextToSend);
    if (this.admission && inFlightBytes >= this.admission.gate.maxInFlightBytes) return undefined;
    while (this.waiting > 0 && this.sequenced < this.window.size && !(this.held && this.reserved > 0)) {
      const pending = this.held ?? this.fairQueue.shift(now, this.leaderSince);
      this.held = undefined;
      if (!pending) return undefined;
      if (!this.passesGate(pending)) continue;
      this.reserved += pending.growth;
      this.pending.push(pending);
      return pending;
    }
    return undefined;
  }

  /** Checks a command against the memory quota. Returns false if it is rejected or must wait for in-flight commands. */
  private passesGate(pending: PendingWrite): boolean {
    const { admission, reserved } = this;
    if (!admission || pending.growth === 0 || admission.gate.isFarFromQuota(reserved + pending.growth)) return true;
    const verdict = admission.gate.check(pending.bytes, reserved);
    if (verdict.kind === 'admit') {
      pending.bytes = verdict.bytes;
      pending.growth = verdict.growth;
    } else if (verdict.kind === 'wait') this.held = pending;
    else admission.onRejected(pending, verdict);
    return verdict.kind === 'admit';
  }

  /** Resends all sequenced commands after a leader change or a reconnect, because they may have been lost. */
  resendAll(): void {
    this.leaderSince = this.now();
    while (this.nextToSend > this.firstSequence) this.at(--this.nextToSend).inFlightBytes = 0;
    this.inFlightBytes = 0;
  }

  /**
   * True if commands are in flight and none was applied for `afterMs`. A message may have been lost, and the leader
   * accepts nothing after a gap.
   */
  isOverdue(now: number, afterMs: number): boolean {
    if (this.nextToSend === this.firstSequence) return false;
    this.waitingSince ??= now;
    // Allow time for a slow link, which each resend would otherwise congest further.
    const transferMs = Math.min(maxTransferMs, (1_000 * this.inFlightBytes) / limits.minLinkBytesPerSecond);
    return now - this.waitingSince > afterMs + transferMs;
  }

  /** Responds to the caller of an applied command. Sequence numbers arrive in order, exactly once. */
  settle(sequence: number, outcome: Outcome): void {
    assert(
      sequence === this.firstSequence,
      `outcome of sequence ${sequence} while ${this.firstSequence} is the oldest`,
    );
    this.window.onApplied();
    this.applied++;
    this.shift()?.(undefined, outcome);
  }

  /**
   * Fails the commands up to this sequence number with OUTCOME_UNKNOWN, because they were applied through a Raft
   * snapshot.
   */
  settleUnknown(upTo: number): void {
    while (this.sequenced > 0 && this.firstSequence <= upTo) {
      this.shift()?.(
        new QuorateError(
          'OUTCOME_UNKNOWN',
          'this member was far behind and did not see the outcome of the write; retry with the same request ID to get the outcome',
        ),
        undefined,
      );
    }
  }

  /**
   * Cancels a command so that it does not take effect unexpectedly later. A queued command is dropped, and a sequenced
   * one becomes a no-op. A command that was already sent to a leader may still be applied.
   */
  forget(pending: PendingWrite): void {
    if (pending.queue) this.fairQueue.remove(pending, pending.queue);
    if (pending === this.held) this.held = undefined;
    pending.done = undefined;
    pending.bytes = noopCommand;
  }

  /** Fails the commands whose deadline has passed. */
  expire(now: number): void {
    this.window.onTick(now);
    if (now < this.firstDeadline) return;
    this.firstDeadline = Number.POSITIVE_INFINITY;
    const late: PendingWrite[] = [];
    const check = (pending: PendingWrite): void => {
      if (pending.done === undefined) return;
      if (pending.deadline <= now) late.push(pending);
      else if (pending.deadline < this.firstDeadline) this.firstDeadline = pending.deadline;
    };
    for (const pending of this.pending) check(pending);
    if (this.held) check(this.held);
    for (const pending of this.fairQueue) check(pending);
    for (const pending of late) {
      const { done } = pending;
      if (!done) continue;
      this.expired++;
      const sent = pending.queue === undefined && pending !== this.held;
      this.forget(pending);
      done(sent ? unconfirmed() : neverSent(), undefined);
    }
  }

  /** Fails all commands, as when the member stops. */
  failAll(error: QuorateError): void {
    for (const pending of [...this.pending, ...(this.held ? [this.held] : []), ...this.fairQueue]) {
      const { done } = pending;
      if (!done) continue;
      this.forget(pending);
      done(error, undefined);
    }
  }

  /** Removes the oldest command and returns its callback. */
  private shift(): OutcomeCallback | undefined {
    const pending = this.pending.shift();
    assert(pending, 'nothing is pending');
    this.inFlightBytes -= pending.inFlightBytes;
    this.reserved -= pending.growth;
    this.firstSequence++;
    this.waitingSince = undefined;
    if (this.nextToSend < this.firstSequence) this.nextToSend = this.firstSequence;
    const { done } = pending;
    pending.done = undefined;
    return done;
  }

  private at(sequence: number): PendingWrite {
    const pending = this.pending.at(sequence - this.firstSequence);
    assert(pending, `sequence ${sequence} is not pending`);
    return pending;
  }
}

function neverSent(): QuorateError {
  return new QuorateError('NO_QUORUM', 'no leader accepted the write before the deadline; it was not applied');
}

function unconfirmed(): QuorateError {
  return new QuorateError(
    'NO_QUORUM',
    'the write was not confirmed by a quorum before the deadline; it may still be applied',
  );
}
