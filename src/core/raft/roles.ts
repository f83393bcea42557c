/** Role transitions (Raft figure 4). Each one resets the state for the new role and sends no election messages. */
import { assert } from '../../base/assert.js';
import type { Index, MemberId, Term } from '../../base/ids.js';
import { appendFirstEntry } from './bootstrap.js';
import { allMembers } from './membership.js';
import { Progress } from './progress.js';
import { failReads } from './read-index.js';
import type { RaftState } from './state.js';

const noData = new Uint8Array(0);

/** Becomes a follower in `term`. `leader` is undefined if the leader is unknown. */
export function becomeFollower(raft: RaftState, term: Term, leader: MemberId | undefined): void {
  assert(term >= raft.term, 'the term must not decrease');
  const wasFollower = raft.role === 'follower';
  if (term !== raft.term || raft.leader !== leader || !wasFollower) {
    failReads(raft);
    raft.acknowledgeUpTo = undefined;
    raft.statusChanged = true;
  }
  if (term !== raft.term) {
    raft.term = term;
    raft.votedFor = undefined;
  }
  // This member was the leader until now, so count that as the last leader contact.
  if (raft.role === 'leader') {
    raft.leaderHeardAt = raft.now;
    raft.blocksCandidate = false;
  }
  raft.role = 'follower';
  raft.leader = leader;
  if (leader !== undefined || raft.supported?.candidate === raft.id) raft.supported = undefined;
  resetRoleState(raft);
  // Do not reset a follower's election timer for a higher term alone, or a candidate that cannot win could block all
  // elections.
  if (!wasFollower || leader !== undefined) raft.resetElectionTimer();
  if (leader === undefined) return;
  raft.leaderHeardAt = raft.now;
  raft.preVoteRounds = 0;
  // A recovering member may have forgotten a vote in this term. Recording the elected leader as its vote is safe.
  if (raft.recovering) raft.votedFor ??= leader;
}

/** Starts the pre-vote phase, which changes neither the term nor the vote (dissertation §9.6). */
export function becomePreCandidate(raft: RaftState): void {
  assert(raft.role !== 'leader', 'a leader must not become a pre-candidate');
  failReads(raft);
  raft.role = 'preCandidate';
  raft.leader = undefined;
  raft.acknowledgeUpTo = undefined;
  resetRoleState(raft);
  raft.preVoteRounds++;
  raft.statusChanged = true;
  raft.resetElectionTimer();
}

/** Increments the term and votes for itself (Raft §5.2). */
export function becomeCandidate(raft: RaftState): void {
  assert(raft.role !== 'leader', 'a leader must not become a candidate');
  failReads(raft);
  raft.role = 'candidate';
  raft.term = (raft.term + 1) as Term;
  raft.votedFor = raft.id;
  raft.leader = undefined;
  raft.acknowledgeUpTo = undefined;
  resetRoleState(raft);
  raft.statusChanged = true;
  raft.resetElectionTimer();
}

/** Becomes leader and appends a no-op entry, so that entries from earlier terms can be committed (Raft §5.4.2, §8). */
export function becomeLeader(raft: RaftState): void {
  assert(raft.role === 'candidate' && raft.votedFor === raft.id, 'only an elected candidate can become leader');
  resetRoleState(raft);
  raft.role = 'leader';
  raft.supported = undefined;
  raft.outpacedAt = undefined;
  raft.leader = raft.id;
  raft.leaderHeardAt = raft.now;
  raft.heartbeatElapsed = 0;
  raft.preVoteRounds = 0;
  raft.statusChanged = true;
  trackMembers(raft);
  appendFirstEntry(raft);
  const next = (raft.log.last + 1) as Index;
  raft.log.push({ index: next, term: raft.term, kind: 'noop', data: noData });
  raft.replicationDue = true;
}

/** Leader only: updates the progress map to contain exactly the other members of the current configuration. */
export function trackMembers(raft: RaftState): void {
  const { inflightAppends, inflightBytes } = raft.options;
  const members = allMembers(raft.membership);
  const next = (raft.log.last + 1) as Index;
  for (const id of raft.progress.keys()) if (!members.includes(id)) raft.progress.delete(id);
  for (const id of members) {
    if (id === raft.id || raft.progress.has(id)) continue;
    raft.progress.set(id, new Progress(next, raft.now, inflightAppends, inflightBytes));
  }
}

/** Clears the state of the previous role. */
function resetRoleState(raft: RaftState): void {
  raft.votes.clear();
  raft.isEarlyRound = false;
  raft.progress.clear();
  raft.replicationDue = false;
  if (raft.transferTarget !== undefined) {
    raft.transferTarget = undefined;
    raft.statusChanged = true;
  }
  raft.snapshotsWanted.length = 0;
  raft.entriesWanted = raft.entriesWanted.filter((wanted) => wanted.for === 'apply');
}
