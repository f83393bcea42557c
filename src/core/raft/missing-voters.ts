/**
 * What is left of a lost log may tell of fewer voters than there are, down to this member alone: then it would find itself a majority and begin a second
 * history. The others know better, and show it: one of them leads or campaigns, with a log that holds as much, and is no voter by this one.
 */
import type { MemberId, Term } from '../../base/ids.js';
import { allVoters } from './membership.js';
import type { RaftState } from './state.js';
import type { PreVoteRequest } from './types.js';

export function onCampaigner(raft: RaftState, { from, lastIndex, lastTerm }: PreVoteRequest): void {
  if (raft.log.isUpToDate(lastIndex, lastTerm)) raft.latestCampaigner = from;
}

/** It leads in a term that is over for this member. A leader holds an entry of its own term. */
export function onEarlierLeader(raft: RaftState, leader: MemberId, term: Term): void {
  if (term >= raft.log.lastTerm) raft.latestCampaigner = leader;
}

/** Whether there are voters that joined after the last membership in this log. */
export function lacksVoters({ latestCampaigner, membership }: RaftState): boolean {
  return latestCampaigner !== undefined && !allVoters(membership).includes(latestCampaigner);
}
