/**
 * How long members wait for one another's disks. Votes are promised when they are on disk, so where that takes longer than an election timeout, each candidate
 * would be overtaken by the next one and nobody ever elected. A member therefore gives the others the time that its own disk takes at present: where all are
 * slow, all wait; one that is slow among fast ones waits alone.
 */
import type { Index, MemberId } from '../../base/ids.js';
import type { RaftState } from './state.js';

/** The write under way on the other disk, the one that is waited for, and as much to spare. */
const writesWaitedFor = 3;
/** Disks may take that many election timeouts; whoever has slower ones sets a longer timeout. A member whose disk hung for an hour must not wait for hours. */
const mostElections = 10;

/** Ticks to add to a wait for what others must write first. 0 while this member's own disk is well. */
export function ticksForDisks({ persistence, now, options }: RaftState): number {
  return Math.min(writesWaitedFor * persistence.ticksPerWrite(now), mostElections * options.electionTicks);
}

/** This member has agreed that another one, or itself, stands for election. One that comes again without having won gets no further time. */
export function back(raft: RaftState, candidate: MemberId): void {
  if (raft.backed?.candidate !== candidate) raft.backed = { candidate, since: raft.now };
}

/** Whether an election is under way that only disks hold up, so that another one would make it later: the election timer stands still. */
export function awaitsDisks(raft: RaftState): boolean {
  // Whatever a candidate began anew would be on its disk later than the vote that is being written.
  if (raft.role === 'candidate' && !raft.votes.has(raft.id)) return true;
  return raft.backed !== undefined && raft.now - raft.backed.since < ticksForDisks(raft);
}

/** How the disks do, in ticks. */
export interface Pace {
  /** What this member gives others for their disks, beside an election timeout. */
  readonly patience: number;
  /** There are entries that are not on this member's disk. */
  readonly behind: boolean;
  /**
   * Leader: what the others took to commit the entry that is next to reach its own disk. Undefined: they have not, so that its disk is no reason for another
   * leader.
   */
  readonly othersTook: number | undefined;
}

export function paceOf(raft: RaftState): Pace {
  const { log, persistence, outpacedAt } = raft;
  const began = outpacedAt && persistence.beganFor((log.persisted + 1) as Index);
  return {
    patience: ticksForDisks(raft),
    behind: log.persisted < log.last,
    othersTook: outpacedAt && outpacedAt - (began ?? outpacedAt),
  };
}
