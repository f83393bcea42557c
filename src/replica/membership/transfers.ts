/** Tracks pending leadership transfer requests. */
import { QuorateError } from '../../base/errors.js';
import type { MemberId } from '../../base/ids.js';
import type { Raft } from '../../core/raft/raft.js';

interface Transfer {
  readonly from: MemberId | undefined;
  /** The target member. If undefined, any other member will do. */
  readonly to: MemberId | undefined;
  readonly deadline: number;
  readonly resolve: (leader: MemberId) => void;
  readonly reject: (error: QuorateError) => void;
}

export class LeadershipTransfers {
  private waiting: Transfer[] = [];

  constructor(private readonly electionMs: number) {}

  /**
   * Starts a leadership transfer and resolves with the new leader.
   * @param disksMs extra time to allow for the peers' disks
   */
  request(raft: Raft, to: MemberId | undefined, now: number, disksMs: number): Promise<MemberId> {
    const { membership, leader: from } = raft.status();
    if (to !== undefined && !membership.voters.includes(to))
      return Promise.reject(new QuorateError('MEMBER_NOT_FOUND', `member ${to} is not a voter of this cluster`));
    if (to !== undefined && from === to) return Promise.resolve(to);
    raft.transferLeadership(to);
    // The transfer takes at most one election timeout, and learning of the new leader takes another.
    const deadline = now + 2 * this.electionMs + disksMs;
    return new Promise((resolve, reject) => this.waiting.push({ from, to, deadline, resolve, reject }));
  }

  onLeader(leader: MemberId): void {
    this.settle(
      ({ from, to }) => (to === undefined ? leader !== from : leader === to),
      ({ resolve }) => resolve(leader),
    );
  }

  expire(now: number): void {
    this.settle(
      ({ deadline }) => deadline <= now,
      ({ reject }) => reject(failed('the leadership transfer timed out; the leader is unchanged')),
    );
  }

  get isEmpty(): boolean {
    return this.waiting.length === 0;
  }

  failAll(reason: string): void {
    this.settle(
      () => true,
      ({ reject }) => reject(failed(reason)),
    );
  }

  private settle(which: (transfer: Transfer) => boolean, how: (transfer: Transfer) => void): void {
    if (this.waiting.length === 0) return;
    const settled = this.waiting.filter(which);
    this.waiting = this.waiting.filter((transfer) => !settled.includes(transfer));
    for (const transfer of settled) how(transfer);
  }
}

function failed(message: string): QuorateError {
  return new QuorateError('TRANSFER_FAILED', message);
}
