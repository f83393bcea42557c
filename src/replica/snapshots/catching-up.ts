/**
 * The followers that have installed a Raft snapshot, and still need the entries that were written meanwhile. If the log
 * were trimmed when the transfer ends, they would need another snapshot, and so on for as long as the writes go on.
 */
import type { Index, MemberId } from '../../base/ids.js';

interface Follower {
  /** The log must be retained after this index. */
  index: Index;
  readonly sentBytes: number;
  progressedAt: number;
}

/** The leader's log, as the limits need it. */
export interface PinnedLog {
  /** Returns the size of the log after an index. */
  bytesAfter(index: Index): number;
  /** Returns how much log a follower may pin, given the bytes of its snapshot that have been sent. */
  maxBytes(sentBytes: number): number;
  /** Returns the last index that a follower has persisted, or undefined if this member does not lead it. */
  matchOf(member: MemberId): Index | undefined;
  readonly applied: Index;
}

export class CatchingUpFollowers {
  private readonly followers = new Map<MemberId, Follower>();

  constructor(private readonly stallMs: number) {}

  get indexes(): Index[] {
    return [...this.followers.values()].map(({ index }) => index);
  }

  add(member: MemberId, index: Index, sentBytes: number, now: number): void {
    this.followers.set(member, { index, sentBytes, progressedAt: now });
  }

  /** Releases the log of the followers that have caught up, have stalled, or pin more than their transfer could. */
  update(log: PinnedLog, now: number): void {
    for (const [member, follower] of this.followers) {
      const match = log.matchOf(member);
      if (match !== undefined && match > follower.index) {
        follower.index = match;
        follower.progressedAt = now;
      }
      const { index, sentBytes, progressedAt } = follower;
      const isOver = match === undefined || match >= log.applied || now - progressedAt >= this.stallMs;
      if (isOver || log.bytesAfter(index) > log.maxBytes(sentBytes)) this.followers.delete(member);
    }
  }
}
