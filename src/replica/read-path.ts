/** Makes reads wait until this member's state is fresh enough, and fails them early if another member can do better. */
import type { QuorateError } from '../base/errors.js';
import type { Boundary } from '../base/faults.js';
import type { MemberId, Revision } from '../base/ids.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import { isQuorum } from '../core/raft/quorum.js';
import type { Ready } from '../core/raft/types.js';
import type { Consensus } from './consensus.js';
import { stoppingError } from './errors.js';
import type { Loop } from './loop.js';
import { catchingUpError, emptyMemberError } from './membership/recovery-watch.js';
import type { Monitors } from './monitor/monitors.js';
import { electionMsOf, type ReplicaOptions } from './options.js';
import { type ReadCallback, Reads } from './reads.js';
import type { RequestHandle } from './types.js';

/** Number of election timeouts that the members of a new cluster get to connect, before reads stop waiting for them. */
const connectElections = 2;

interface Dependencies {
  readonly loop: Pick<Loop, 'schedule' | 'stopped'>;
  readonly consensus: Pick<Consensus, 'raft' | 'status' | 'isRecovering'>;
  readonly monitors: Pick<Monitors, 'hasSteppedAside'>;
  readonly callbacks: Boundary;
  reaches(member: MemberId): boolean;
  machine(): StateMachine;
}

export class ReadPath {
  private readonly pending: Reads;
  private firstTickAt: number | undefined;

  constructor(
    private readonly options: Pick<ReplicaOptions, 'incarnation' | 'scheduler' | 'electionTicks' | 'tickMs'>,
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

  /** Asks Raft for one read index that covers all new barriers. */
  requestReadIndex(): void {
    const token = this.pending.nextRound();
    if (token !== undefined) this.deps.consensus.raft.readIndex(token);
  }

  onReadStates(states: Ready['readStates']): void {
    for (const { token, index, failed } of states)
      this.pending.onReadState(token, index, failed, this.deps.machine().appliedIndex);
  }

  onApplied(): void {
    const { appliedIndex, revision } = this.deps.machine();
    this.pending.onApplied(appliedIndex, revision);
  }

  tick(now: number): void {
    this.pending.expire(now);
    if (this.deps.machine().appliedIndex === 0) this.failIfAlone(now);
  }

  /**
   * Reads on an empty member wait for a new cluster's first election. If too few peers are reachable for one, this
   * member may instead have lost its disk, and its clients should try the others.
   */
  private failIfAlone(now: number): void {
    const { leader, recovering, membership } = this.deps.consensus.status;
    this.firstTickAt ??= now;
    if (now - this.firstTickAt < connectElections * electionMsOf(this.options)) return;
    if (leader === undefined && !recovering && !isQuorum(membership.voters, membership.outgoing, this.deps.reaches))
      this.failAll(emptyMemberError());
  }

  failAll(error: QuorateError): void {
    this.pending.failAll(error);
  }
}
