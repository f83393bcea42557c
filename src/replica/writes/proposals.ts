/**
 * The commands that this member's callers wait for. First they wait in a fair queue. When one is handed to the leader it gets the next sequence of this
 * member's incarnation and stays here until it is applied, so that everything with a sequence can be sent again, in order, to whoever leads: the
 * machine applies each sequence once.
 */
import { assert } from '../../base/assert.js';
import { QuorateError } from '../../base/errors.js';
import { Fifo } from '../../base/fifo.js';
import { limits } from '../../base/limits.js';
import type { Outcome } from '../../core/machine/types.js';
import { voidCommand } from '../codec/command-codec.js';
import type { OutcomeCallback, Waiting } from '../types.js';
import { CommandQueue, Pending } from './command-queue.js';
import { FairQueue, type QueueBounds, type ShedCalls } from './fair-queue.js';
import { ProposalWindow } from './proposal-window.js';
import type { QuotaGate, Rejection } from './quota-gate.js';

/** Most commands in one forwarded message. */
const messageCommands = 2_000;
/** However many bytes are on their way: what was really lost must not hold up this member's writes for minutes. */
const longestTravelMs = 30_000;

export interface ProposalBounds extends QueueBounds {
  /** Bytes, and commands at least, that may be on their way to the leader and not applied yet. */
  readonly forwardBytes: number;
  readonly forwardCommands: number;
}

export interface Admission {
  readonly gate: Pick<QuotaGate, 'isFarFromQuota' | 'check'>;
  /** Must answer the caller. */
  onRejected(pending: Pending, rejection: Rejection): void;
}

export class Proposals {
  private readonly fairQueue: FairQueue;
  private readonly window: ProposalWindow;
  /** For callers that name no queue. */
  private readonly common = new CommandQueue();
  /** The oldest has sequence `firstSequence`. */
  private readonly pending = new Fifo<Pending>();
  private firstSequence = 1;
  /** Sequence of the first command that has not been handed to the present leader. */
  private nextToSend = 1;
  /** Bytes handed to the present leader and not applied yet. */
  private underWay = 0;
  /** The growth of the commands that have a sequence. */
  private reserved = 0;
  /** Taken from the queue, and waiting at the quota gate until `reserved` is 0. */
  private held: Pending | undefined;
  /** Since when the oldest command is on its way and no other was applied; undefined: not known before the next look. */
  private waitingSince: number | undefined;
  /** When the queue was looked at last, or began to fill. */
  private clock = 0;
  /** No caller's deadline is before this one: until then nobody needs to look for late ones. */
  private firstDeadline = Number.POSITIVE_INFINITY;
  /** Since when there is somebody to take commands. */
  private leaderSince = 0;
  /** Commands that were applied since the start. */
  applied = 0;
  /** Commands whose deadline passed first. */
  expired = 0;

  constructor(
    private readonly bounds: ProposalBounds,
    private readonly now: () => number,
    /** Told how long the first of a run of commands has waited, ms. */
    private readonly onHandedOut: (waitMs: number) => void = () => {},
    private readonly admission?: Admission,
  ) {
    this.fairQueue = new FairQueue(bounds);
    this.window = new ProposalWindow(bounds.forwardCommands, Math.max(bounds.forwardCommands, limits.pendingCommands));
  }

  /** Commands here, whether they have a sequence or not. */
  get size(): number {
    return this.sequenced + this.waiting;
  }

  /** Commands, and bytes of them, that have no sequence yet. */
  get waiting(): number {
    return this.fairQueue.size + (this.held ? 1 : 0);
  }

  get waitingBytes(): number {
    return this.fairQueue.bytes;
  }

  /** Commands that have their sequence. */
  get sequenced(): number {
    return this.pending.length;
  }

  get shedCalls(): ShedCalls {
    return this.fairQueue.shedCalls;
  }

  get hasUnsent(): boolean {
    return this.waiting > 0 || this.nextToSend < this.firstSequence + this.sequenced;
  }

  /** Queues a command. Fails the caller at once with OVERLOADED when the queue does not take it. @param maxGrowth 0: it skips the quota gate */
  add(bytes: Uint8Array, deadline: number, done: OutcomeCallback, queue = this.common, maxGrowth = 0): Waiting {
    const refusal = this.fairQueue.refuse(queue, bytes.length);
    // Commands that gather for one turn come at one time, near enough.
    if (this.fairQueue.size === 0) this.clock = this.now();
    const pending = new Pending(
      this,
      bytes,
      deadline,
      this.clock,
      refusal ? undefined : done,
      refusal ? undefined : queue,
    );
    pending.growth = maxGrowth;
    if (deadline < this.firstDeadline) this.firstDeadline = deadline;
    if (refusal) done(refusal, undefined);
    else this.fairQueue.push(queue, pending);
    return pending;
  }

  /** The next commands to hand to the leader, or undefined when all are on their way, or as many as may be at once. */
  take(now: number): { firstSequence: number; commands: Uint8Array[] } | undefined {
    this.clock = now;
    if (!this.hasUnsent || this.underWay >= this.bounds.forwardBytes) return undefined;
    const firstSequence = this.nextToSend;
    const firstOfQueue = this.firstSequence + this.sequenced;
    const commands: Uint8Array[] = [];
    let bytes = 0;
    while (commands.length < messageCommands && bytes < limits.appendBytes) {
      const pending = this.nextOf(now, this.underWay + bytes);
      if (!pending) break;
      if (this.nextToSend === firstOfQueue) this.onHandedOut(now - pending.at);
      pending.underWay = pending.bytes.length;
      commands.push(pending.bytes);
      bytes += pending.bytes.length;
      this.nextToSend++;
    }
    if (commands.length === 0) return undefined;
    if (firstSequence === this.firstSequence) this.waitingSince = now;
    this.underWay += bytes;
    return { firstSequence, commands };
  }

  /** The command of sequence `nextToSend`: one that goes again, or one of the queue. Undefined: there is none, or too many are on their way. */
  private nextOf(now: number, underWay: number): Pending | undefined {
    if (underWay >= this.bounds.forwardBytes) return undefined;
    if (this.nextToSend < this.firstSequence + this.sequenced) return this.at(this.nextToSend);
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

  /** Returns false if the command is rejected or held. */
  private passesGate(pending: Pending): boolean {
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

  /** There is a new leader, or a new connection to it: what it was told may be lost. */
  sendAgain(): void {
    this.leaderSince = this.now();
    while (this.nextToSend > this.firstSequence) this.at(--this.nextToSend).underWay = 0;
    this.underWay = 0;
  }

  /** True when commands are on their way and none was applied for this long: a message may have been lost, and the leader takes none after it. */
  isOverdue(now: number, afterMs: number): boolean {
    if (this.nextToSend === this.firstSequence) return false;
    this.waitingSince ??= now;
    // They may still be on a slow line, which each copy would block for as long again.
    const travelMs = Math.min(longestTravelMs, (1_000 * this.underWay) / limits.slowestLineBytes);
    return now - this.waitingSince > afterMs + travelMs;
  }

  /** A command was applied: answers its caller. Sequences come in order, each once. */
  settle(sequence: number, outcome: Outcome): void {
    assert(
      sequence === this.firstSequence,
      `outcome of sequence ${sequence} while ${this.firstSequence} is the oldest`,
    );
    this.window.onApplied();
    this.applied++;
    this.shift()?.(undefined, outcome);
  }

  /** Everything up to this sequence is in the machine, but its outcomes are unknown here: an image was installed. */
  settleUnknown(upTo: number): void {
    while (this.sequenced > 0 && this.firstSequence <= upTo) {
      this.shift()?.(
        new QuorateError(
          'OUTCOME_UNKNOWN',
          'this member was far behind and did not see the outcome of the write; repeat it with the same request id to learn it',
        ),
        undefined,
      );
    }
  }

  /**
   * What nobody waits for any more must not surprise anybody later: it is dropped, or becomes void if it has a sequence. What a leader was handed may be
   * applied all the same.
   */
  forget(pending: Pending): void {
    if (pending.queue) this.fairQueue.remove(pending, pending.queue);
    if (pending === this.held) this.held = undefined;
    pending.done = undefined;
    pending.bytes = voidCommand;
  }

  /** Answers callers whose deadline has passed. */
  expire(now: number): void {
    this.window.onTick(now);
    if (now < this.firstDeadline) return;
    this.firstDeadline = Number.POSITIVE_INFINITY;
    const late: Pending[] = [];
    const look = (pending: Pending): void => {
      if (pending.done === undefined) return;
      if (pending.deadline <= now) late.push(pending);
      else if (pending.deadline < this.firstDeadline) this.firstDeadline = pending.deadline;
    };
    for (const pending of this.pending) look(pending);
    if (this.held) look(this.held);
    for (const pending of this.fairQueue) look(pending);
    for (const pending of late) {
      const { done } = pending;
      if (!done) continue;
      this.expired++;
      const sent = pending.queue === undefined && pending !== this.held;
      this.forget(pending);
      done(sent ? unconfirmed() : neverSent(), undefined);
    }
  }

  /** Fails every caller (the member stops). */
  failAll(error: QuorateError): void {
    for (const pending of [...this.pending, ...(this.held ? [this.held] : []), ...this.fairQueue]) {
      const { done } = pending;
      if (!done) continue;
      this.forget(pending);
      done(error, undefined);
    }
  }

  /** Takes the oldest out; what is left of it is its callback. */
  private shift(): OutcomeCallback | undefined {
    const pending = this.pending.shift();
    assert(pending, 'nothing is pending');
    this.underWay -= pending.underWay;
    this.reserved -= pending.growth;
    this.firstSequence++;
    this.waitingSince = undefined;
    if (this.nextToSend < this.firstSequence) this.nextToSend = this.firstSequence;
    const { done } = pending;
    pending.done = undefined;
    return done;
  }

  private at(sequence: number): Pending {
    const pending = this.pending.at(sequence - this.firstSequence);
    assert(pending, `sequence ${sequence} is not pending`);
    return pending;
  }
}

function neverSent(): QuorateError {
  return new QuorateError('NO_QUORUM', 'no leader took the write before the deadline; it was not applied');
}

function unconfirmed(): QuorateError {
  return new QuorateError(
    'NO_QUORUM',
    'no quorum of members confirmed the write before the deadline; it may still be applied',
  );
}
