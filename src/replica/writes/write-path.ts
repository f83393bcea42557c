/** Takes a command from submit() to the leader, which may be this member, and holds its callback until it is applied. */
import type { QuorateError } from '../../base/errors.js';
import type { Boundary } from '../../base/faults.js';
import { ANONYMOUS } from '../../base/ids.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { replicaBounds } from '../bounds.js';
import { encodeCommand } from '../codec/command-codec.js';
import type { Consensus } from '../consensus.js';
import { stoppingError } from '../errors.js';
import { type LevelGate, levelRejection } from '../level-gate.js';
import type { Loop } from '../loop.js';
import type { SlowAccepts } from '../monitor/slow-accepts.js';
import type { WriteStages } from '../monitor/stages.js';
import { electionMsOf, type ReplicaOptions } from '../options.js';
import type { Persister } from '../persister.js';
import type { ForwardMessage } from '../transport/transport.js';
import type { OutcomeCallback, RequestHandle } from '../types.js';
import type { CommandQueue, PendingWrite } from './command-queue.js';
import type { Leadership } from './leadership.js';
import { PendingWrites } from './pending-writes.js';
import { maxGrowthOf, type QuotaGate, type QuotaRejection } from './quota-gate.js';
import { type RetryLookup, rejectUnlessRetry } from './quota-rejection.js';

interface Dependencies {
  readonly loop: Pick<Loop, 'schedule' | 'stopped'>;
  readonly consensus: Pick<Consensus, 'raft' | 'status'>;
  readonly leadership: Pick<Leadership, 'add' | 'propose'>;
  readonly persister: Pick<Persister, 'busy'>;
  readonly stages: Pick<WriteStages, 'queue'>;
  readonly slowAccepts: Pick<SlowAccepts, 'onCommand'>;
  readonly gate: QuotaGate;
  readonly levelGate: Pick<LevelGate, 'isOpen' | 'rejection'>;
  readonly callbacks: Boundary;
  readonly readBarrier: RetryLookup['readBarrier'];
  machine(): StateMachine;
}

export class WritePath {
  private readonly pending: PendingWrites;
  private readonly retries: RetryLookup;

  constructor(
    private readonly options: Pick<
      ReplicaOptions,
      'identity' | 'incarnation' | 'transport' | 'scheduler' | 'bounds' | 'electionTicks' | 'tickMs'
    >,
    private readonly deps: Dependencies,
  ) {
    this.pending = new PendingWrites(
      options.bounds ?? replicaBounds,
      () => options.scheduler.now(),
      (waitMs) => deps.stages.queue.record(waitMs),
      { gate: deps.gate, onRejected: (write, rejection) => this.onRejected(write, rejection) },
    );
    this.retries = {
      readBarrier: deps.readBarrier,
      get machine() {
        return deps.machine();
      },
    };
  }

  /** The applier reports the outcomes of this member's writes here. */
  get outcomes(): Pick<PendingWrites, 'settle' | 'settleUnknown'> {
    return this.pending;
  }

  get counts(): Readonly<
    Pick<PendingWrites, 'waiting' | 'queuedBytes' | 'sequenced' | 'applied' | 'expired' | 'shedCalls'>
  > {
    return this.pending;
  }

  /** True if no write is waiting for its outcome. */
  get isIdle(): boolean {
    return this.pending.waiting + this.pending.sequenced === 0;
  }

  get hasUnsent(): boolean {
    return this.pending.hasUnsent && this.deps.levelGate.isOpen;
  }

  /** See Replica.submit. */
  submit(
    command: Command,
    requestId: string,
    deadlineMs: number,
    done: OutcomeCallback,
    queue?: CommandQueue,
    principal = ANONYMOUS,
    fingerprint = 0,
  ): RequestHandle {
    const machine = this.deps.machine();
    const rejection = levelRejection(command, machine.level);
    if (rejection) {
      this.deps.callbacks.attempt('a write', () => done(rejection, undefined));
      return { cancel() {} };
    }
    this.deps.slowAccepts.onCommand(command);
    const bytes = encodeCommand(command, requestId, principal, fingerprint);
    return this.enqueue(bytes, deadlineMs, done, queue, maxGrowthOf(machine, command.kind, bytes));
  }

  submitPacked(command: Uint8Array, deadlineMs: number, done: OutcomeCallback, queue?: CommandQueue): RequestHandle {
    return this.enqueue(command, deadlineMs, done, queue, maxGrowthOf(this.deps.machine(), 'bulk', command));
  }

  private enqueue(
    command: Uint8Array,
    deadlineMs: number,
    done: OutcomeCallback,
    queue: CommandQueue | undefined,
    maxGrowth: number,
  ): RequestHandle {
    const { loop, callbacks } = this.deps;
    const waiting = this.pending.add(command, deadlineMs, callbacks.wrap('a write', done), queue, maxGrowth);
    if (loop.stopped) this.failAll(stoppingError());
    else loop.schedule();
    return waiting;
  }

  private onRejected(write: PendingWrite, { error, requestId, principal }: QuotaRejection): void {
    const { bytes, deadline } = write;
    // `write.done` is read at call time, because the caller may cancel in the meantime.
    const done: OutcomeCallback = (...result) => write.done?.(...result);
    const repeat = (): RequestHandle => this.enqueue(bytes, deadline, done, undefined, 0);
    rejectUnlessRetry(this.retries, error, requestId, deadline, done, repeat, principal);
  }

  /** Sends the queued commands to the leader. The leader proposes them, along with those of its peers. */
  forward(now: number): void {
    const { identity, incarnation, transport } = this.options;
    const { consensus, leadership, persister, levelGate } = this.deps;
    if (!levelGate.isOpen) return;
    const { leader, role } = consensus.status;
    const { memberId } = identity;
    if (role === 'leader') {
      const machine = this.deps.machine();
      for (let run = this.pending.take(now); run; run = this.pending.take(now))
        leadership.add({ member: memberId, incarnation, ...run }, machine.originState(memberId));
      // While a disk write is in flight, let commands accumulate into fewer, larger log entries.
      if (!persister.busy) leadership.propose(consensus.raft, machine, now);
    } else if (leader !== undefined && transport.isConnected(leader)) {
      for (let run = this.pending.take(now); run; run = this.pending.take(now))
        transport.send({ kind: 'forward', from: memberId, to: leader, incarnation, ...run });
    }
  }

  /** Accepts a peer's commands. Any member but the leader drops them, and the peer resends them. */
  onForwarded({ from, incarnation, firstSequence, commands }: ForwardMessage): void {
    const { consensus, leadership, machine } = this.deps;
    if (consensus.status.role === 'leader')
      leadership.add({ member: from, incarnation, firstSequence, commands }, machine().originState(from));
  }

  resendAll(): void {
    this.pending.resendAll();
  }

  resendIfOverdue(now: number): void {
    if (this.pending.isOverdue(now, electionMsOf(this.options))) this.resendAll();
  }

  expire(now: number): void {
    const { rejection } = this.deps.levelGate;
    if (rejection) this.pending.failAll(rejection);
    this.pending.expire(now);
  }

  failAll(error: QuorateError): void {
    this.pending.failAll(error);
  }
}
