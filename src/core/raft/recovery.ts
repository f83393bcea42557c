/**
 * How a member that has lost data becomes whole again. It may have voted in elections, and acknowledged entries, of which it knows nothing any more: a vote
 * or an acknowledgement that it gave now could count twice. So until it is whole
 * - it neither votes, nor campaigns, nor vouches for a leader (voting.ts, candidate.ts, follower.ts);
 * - it acknowledges only what was committed without it, and a leader counts no more of it (leader.ts).
 *
 * It is whole when it holds what a leader had committed at a moment at which a majority of voters that lost nothing followed that leader, later than
 * the loss. Every leader that was elected with a lost vote had another voter in that majority, who would have known the later term; and
 * whatever was committed with a lost acknowledgement is in that leader's log, before that point (Raft §5.4). Just this is what a linearizable read asks a leader.
 */
import type { Index } from '../../base/ids.js';
import { allVoters } from './membership.js';
import { majority } from './quorum.js';
import type { RaftState } from './state.js';
import type { ReadIndexReply } from './types.js';

/** Below those of the replica's reads, which begin with the time of the start. */
const TOKENS = 2 ** 40;

export class Recovery {
  /** What a leader had committed when a majority followed it. */
  target: Index | undefined = undefined;
  /** Drawn anew for each run: an answer to an earlier one, before the loss, proves nothing. */
  private readonly token: number;
  private askedAt = Number.NEGATIVE_INFINITY;
  private askedIn = 0;

  constructor(random: () => number) {
    this.token = 1 + Math.floor(random() * (TOKENS - 1));
  }

  /** The leader is there: ask it, and again when no answer came. */
  ask(raft: RaftState): void {
    const { id: from, leader: to, term, now, options } = raft;
    if (this.target !== undefined || to === undefined) return;
    if (this.askedIn === term && now - this.askedAt < options.electionTicks) return;
    this.askedAt = now;
    this.askedIn = term;
    raft.send({ kind: 'readIndexRequest', from, to, term, token: this.token });
  }

  /** Returns whether it was this one's question. */
  onReply({ token, index, refused }: ReadIndexReply): boolean {
    if (token !== this.token) return false;
    if (refused) this.askedIn = 0;
    else this.target ??= index;
    return true;
  }

  isOver(raft: RaftState): boolean {
    if (this.target === undefined || Math.min(raft.commit, raft.log.persisted) < this.target) return false;
    return raft.now >= longestCandidacy(raft);
  }
}

/**
 * A candidate that has got a lost vote may still wait for others, and where the majority that followed the leader need not include it, that could elect it
 * later: with five voters or more. A candidacy lasts less than two election timeouts; one more is for clocks that differ.
 */
function longestCandidacy({ membership, options }: RaftState): number {
  const voters = allVoters(membership).length;
  return voters - 1 > majority(voters) ? 3 * options.electionTicks : 0;
}
