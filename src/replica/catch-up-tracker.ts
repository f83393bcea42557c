/**
 * Decides whether this member is current: whether its state is recent enough to act on. Reads never depend on this, but
 * everything with an effect outside the member does, because an old state names addresses and checks that are gone.
 *
 * Only a read barrier makes a member current, since a member that is behind does not know how far. It then stays current
 * without further messages, for as long as it follows a leader and soon applies whatever it learns has been committed.
 */
import type { Index } from '../base/ids.js';
import type { Applier } from './applier.js';
import type { Consensus } from './consensus.js';
import type { Monitors } from './monitor/monitors.js';
import { electionMsOf, type ReplicaOptions } from './options.js';
import type { ReadPath } from './read-path.js';

/** How old a current state may be. It outlasts an election, which would otherwise interrupt every health check. */
const maxAge = { elections: 3, minMs: 3_000 };

interface Dependencies {
  readonly consensus: Pick<Consensus, 'raft'>;
  readonly applier: Pick<Applier, 'machine' | 'installing'>;
  readonly monitors: Pick<Monitors, 'newestAppliedIndex' | 'leaderLag'>;
  readonly reads: Pick<ReadPath, 'barrier'>;
}

export class CatchUpTracker {
  private readonly maxAgeMs: number;
  /** The applied state includes everything that this member could know to be committed at this time. */
  private currentAt = Number.NEGATIVE_INFINITY;
  /** The indexes that were known to be committed and are not applied yet, oldest first. */
  private unapplied: { readonly index: Index; readonly knownAt: number }[] = [];
  /** True if this member may have missed commits without knowing it. */
  private needsBarrier = true;
  private isConfirming = false;

  constructor(
    private readonly options: Pick<ReplicaOptions, 'scheduler' | 'electionTicks' | 'tickMs'>,
    private readonly deps: Dependencies,
  ) {
    this.maxAgeMs = Math.max(maxAge.minMs, maxAge.elections * electionMsOf(options));
  }

  /** Reads the clock, so that it is false at once in a process that resumes after a pause. */
  get isCurrent(): boolean {
    return !this.deps.applier.installing && this.options.scheduler.now() - this.currentAt < this.maxAgeMs;
  }

  tick(now: number): void {
    const { consensus, applier, monitors } = this.deps;
    const status = consensus.raft.status();
    const hasLeader = monitors.leaderLag.usableLeader(status) !== undefined;
    if (applier.installing) this.currentAt = Number.NEGATIVE_INFINITY;
    if (!hasLeader || !this.isCurrent) {
      this.needsBarrier = true;
      this.unapplied = [];
    }
    if (!this.needsBarrier) this.follow(status.commit, now);
    if (hasLeader && !applier.installing && (this.needsBarrier || now - this.currentAt >= this.maxAgeMs / 2))
      this.confirm(now);
  }

  private follow(commit: Index, now: number): void {
    const { applier, monitors } = this.deps;
    // A follower's commit index stops at the end of its own log, so only its peers show that replication lags.
    this.unapplied.push({ index: Math.max(commit, monitors.newestAppliedIndex) as Index, knownAt: now });
    const applied = this.unapplied.findLastIndex(({ index }) => index <= applier.machine.appliedIndex);
    for (const { knownAt } of this.unapplied.splice(0, applied + 1)) this.currentAt = Math.max(this.currentAt, knownAt);
  }

  /** The short deadline keeps a member that barely catches up from starting and stopping its work. */
  private confirm(startedAt: number): void {
    if (this.isConfirming) return;
    this.isConfirming = true;
    this.deps.reads.barrier(startedAt + this.maxAgeMs / 2, (error) => {
      this.isConfirming = false;
      if (error) return;
      this.currentAt = Math.max(this.currentAt, startedAt);
      this.needsBarrier = false;
      this.unapplied = [];
    });
  }
}
