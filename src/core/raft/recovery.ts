/**
 * Safely rejoins a member that has lost data. It may have forgotten votes and acknowledgments, so new ones could be
 * counted twice. Until it has recovered:
 * - It does not vote, campaign or confirm leadership (voting.ts, candidate.ts, follower.ts).
 * - It acknowledges only entries that were committed without it, and the leader counts no more than that (leader.ts).
 *
 * The member has recovered once it has persisted everything up to a read index obtained after the loss. That index was
 * confirmed by a majority of voters that lost no data. Any newer leader elected with a forgotten vote would have had a
 * voter in that majority, which would have reported the higher term. Any entry committed with a forgotten
 * acknowledgment is in the confirming leader's log at or before that index (Raft §5.4).
 */
import type { Index } from '../../base/ids.js';
import { allVoters } from './membership.js';
import { majority } from './quorum.js';
import type { RaftState } from './state.js';
import type { ReadIndexReply } from './types.js';

/**
 * Upper bound of the ReadIndex tokens used for recovery from data loss. Ordinary read tokens are above it, because they
 * start from the boot time.
 */
const TOKENS = 2 ** 40;

export class Recovery {
  /** The read index that this member must persist in order to recover. */
  target: Index | undefined = undefined;
  /**
   * The ReadIndex token. It is random per process, so a reply to a request from before the data loss is never accepted.
   */
  private readonly token: number;
  private askedAt = Number.NEGATIVE_INFINITY;
  private askedIn = 0;

  /** @param startedAt the tick at which the loss was noticed */
  constructor(
    random: () => number,
    private readonly startedAt = 0,
  ) {
    this.token = 1 + Math.floor(random() * (TOKENS - 1));
  }

  /** Requests a read index from the leader. Retries after an election timeout or in a new term. */
  ask(raft: RaftState): void {
    const { id: from, leader: to, term, now, options } = raft;
    if (this.target !== undefined || to === undefined) return;
    if (this.askedIn === term && now - this.askedAt < options.electionTicks) return;
    this.askedAt = now;
    this.askedIn = term;
    raft.send({ kind: 'readIndexRequest', from, to, term, token: this.token });
  }

  /** Returns true if the reply belongs to the recovery request. */
  onReply({ token, index, refused }: ReadIndexReply): boolean {
    if (token !== this.token) return false;
    if (refused) this.askedIn = 0;
    else this.target ??= index;
    return true;
  }

  isComplete(raft: RaftState): boolean {
    if (this.target === undefined || Math.min(raft.commit, raft.log.persisted) < this.target) return false;
    return raft.now - this.startedAt >= longestCandidacy(raft);
  }
}

/**
 * Returns the minimum recovery time in ticks. With five or more voters, a candidate holding a forgotten vote may be
 * outside the majority that confirmed the leader, and could still win later. A candidacy lasts less than two election
 * timeouts, and a third allows for clock drift.
 */
function longestCandidacy({ membership, options }: RaftState): number {
  const voters = allVoters(membership).length;
  return voters - 1 > majority(voters) ? 3 * options.electionTicks : 0;
}
