/**
 * Raft invariants of a single member, for one state and for consecutive states. Tests and the simulator check them
 * after every step, and check cross-member invariants themselves.
 */
import { assert } from '../../src/base/assert.js';
import type { Index, MemberId, Term } from '../../src/base/ids.js';
import { allMembers } from '../../src/core/raft/membership.js';
import type { Raft } from '../../src/core/raft/raft.js';
import type { Membership, RaftRole } from '../../src/core/raft/types.js';

/** The fields that `checkStep` compares. */
export interface Observation {
  readonly id: MemberId;
  readonly role: RaftRole;
  readonly term: Term;
  readonly votedFor: MemberId | undefined;
  readonly leader: MemberId | undefined;
  readonly commit: Index;
  readonly applied: Index;
  readonly delivered: Index;
  readonly lastIndex: Index;
  readonly persisted: Index;
  readonly recovering: boolean;
  readonly readRound: number;
}

/** Captures the member's current state. */
export function observe(raft: Raft): Observation {
  const { id, role, term, votedFor, leader, commit, applied, delivered, log, recovering, readRound } = raft.state;
  const { last: lastIndex, persisted } = log;
  return { id, role, term, votedFor, leader, commit, applied, delivered, lastIndex, persisted, recovering, readRound };
}

/** Asserts the invariants of a member's state. `deep` also checks every in-memory log entry. */
export function checkState(raft: Raft, deep = true): void {
  const state = raft.state;
  const { log, role, term, votedFor, leader, id } = state;
  assert(log.startIndex <= state.applied, 'the log begins after the applied index');
  assert(state.applied <= state.delivered, 'the applied index exceeds the delivered index');
  assert(state.delivered <= state.commit, 'the delivered index exceeds the commit index');
  assert(state.commit <= log.last, 'the commit index exceeds the last log index');
  assert(
    log.persisted <= log.handed && log.handed <= log.last,
    'the persisted, submitted and last log indexes are out of order',
  );
  assert(
    state.install !== undefined || state.delivered <= log.handed,
    'an entry was delivered before it was submitted to the disk',
  );
  assert(log.firstInMemory <= log.last + 1, 'the in-memory log starts beyond the end of the log');
  assert(log.firstInMemory <= Math.max(state.commit, log.startIndex) + 1, 'an uncommitted entry is not in memory');
  assert(log.lastTerm <= term, 'the last log term exceeds the current term');
  assert(state.persistence.term <= term, 'the persisted term exceeds the current term');

  if (role === 'leader') {
    assert(leader === id, 'a leader follows another member');
    assert(votedFor === id, 'a leader voted for another member');
    assert(state.persistence.term === term, 'a leader has not persisted its vote');
    // A removed leader keeps leading until the membership change commits (Raft dissertation §4.2.2).
    assert(state.electable, 'a leader is not electable');
    for (const member of allMembers(state.membership))
      assert(member === id || state.progress.has(member), 'the leader tracks no progress for a member');
    assert(log.lastTerm === term, 'a leader has no entry of its own term');
    for (const progress of state.progress.values()) {
      assert(progress.match < progress.next, 'an acknowledged entry would be sent again');
      assert(progress.match <= log.last && progress.next <= log.last + 1, 'a follower is ahead of its leader');
      assert(
        progress.state !== 'snapshot' || progress.loading === undefined,
        'entries are being loaded for a follower that is receiving a snapshot',
      );
    }
  } else {
    assert(state.progress.size === 0, 'a non-leader tracks progress');
    assert(leader !== id, 'a non-leader follows itself');
    assert(state.transferTarget === undefined, 'a non-leader is transferring leadership');
    assert(state.readRounds.length === 0 && state.waitingReads.length === 0, 'a non-leader is confirming reads');
  }
  if (role === 'candidate') assert(votedFor === id && leader === undefined, 'a candidate voted for another member');
  if (role === 'preCandidate') assert(leader === undefined, 'a pre-candidate has a leader');
  if (role === 'candidate' || role === 'preCandidate') assert(!state.recovering, 'a recovering member campaigns');

  if (!deep) return;
  checkRecords(state.membership);
  let index = log.firstInMemory - 1;
  let before = 0;
  for (const entry of log.tailAfter(index as Index)) {
    assert(entry.index === ++index, 'the log has a gap');
    assert(entry.term >= before, 'terms in the log decrease');
    assert(log.termAt(entry.index) === entry.term, 'termAt() disagrees with the term of the entry');
    before = entry.term;
  }
  assert(index === log.last, 'the in-memory log does not end at the last index');
}

/** Asserts that every member record is unique and belongs to a current member. */
function checkRecords(membership: Membership): void {
  const { records, removed = [] } = membership;
  if (!records) return;
  const members = new Set(allMembers(membership));
  const described = new Set<MemberId>();
  for (const { id } of records) {
    assert(members.has(id), 'a record belongs to a non-member');
    assert(!described.has(id), 'a member has two records');
    assert(!removed.includes(id), 'a removed member has a record');
    described.add(id);
  }
}

/** Asserts the invariants between two observations of one member, with no restart in between. */
export function checkStep(before: Observation, after: Observation): void {
  assert(after.id === before.id, 'the observations are of different members');
  assert(after.term >= before.term, 'the term decreased');
  assert(after.commit >= before.commit, 'the commit index decreased');
  assert(after.applied >= before.applied, 'the applied index decreased');
  assert(after.delivered >= before.delivered, 'an entry was delivered twice');
  assert(after.lastIndex >= before.commit, 'committed entries were lost');
  assert(after.readRound >= before.readRound, 'a read round was used twice');
  // A member that has committed nothing can learn from a peer that it has lost data.
  assert(before.recovering || !after.recovering || before.commit === 0, 'a member lost its data while running');
  if (after.term !== before.term) return;
  assert(before.votedFor === undefined || after.votedFor === before.votedFor, 'a vote was changed within a term');
  const sameLeader = before.leader === undefined || after.leader === undefined || before.leader === after.leader;
  assert(sameLeader, 'two leaders in one term');
  if (before.role !== 'leader') return;
  assert(after.role === 'leader' || after.role === 'follower', 'a leader changed to a role other than follower');
  if (after.role === 'leader') assert(after.lastIndex >= before.lastIndex, 'a leader removed entries from its log');
}
