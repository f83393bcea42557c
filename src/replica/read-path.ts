/** Makes reads wait until this member's state is fresh enough, and fails them early if another member can do better. */
import type { QuorateError } from '../base/errors.js';
import type { Boundary } from '../base/faults.js';
import type { MemberId, Revision } from '../base/ids.js';
import { limits } from '../base/limits.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import { isQuorum } from '../core/raft/quorum.js';
import type { Ready } from '../core/raft/types.js';
import type { Consensus } from './consensus.js';
import { stoppingError } from './errors.js';
import type { LevelGate } from './level-gate.js';
import type { Loop } from './loop.js';
import { catchingUpError } from './membership/recovery-watch.js';
import type { Monitors } from './monitor/monitors.js';
import { electionMsOf, type ReplicaOptions } from './options.js';
import { type ReadCallback, Reads } from './reads.js';
import type { RequestHandle } from './types.js';

/** Number of election timeouts that the members of a new cluster get to connect, before reads stop waiting for them. */
const connectElections = 2;

interface Dependencies {
  readonly loop: Pick<Loop, 'schedule' | 'stopped'>;
  readonly consensus: Pick<Consensus, 'raft' | 'status' | 'isRecovering'>;
  readonly monitors: Pick<Monitors, 'hasSteppedAside' | 'recency'>;
  readonly levelGate: Pick<LevelGate, 'isOpen' | 'rejection' | 'aloneError'>;
  readonly callbacks: Boundary;
  reaches(member: MemberId): boolean;
  machine(): StateMachine;
}

export class ReadPath {
  private readonly pending: Reads;
  private firstTickAt: number | undefined;
  private turnAt = 0;
  private readonly lastRound = { number: 0, at: 0 };

  constructor(
    private readonly options: Pick<
      ReplicaOptions,
      'incarnation' | 'scheduler' | 'electionTicks' | 'heartbeatTicks' | 'tickMs'
    >,
    private readonly deps: Dependencies,
  ) {
    this.pending = Reads.forIncarnation(options.incarnation);
  }

  get counts(): Pick<Reads, 'waiting' | 'shedCalls'> {
    return this.pending;
  }

  /** True while the applied state may be far out of date, after stepping aside or losing data. */
  get isCatchingUp(): boolean {
    const { monitors, consensus, machine } = this.deps;
    return monitors.hasSteppedAside() || consensus.isRecovering(machine().appliedIndex);
  }

  /** See Replica.readBarrier. */
  barrier(deadlineMs: number, callback: ReadCallback): RequestHandle {
    if (this.deps.levelGate.isOpen) return this.barrierAtAnyLevel(deadlineMs, callback);
    let held: RequestHandle | undefined;
    const confirming = this.barrierAtAnyLevel(deadlineMs, (error) => {
      if (error || this.deps.levelGate.isOpen) callback(error);
      else held = this.pending.hold(deadlineMs, this.deps.callbacks.wrap('a read', callback));
    });
    return { cancel: () => (held ?? confirming).cancel() };
  }

  /** See Replica.readBarrierAtAnyLevel. */
  barrierAtAnyLevel(deadlineMs: number, callback: ReadCallback): RequestHandle {
    const { loop, callbacks } = this.deps;
    const done = callbacks.wrap('a read', callback);
    const waiting = this.isCatchingUp
      ? this.addWithShortDeadline(deadlineMs, done)
      : this.pending.add(deadlineMs, done);
    if (loop.stopped) this.failAll(stoppingError());
    else loop.schedule();
    return waiting;
  }

  /** Recovery can take long, so the read fails after one election timeout and the client can try another member. */
  private addWithShortDeadline(deadlineMs: number, done: ReadCallback): RequestHandle {
    const soon = Math.min(deadlineMs, this.options.scheduler.now() + electionMsOf(this.options));
    return this.pending.add(soon, (error) => done(error?.reason === 'NO_QUORUM' ? catchingUpError() : error));
  }

  waitForRevision(revision: Revision, deadlineMs: number, callback: ReadCallback): RequestHandle {
    const { loop, callbacks, machine } = this.deps;
    const done = callbacks.wrap('a read', callback);
    const waiting = this.pending.addForRevision(revision, deadlineMs, done, machine().revision);
    if (loop.stopped) this.failAll(stoppingError());
    else this.onApplied();
    return waiting;
  }

  /** Asks Raft for one read index that covers all new barriers. Without any, this member may need one for its age. */
  requestReadIndex(now: number): void {
    const { consensus, monitors } = this.deps;
    this.paceHeartbeatRounds(now);
    const round = this.pending.nextRound(now);
    const due = round === undefined ? monitors.recency.requestDue(now) : 'now';
    if (!due) return;
    const token = round ?? this.pending.newToken();
    monitors.recency.onRequest(token, now);
    consensus.raft.readIndex(token, due !== 'now');
  }

  private paceHeartbeatRounds(now: number): void {
    const { raft } = this.deps.consensus;
    const { lastRound } = this;
    // A new round began at the end of the last turn.
    if (raft.state.readRound !== lastRound.number) {
      lastRound.number = raft.state.readRound;
      lastRound.at = this.turnAt;
    }
    this.turnAt = now;
    raft.overlapReadRounds(now - lastRound.at >= limits.readRoundGapMs);
  }

  onReadStates(states: Ready['readStates']): void {
    for (const { token, index, failed } of states) {
      if (!failed) this.deps.monitors.recency.onReadIndex(token, index);
      this.pending.onReadState(token, index, failed, this.deps.machine().appliedIndex);
    }
  }

  onApplied(): void {
    const { appliedIndex, revision } = this.deps.machine();
    // First, so that the responses carry the new age.
    this.deps.monitors.recency.onApplied();
    this.pending.onApplied(appliedIndex, revision);
    if (this.deps.levelGate.isOpen) this.pending.release(undefined);
  }

  tick(now: number): void {
    this.pending.expire(now);
    const { monitors, loop, levelGate } = this.deps;
    const { heartbeatTicks, tickMs } = this.options;
    // A request that can wait shares the turn and the packet of the next heartbeat. A sole voter has none.
    if (monitors.recency.requestDue(now) === 'now' || monitors.recency.requestDue(now - heartbeatTicks * tickMs))
      loop.schedule();
    if (levelGate.rejection) this.pending.release(levelGate.rejection);
    else if (!levelGate.isOpen) this.failIfAlone(now);
  }

  /**
   * Reads at the level gate wait for an election, such as a new cluster's first. If too few peers are reachable for one,
   * this member may instead have lost its disk, and its clients should try the others.
   */
  private failIfAlone(now: number): void {
    const { leader, recovering, membership } = this.deps.consensus.status;
    this.firstTickAt ??= now;
    if (now - this.firstTickAt < connectElections * electionMsOf(this.options)) return;
    if (leader === undefined && !recovering && !isQuorum(membership.voters, membership.outgoing, this.deps.reaches))
      this.failAll(this.deps.levelGate.aloneError);
  }

  failAll(error: QuorateError): void {
    this.pending.failAll(error);
  }
}
