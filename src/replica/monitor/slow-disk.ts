/**
 * Reacts to a local disk write that takes longer than an election timeout. A leader transfers leadership if its
 * followers' disks are faster. Otherwise it stays leader, because a new leader would be just as slow and an election
 * needs even more disk writes. A write is also slow on a member without CPU time, so the log names what delayed it.
 */
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Raft } from '../../core/raft/raft.js';
import type { RaftStatus } from '../../core/raft/types.js';
import { electionMsOf, type ReplicaOptions } from '../options.js';
import type { Persister } from '../persister.js';
import type { Leadership } from '../writes/leadership.js';
import type { CpuWait } from './cpu-wait.js';
import type { DiskStall } from './disk-stall.js';

/** Minimum interval between the warnings for one cause, so that they do not flood the log. */
const warnIntervalMs = 60_000;

const messages = {
  disk: {
    transfer: 'the disk is stalled; transferring leadership',
    slow: 'slow disk: a write is taking longer than raft.election, which delays changes',
  },
  cpu: {
    transfer: 'this member is short of CPU time; transferring leadership',
    slow: 'this member is short of CPU time, so a write is taking longer than raft.election',
  },
  pause: {
    transfer: 'this process was paused or busy during a write; transferring leadership',
    slow: 'this process was paused or busy, so a write is taking longer than raft.election',
  },
};
type Cause = keyof typeof messages;

interface Measurements {
  readonly diskStall: Pick<DiskStall, 'writingMs'>;
  readonly cpuWait: Pick<CpuWait, 'isStarvedNow'>;
}

export class SlowDisk {
  private readonly electionMs: number;
  private readonly warnedAt = new Map<Cause, number>();

  constructor(
    private readonly options: Pick<ReplicaOptions, 'electionTicks' | 'tickMs' | 'log'>,
    private readonly persister: Pick<Persister, 'busyFor'>,
    private readonly leadership: Pick<Leadership, 'proposeAnything'>,
    private readonly measurements: Measurements,
  ) {
    this.electionMs = electionMsOf(options);
  }

  /** Checks the duration of the in-flight write. */
  onTick(raft: Raft, { role, membership }: RaftStatus, machine: StateMachine, now: number): void {
    const ms = Math.round(this.persister.busyFor(now));
    if (ms <= this.electionMs / 2) return;
    const cause = this.causeOf(ms);
    if (role === 'leader' && this.isOutpaced(raft, ms)) {
      this.options.log.warn({ ms }, messages[cause].transfer);
      raft.transferLeadership(undefined);
      return;
    }
    // Append an entry, even an empty one, because the followers' disks can prove faster only if they have something to
    // write.
    if (role === 'leader' && membership.voters.length > 2 && !raft.diskLatency().behind)
      this.leadership.proposeAnything(raft, machine, now);
    if (ms <= this.electionMs || now - (this.warnedAt.get(cause) ?? Number.NEGATIVE_INFINITY) < warnIntervalMs) return;
    this.warnedAt.set(cause, now);
    this.options.log.warn({ ms }, messages[cause].slow);
  }

  /** The disk is the cause if most of the write's duration is its own time. */
  private causeOf(ms: number): Cause {
    const { diskStall, cpuWait } = this.measurements;
    if (diskStall.writingMs > ms / 2) return 'disk';
    return cpuWait.isStarvedNow ? 'cpu' : 'pause';
  }

  /**
   * Returns true if the followers committed long ago what the leader's disk is still writing. The leader may take twice
   * as long as they did, which is normal disk variance.
   */
  private isOutpaced(raft: Raft, ms: number): boolean {
    const { followerCommitTicks } = raft.diskLatency();
    if (followerCommitTicks === undefined || raft.status().transferTarget !== undefined) return false;
    return ms > this.electionMs + 2 * followerCommitTicks * this.options.tickMs;
  }
}
