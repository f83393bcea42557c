/** The leader's write path: appends commands to the log, timestamped with the cluster clock. */
import { type ClusterTime, clusterTime, type Index, type MemberId } from '../../base/ids.js';
import type { OverloadNotice } from '../../core/machine/batch.js';
import { LEASE_EXTENSION } from '../../core/machine/bounds.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { OriginState } from '../../core/machine/types.js';
import type { Raft } from '../../core/raft/raft.js';
import { type EncodedRun, encodeBatch, inspectBatch } from '../codec/batch-codec.js';
import type { ListenBacklogs } from '../monitor/listen-backlogs.js';
import type { Overload } from '../monitor/overload.js';
import type { WriteStages } from '../monitor/stages.js';
import { AppendQueue } from './append-queue.js';
import { ClusterClock } from './cluster-clock.js';
import { PartitionWatch } from './partition-watch.js';
import { SteadyMembers } from './steady-members.js';

interface Proposed {
  /** Index of the last entry. */
  readonly last: Index;
  readonly bytes: number;
}

export class Leadership {
  private readonly queue = new AppendQueue();
  private readonly clock: ClusterClock;
  readonly steady = new SteadyMembers();
  readonly partition: PartitionWatch;
  /** Encoded entries that Raft has not accepted yet, because a leadership transfer is in progress. */
  private unproposed: Uint8Array[] = [];
  private lastProposalAt = 0;
  /** The entries proposed in this term and not applied yet, oldest first. */
  private unapplied: Proposed[] = [];
  private unappliedBytes = 0;

  /**
   * @param electionMs the election timeout, which also caps how far the cluster clock advances between two commits
   * @param maxUnappliedBytes above this nothing is proposed, so commands accumulate into fewer, larger entries (like
   * etcd's limit on uncommitted size)
   * @param wall the wall clock
   */
  constructor(
    electionMs: number,
    private readonly maxUnappliedBytes: number,
    private readonly wall: () => number,
    private readonly overload: Pick<Overload, 'calmMs'>,
    private readonly backlogs: Pick<ListenBacklogs, 'longestWaitMs'>,
    private readonly stages?: WriteStages,
  ) {
    this.clock = new ClusterClock(electionMs);
    this.partition = new PartitionWatch(electionMs);
  }

  /** Called on becoming leader. The cluster clock and each member's sequence number continue from the log. */
  begin(raft: Raft, machine: StateMachine, members: readonly MemberId[], now: number): void {
    this.end();
    let newest: ClusterTime = machine.clock;
    for (const member of members) {
      const origin = machine.originState(member);
      if (origin) this.queue.note(member, origin.incarnation, origin.lastSequence);
    }
    for (const entry of raft.tailAfter(machine.appliedIndex)) {
      const { clock, origins } = inspectBatch(entry);
      if (clock > newest) newest = clock;
      for (const { member, incarnation, lastSequence } of origins) this.queue.note(member, incarnation, lastSequence);
    }
    this.clock.begin(newest, now);
    this.lastProposalAt = now;
  }

  /** Called on losing leadership. Queued commands are dropped, and the members that sent them will resend them. */
  end(): void {
    this.stages?.onDeposed();
    this.queue.reset();
    this.steady.reset();
    this.partition.reset();
    this.unproposed = [];
    this.unapplied = [];
    this.unappliedBytes = 0;
  }

  /** @param serving the members that are serving their clients */
  tick(serving: readonly MemberId[], machine: StateMachine, now: number): void {
    this.steady.update(serving, this.clock.peek(now, machine));
  }

  /**
   * Queues commands from this or another member.
   * @param applied that member's sequence state in the state machine, which may be ahead of what the queue knows
   */
  add(run: EncodedRun, applied: OriginState | undefined): void {
    if (applied) this.queue.note(run.member, applied.incarnation, applied.lastSequence);
    this.queue.add(run);
  }

  /** Appends all queued commands, unless too many bytes are already unapplied. */
  propose(raft: Raft, machine: StateMachine, now: number): void {
    if (!this.hasRoom(machine.appliedIndex)) return;
    if (this.unproposed.length === 0) {
      if (this.queue.isEmpty) return;
      for (const runs of this.queue.take()) this.unproposed.push(this.encode(runs, machine, now));
    }
    this.append(raft, now);
  }

  /**
   * Appends an empty batch if the state machine needs one: for expired leases or other pending work, or to advance the
   * cluster clock for leases and canary analysis, since the clock advances only with commits.
   */
  proposeUpkeep(raft: Raft, machine: StateMachine, now: number): void {
    if (!this.queue.isEmpty || this.unproposed.length > 0 || !this.hasRoom(machine.appliedIndex)) return;
    const { nextDeadline, backlog } = machine.status();
    const due = nextDeadline !== undefined && nextDeadline <= this.clock.peek(now, machine);
    const behind =
      (nextDeadline !== undefined || machine.releases.hasTimed) &&
      now - this.lastProposalAt >= this.clock.stepMs(machine) / 2;
    if (!due && !behind && !backlog) return;
    this.unproposed.push(this.encode([], machine, now));
    this.append(raft, now);
  }

  /** Appends the queued commands, or an empty batch if there are none. */
  proposeAnything(raft: Raft, machine: StateMachine, now: number): void {
    if (this.unproposed.length === 0 && this.queue.isEmpty) this.unproposed.push(this.encode([], machine, now));
    this.propose(raft, machine, now);
  }

  private hasRoom(applied: Index): boolean {
    let done = 0;
    for (const { last, bytes } of this.unapplied) {
      if (last > applied) break;
      this.unappliedBytes -= bytes;
      done++;
    }
    if (done > 0) this.unapplied.splice(0, done);
    return this.unappliedBytes < this.maxUnappliedBytes;
  }

  private append(raft: Raft, now: number): void {
    const last = raft.propose(this.unproposed);
    if (last === undefined) return;
    let bytes = 0;
    for (const entry of this.unproposed) bytes += entry.length;
    this.stages?.onProposed(last, now);
    this.unapplied.push({ last, bytes });
    this.unappliedBytes += bytes;
    this.unproposed = [];
    this.lastProposalAt = now;
  }

  private encode(runs: readonly EncodedRun[], machine: StateMachine, now: number): Uint8Array {
    const stamp = this.clock.stamp(now, machine);
    const isPartitioned = this.partition.isPartitioned(now);
    return encodeBatch(stamp, Math.floor(this.wall()), runs, this.overloadNotice(stamp, now), isPartitioned);
  }

  private overloadNotice(stamp: ClusterTime, now: number): OverloadNotice | undefined {
    const calmMs = this.overload.calmMs(now);
    const isRecent = calmMs < LEASE_EXTENSION.reconnectMs;
    const waitMs = this.backlogs.longestWaitMs(now);
    if (!isRecent && waitMs === undefined) return undefined;
    return {
      lastAt: clusterTime(isRecent ? Math.max(0, stamp - Math.floor(calmMs)) : 0),
      steady: this.steady.list,
      ...(waitMs !== undefined && { waitingSince: clusterTime(Math.max(1, stamp - Math.ceil(waitMs))) }),
    };
  }
}
