/**
 * Detects an outdated membership after data loss. A truncated log may list too few voters, perhaps only this member,
 * which would then elect itself and cause a split brain. The evidence is a leader or candidate whose log is at least as
 * up to date as this member's, but which is not a voter in this member's configuration.
 */
import type { MemberId, Term } from '../../base/ids.js';
import { isVoter } from './membership.js';
import type { RaftState } from './state.js';
import type { PreVoteRequest } from './types.js';

export function noteCandidateLog(raft: RaftState, { from, lastIndex, lastTerm }: PreVoteRequest): void {
  if (raft.log.isUpToDate(lastIndex, lastTerm)) raft.latestCampaigner = from;
}

/** Called for a message from a leader with a lower term. A leader's log always ends with an entry from its own term. */
export function onEarlierLeader(raft: RaftState, leader: MemberId, term: Term): void {
  if (term >= raft.log.lastTerm) raft.latestCampaigner = leader;
}

/** Returns true if there are voters that joined after the latest configuration in this member's log. */
export function hasUnknownVoters({ latestCampaigner, membership }: RaftState): boolean {
  return latestCampaigner !== undefined && !isVoter(membership, latestCampaigner);
}
