/** The pre-candidate and candidate roles (Raft §5.2, dissertation §9.6). */
import type { MemberId, Term } from '../../base/ids.js';
import { mustWaitForVoters } from './accepted-loss.js';
import { mustNotBootstrap } from './bootstrap.js';
import { allVoters, isVoter } from './membership.js';
import { tally } from './quorum.js';
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from './roles.js';
import type { RaftState } from './state.js';
import type { PreVoteReply, VoteReply } from './types.js';

/** Starts a pre-vote. Called when the election timer expires or the leader's process is known to have exited. */
export function onElectionTimeout(raft: RaftState): void {
  if (!raft.electable) return;
  if (mustNotBootstrap(raft, raft.log.last)) return;
  becomePreCandidate(raft);
  raft.votes.set(raft.id, true);
  for (const to of allVoters(raft.membership)) sendPreVoteRequest(raft, to);
  countVotes(raft);
}

/**
 * Starts a pre-vote without waiting for the election timer, which keeps running. This round needs every voter: members
 * that have just started may not have heard from a live leader yet, or from a peer that knows that they have lost data.
 * That leader or peer rejects the request.
 */
export function campaignEarly(raft: RaftState): void {
  if (raft.role !== 'follower' || raft.leader !== undefined || raft.supported !== undefined) return;
  const { electionElapsed, electionTimeout } = raft;
  onElectionTimeout(raft);
  raft.isEarlyRound = true;
  raft.electionElapsed = electionElapsed;
  raft.electionTimeout = electionTimeout;
}

/**
 * Resends the pre-vote request to voters that have not granted it. The request may have been lost, or the voter may
 * have stopped hearing from the leader since. Waiting for the next election timeout would cost seconds.
 */
export function onPreCandidateTick(raft: RaftState): void {
  if (raft.electionElapsed % raft.options.heartbeatTicks !== 0) return;
  for (const to of allVoters(raft.membership)) if (raft.votes.get(to) !== true) sendPreVoteRequest(raft, to);
}

/** Starts a real election. `transfer` marks a leadership transfer, which bypasses leader stickiness. */
export function startElection(raft: RaftState, transfer: boolean): void {
  becomeCandidate(raft);
  raft.byTransfer = transfer;
  for (const to of allVoters(raft.membership)) sendVoteRequest(raft, to);
}

/**
 * Resends the vote request on a new connection, since the previous one may have been lost. A vote from an earlier
 * connection is discarded, because the voter may have restarted without its data and forgotten that vote.
 */
export function resendVoteRequest(raft: RaftState, to: MemberId): void {
  if (raft.role === 'candidate') raft.votes.delete(to);
  if (raft.votes.has(to) || !isVoter(raft.membership, to)) return;
  if (raft.role === 'preCandidate') sendPreVoteRequest(raft, to);
  else if (raft.role === 'candidate') sendVoteRequest(raft, to);
}

function sendPreVoteRequest(raft: RaftState, to: MemberId): void {
  if (to === raft.id) return;
  const { id: from, log } = raft;
  const term = (raft.term + 1) as Term;
  raft.send({ kind: 'preVoteRequest', from, to, term, lastIndex: log.last, lastTerm: log.lastTerm });
}

/**
 * Sent only after the term is persisted. Otherwise a crashed candidate could reuse the term, perhaps with a shorter
 * log.
 */
function sendVoteRequest(raft: RaftState, to: MemberId): void {
  if (to === raft.id) return;
  const { id: from, term, log, byTransfer: transfer } = raft;
  raft.sendAfterPersist({ kind: 'voteRequest', from, to, term, lastIndex: log.last, lastTerm: log.lastTerm, transfer });
}

export function onPreVoteReply(raft: RaftState, message: PreVoteReply): void {
  if (raft.role !== 'preCandidate' || message.requestTerm !== raft.term + 1) return;
  raft.votes.set(message.from, message.granted);
  countVotes(raft);
}

export function onVoteReply(raft: RaftState, message: VoteReply): void {
  if (raft.role !== 'candidate' || message.term !== raft.term) return;
  if (raft.votes.get(message.from) !== true) raft.votes.set(message.from, message.granted);
  countVotes(raft);
}

/** Counts the candidate's own vote. Like any other vote, it counts only once it is persisted. */
export function onOwnVotePersisted(raft: RaftState): void {
  if (raft.votes.has(raft.id)) return;
  raft.votes.set(raft.id, true);
  // The vote requests are sent only now, so restart the extra time allowed for the voters to persist their votes.
  raft.supported = { candidate: raft.id, since: raft.now };
  countVotes(raft);
}

function countVotes(raft: RaftState): void {
  const { voters, outgoing } = raft.membership;
  const result = tally(voters, outgoing, raft.votes);
  if (result === 'lost') becomeFollower(raft, raft.term, undefined);
  else if (result === 'won') {
    if (raft.role === 'candidate') becomeLeader(raft);
    else if (raft.isEarlyRound && !raft.hasAllVotes) return;
    else if (!mustWaitForVoters(raft)) startElection(raft, false);
  }
}
