/**
 * Detects that this member hears from the leader but does not keep up with it. A heartbeat shows only that the leader is
 * alive, so the evidence is the applied index in the peers' reports. Read barriers would not do, because they also
 * fail on members that miss nothing, such as after an election with slow disks.
 */
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { RaftStatus } from '../../core/raft/types.js';
import type { Consensus } from '../consensus.js';
import { electionMsOf, type ReplicaOptions } from '../options.js';
import type { MemberLag } from '../types.js';
import type { StatusReports } from './status-reports.js';

/** A voter gives up on a silent leader by this time. A learner never campaigns, so Raft would name its leader forever. */
const silentElections = 2;
/** Bounds `unapplied`. More reports only make the age of a member that catches up less exact. */
const maxUnapplied = 256;

interface Parts {
  readonly consensus: Pick<Consensus, 'raft'>;
  reaches(member: MemberId): boolean;
  readonly reports: Pick<StatusReports, 'isUnheardBy'>;
  appliedIndex(): number;
}

interface Position {
  index: number;
  /** Set if the leader reported it. Another peer may be behind itself. */
  reportedAt: number | undefined;
  /** By the tick clock. */
  readonly knownSince: number;
}

export class LeaderLag {
  private readonly electionMs: number;
  /** Advances with ticks, so that a pause of this process is no lag. */
  private clock = 0;
  /** The positions that peers have reported and this member has not applied, oldest first. */
  private unapplied: Position[] = [];
  /** The applied state includes everything that the leader had applied at this time. */
  private syncedAt: number | undefined;
  private heardLeader: MemberId | undefined;
  private applied = 0;
  private progressedAt = 0;
  /** How long this member has heard from leaders that it cannot send to. */
  private unreachedMs = 0;
  private isTrailing = false;

  constructor(
    private readonly options: Pick<ReplicaOptions, 'scheduler' | 'electionTicks' | 'tickMs'>,
    private readonly parts: Parts,
  ) {
    this.electionMs = electionMsOf(options);
  }

  /** Undefined while this member keeps up, or hears from no leader. */
  get lag(): MemberLag | undefined {
    const isDisconnected = this.disconnectedMs > 0;
    return isDisconnected || this.isTrailing ? { isDisconnected, missesCommits: this.unapplied.length > 0 } : undefined;
  }

  /** See ReplicaStatus.outdatedMs. */
  get outdatedMs(): number | undefined {
    const isOutdated = this.unapplied.length > 0 || this.disconnectedMs > 0;
    return isOutdated && this.syncedAt !== undefined ? this.options.scheduler.now() - this.syncedAt : undefined;
  }

  /** How long this member has been unable to send to the leader that it hears. 0 during an ordinary reconnect. */
  get disconnectedMs(): number {
    const { heardLeader, unreachedMs } = this;
    return heardLeader !== undefined && unreachedMs > Math.max(limits.staleAfterMs, 2 * this.electionMs)
      ? unreachedMs
      : 0;
  }

  /** Returns the leader that Raft names, unless it is silent or this member cannot send to it. */
  usableLeader({ leader, leaderSilenceTicks }: RaftStatus): MemberId | undefined {
    return this.isSilent(leaderSilenceTicks) || this.disconnectedMs > 0 ? undefined : leader;
  }

  onReport(from: MemberId, appliedIndex: number): void {
    const isLeader = from === this.heardLeader;
    if (!isLeader && appliedIndex <= (this.unapplied.at(-1)?.index ?? this.applied)) return;
    const reportedAt = isLeader ? this.options.scheduler.now() : undefined;
    const last = this.unapplied[maxUnapplied - 1];
    if (last) Object.assign(last, { index: appliedIndex, reportedAt });
    else this.unapplied.push({ index: appliedIndex, reportedAt, knownSince: this.clock });
    this.dropApplied();
  }

  tick(): void {
    const { consensus, appliedIndex } = this.parts;
    const { role, leader, leaderSilenceTicks } = consensus.raft.status();
    const heardLeader = this.isSilent(leaderSilenceTicks) ? undefined : leader;
    this.clock += this.options.tickMs;
    this.heardLeader = heardLeader;
    if (heardLeader !== undefined)
      this.unreachedMs = this.reaches(heardLeader) ? 0 : this.unreachedMs + this.options.tickMs;
    if (role === 'leader') {
      this.unapplied = [];
      this.syncedAt = this.options.scheduler.now();
    }
    if (appliedIndex() !== this.applied) this.progressedAt = this.clock;
    this.applied = appliedIndex();
    this.dropApplied();
    this.isTrailing = this.trails();
  }

  /** A connection that drops packets can look open for long. A busy one delays reports too, but not the log. */
  private reaches(leader: MemberId): boolean {
    return this.parts.reaches(leader) && !(this.isTrailing && this.parts.reports.isUnheardBy(leader));
  }

  private isSilent(ticks: number): boolean {
    return ticks >= silentElections * this.options.electionTicks;
  }

  private dropApplied(): void {
    const applied = this.parts.appliedIndex();
    const reached = this.unapplied.splice(0, this.unapplied.findLastIndex(({ index }) => index <= applied) + 1);
    // A member that cannot send is about to miss commits, and its clients must leave even while the cluster is idle.
    if (this.unreachedMs === 0) for (const { reportedAt } of reached) this.syncedAt = reportedAt ?? this.syncedAt;
  }

  /** A member that makes progress, as in a bulk import, gets twice the time. It recovers only well within the limit. */
  private trails(): boolean {
    const [oldest] = this.unapplied;
    if (!oldest || this.heardLeader === undefined) return false;
    const behindMs = this.clock - oldest.knownSince;
    // The leader sends more only once earlier entries are on this member's disk.
    const diskMs = this.parts.consensus.raft.diskLatency().graceTicks * this.options.tickMs;
    const limitMs = Math.max(limits.replicaLagMs, 2 * this.electionMs) + diskMs;
    if (this.isTrailing) return behindMs > limits.staleAfterMs;
    return Math.min(behindMs, this.clock - this.progressedAt) > limitMs || behindMs > 2 * limitMs;
  }
}
