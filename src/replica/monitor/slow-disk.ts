/**
 * Reacts to a local disk write that takes longer than an election timeout. A leader transfers leadership if its
 * followers' disks are faster. Otherwise it stays leader, because a new leader would be just as slow and an election
 * needs even more disk writes.
 */
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Raft } from '../../core/raft/raft.js';
import type { RaftStatus } from '../../core/raft/types.js';
import { electionMsOf, type ReplicaOptions } from '../options.js';
import type { Persister } from '../persister.js';
import type { Leadership } from '../writes/leadership.js';

/** Minimum interval between slow disk warnings, so that they do not flood the log. */
const warnIntervalMs = 60_000;

export class SlowDisk {
  private readonly electionMs: number;
  private warnedAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly options: Pick<ReplicaOptions, 'electionTicks' | 'tickMs' | 'log'>,
    private readonly persister: Pick<Persister, 'busyFor'>,
    private readonly leadership: Pick<Leadership, 'proposeAnything'>,
  ) {
    this.electionMs = electionMsOf(options);
  }

  /** Checks the duration of the in-flight write. */
  onTick(raft: Raft, { role, membership }: RaftStatus, machine: StateMachine, now: number): void {
    const ms = Math.round(this.persister.busyFor(now));
    if (ms <= this.electionMs / 2) return;
    if (role === 'leader' && this.isOutpaced(raft, ms)) {
      this.options.log.warn({ ms }, 'the disk is stalled; transferring leadership');
      raft.transferLeadership(undefined);
      return;
    }
    // Append an entry, even an empty one, because the followers' disks can prove faster only if they have something to
    // write.
    if (role === 'leader' && membership.voters.length > 2 && !raft.pace().behind)
      this.leadership.proposeAnything(raft, machine, now);
    if (ms <= this.electionMs || now - this.warnedAt < warnIntervalMs) return;
    this.warnedAt = now;
    this.options.log.warn({ ms }, 'slow disk: a write is taking longer than raft.election, which delays changes');
  }

  /**
   * Returns true if the followers committed long ago what the leader's disk is still writing. The leader may take twice
   * as long as they did, which is normal disk variance.
   */
  private isOutpaced(raft: Raft, ms: number): boolean {
    const { followerCommitTicks } = raft.pace();
    if (followerCommitTicks === undefined || raft.status().transferTarget !== undefined) return false;
    return ms > this.electionMs + 2 * followerCommitTicks * this.options.tickMs;
  }
}
