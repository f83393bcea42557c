/** Handlers for vote and pre-vote requests. They apply in every role. */
import type { MemberId } from '../../base/ids.js';
import { mustNotBootstrap } from './bootstrap.js';
import { awaitsDisks, supportCandidate } from './disk-latency.js';
import { isReadReplica } from './membership.js';
import { noteCandidateLog } from './missing-voters.js';
import type { RaftState } from './state.js';
import type { PreVoteRequest, VoteRequest } from './types.js';

/** Replies whether this member would vote for the sender. Changes neither the term nor the vote (dissertation §9.6). */
export function onPreVoteRequest(raft: RaftState, message: PreVoteRequest): void {
  if (mustNotBootstrap(raft, message.lastIndex)) return;
  noteCandidateLog(raft, message);
  if (mayCampaignAsLearner(raft) && !raft.log.isUpToDate(message.lastIndex, message.lastTerm))
    raft.blocksCandidate = true;
  const open = message.term > raft.term || (message.term === raft.term && canVoteFor(raft, message.from));
  const granted =
    open &&
    !raft.recovering &&
    !raft.hasLiveLeader &&
    raft.log.isUpToDate(message.lastIndex, message.lastTerm) &&
    !winsTieBreak(raft, message) &&
    (raft.supported?.candidate === message.from || !awaitsDisks(raft));
  if (granted) supportCandidate(raft, message.from);
  const { id: from, term } = raft;
  raft.send({ kind: 'preVoteReply', from, to: message.from, term, granted, requestTerm: message.term });
}

function mayCampaignAsLearner({ id, membership }: RaftState): boolean {
  return membership.learners.includes(id) && !isReadReplica(membership, id);
}

/**
 * Breaks ties to avoid a split vote, since followers often detect a dead leader at the same moment. In its first round,
 * a pre-candidate rejects a rival with an identical log position and a higher id, unless that rival has already
 * rejected it. Later rounds rely on randomized timeouts alone.
 */
function winsTieBreak(raft: RaftState, rival: PreVoteRequest): boolean {
  return (
    raft.role === 'preCandidate' &&
    raft.preVoteRounds === 1 &&
    raft.id < rival.from &&
    raft.log.last === rival.lastIndex &&
    raft.log.lastTerm === rival.lastTerm &&
    raft.votes.get(rival.from) !== false
  );
}

/**
 * Handles RequestVote (Raft §5.2, §5.4.1). The term has already been adopted. A granted vote is sent once persisted.
 */
export function onVoteRequest(raft: RaftState, message: VoteRequest): void {
  if (mustNotBootstrap(raft, message.lastIndex)) return;
  const granted =
    message.term === raft.term &&
    canVoteFor(raft, message.from) &&
    !raft.recovering &&
    raft.log.isUpToDate(message.lastIndex, message.lastTerm);
  const { id: from, term } = raft;
  if (!granted) {
    raft.send({ kind: 'voteReply', from, to: message.from, term, granted });
    return;
  }
  raft.votedFor = message.from;
  raft.supported = { candidate: message.from, since: raft.now };
  raft.resetElectionTimer();
  raft.sendAfterPersist({ kind: 'voteReply', from, to: message.from, term, granted });
}

/**
 * Returns true if this member has neither voted for another candidate nor, if it has not voted, seen a leader in this
 * term.
 */
function canVoteFor(raft: RaftState, candidate: MemberId): boolean {
  return raft.votedFor === candidate || (raft.votedFor === undefined && raft.leader === undefined);
}
