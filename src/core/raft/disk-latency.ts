/**
 * Adapts election timing to slow disks. A vote must be persisted before it is sent. If that takes longer than an
 * election timeout, each election is preempted by the next and no leader is ever elected. A member therefore extends
 * its timeouts in proportion to its own write latency. If all disks are slow, all members wait. If only one is slow,
 * only that member waits.
 */
import type { Index, MemberId } from '../../base/ids.js';
import type { RaftState } from './state.js';

/**
 * How many disk writes to allow time for on another member: one already in flight, the awaited one, and one as a
 * margin.
 */
const writesWaitedFor = 3;
/**
 * Caps the extra wait, in election timeouts, so that a disk that hung for an hour does not cause a wait of hours.
 * Slower disks need a longer election timeout.
 */
const maxElectionTimeouts = 10;

/**
 * Returns the extra ticks to wait for anything that other members must persist first. Returns 0 if the local disk is
 * fast.
 */
export function diskGraceTicks({ persistence, now, options }: RaftState): number {
  return Math.min(writesWaitedFor * persistence.ticksPerWrite(now), maxElectionTimeouts * options.electionTicks);
}

/**
 * Records that this member supports a candidate, possibly itself, which starts the wait for slow disks. A repeated
 * attempt by the same candidate does not extend the wait.
 */
export function supportCandidate(raft: RaftState, candidate: MemberId): void {
  if (raft.supported?.candidate !== candidate) raft.supported = { candidate, since: raft.now };
}

/**
 * Returns true if an election is in progress and is waiting only for disks. The election timer is paused meanwhile,
 * because starting another election would only delay the result.
 */
export function awaitsDisks(raft: RaftState): boolean {
  // While this candidate's own vote is still being written, a new election is pointless: its vote would be persisted
  // even later.
  if (raft.role === 'candidate' && !raft.votes.has(raft.id)) return true;
  return raft.supported !== undefined && raft.now - raft.supported.since < diskGraceTicks(raft);
}

/** Disk latency as seen by Raft, in ticks. */
export interface DiskLatency {
  /** The extra time, beyond an election timeout, that this member allows for other members' disks. */
  readonly graceTicks: number;
  /** True if the log has entries that are not yet persisted on this member. */
  readonly behind: boolean;
  /**
   * Leader only: how long the followers took to commit the oldest entry that the leader has not yet persisted.
   * Undefined if they have not committed it, in which case the leader's disk is no reason to transfer leadership.
   */
  readonly followerCommitTicks: number | undefined;
}

export function diskLatencyOf(raft: RaftState): DiskLatency {
  const { log, persistence, outpacedAt } = raft;
  const began = outpacedAt && persistence.beganFor((log.persisted + 1) as Index);
  return {
    graceTicks: diskGraceTicks(raft),
    behind: log.persisted < log.last,
    followerCommitTicks: outpacedAt && outpacedAt - (began ?? outpacedAt),
  };
}
