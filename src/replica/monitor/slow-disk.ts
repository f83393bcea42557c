/**
 * What a member does about a write to its own disk that takes longer than an election timeout. A leader hands over to members whose disks are faster. Where none
 * is, another leader would wait for the same disks, and an election for even more of them: then it goes on.
 */
import type { Machine } from '../../core/machine/machine.js';
import type { Raft } from '../../core/raft/raft.js';
import type { RaftStatus } from '../../core/raft/types.js';
import type { ReplicaOptions } from '../options.js';
import type { Persister } from '../persister.js';
import type { Leadership } from '../writes/leadership.js';

/** Who is told of every slow write reads nothing else. */
const tellEveryMs = 60_000;

export class SlowDisk {
  private readonly electionMs: number;
  private toldAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly options: Pick<ReplicaOptions, 'electionTicks' | 'tickMs' | 'log'>,
    private readonly persister: Pick<Persister, 'busyFor'>,
    private readonly leadership: Pick<Leadership, 'proposeAnything'>,
  ) {
    this.electionMs = options.electionTicks * options.tickMs;
  }

  /** Looks at the write under way. */
  onTick(raft: Raft, { role, membership }: RaftStatus, machine: Machine, now: number): void {
    const ms = Math.round(this.persister.busyFor(now));
    if (ms <= this.electionMs / 2) return;
    if (role === 'leader' && this.isOutpaced(raft, ms)) {
      this.options.log.warn({ ms }, 'the disk is stuck: handing leadership over');
      raft.transferLeadership(undefined);
      return;
    }
    // Others can only show that they are faster if they have something to write.
    if (role === 'leader' && membership.voters.length > 2 && !raft.pace().behind)
      this.leadership.proposeAnything(raft, machine, now);
    if (ms <= this.electionMs || now - this.toldAt < tellEveryMs) return;
    this.toldAt = now;
    this.options.log.warn({ ms }, 'the disk is slow: a write has taken longer than raft.election, and changes wait');
  }

  /** Whether the others have long done without this disk what it is still at. Twice their time is no more than what disks vary by. */
  private isOutpaced(raft: Raft, ms: number): boolean {
    const { othersTook } = raft.pace();
    if (othersTook === undefined || raft.status().transferTarget !== undefined) return false;
    return ms > this.electionMs + 2 * othersTook * this.options.tickMs;
  }
}
