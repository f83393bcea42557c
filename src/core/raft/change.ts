/**
 * Membership changes on the leader (dissertation ch. 4). Voters change through joint consensus. The joint configuration
 * takes effect as soon as it is appended and requires majorities of both the old and the new voters. Once it commits,
 * the leader appends the final configuration. Any set of voters can thus replace any other in one change, with no
 * moment at which two disjoint majorities could decide independently.
 */
import { assert } from '../../base/assert.js';
import { newHistoryId } from '../../base/history-id.js';
import type { Index, MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { allMembers, enterJoint, isReadReplica, isVoter, leaveJoint, recordRemoved } from './membership.js';
import { isQuorum, majority } from './quorum.js';
import { endReadRounds } from './read-index.js';
import { becomeFollower, trackMembers } from './roles.js';
import type { RaftState } from './state.js';
import { bestSuccessor, transferLeadership } from './transfer.js';
import type { ChangeRejection, ChangeResult, MemberRecord, Membership, MembershipChange } from './types.js';

/** See Raft.changeMembership. Idempotent: a change that is already in effect succeeds. */
export function changeMembership(raft: RaftState, change: MembershipChange): ChangeResult {
  if (raft.role !== 'leader' || raft.transferTarget !== undefined)
    return rejection('notLeader', 'this member is not the leader, or is transferring leadership');
  const stall = stalledQuorum(raft);
  if (stall !== undefined) return rejection('losesQuorum', stall);
  if (isChanging(raft)) return rejection('inProgress', 'another membership change is in progress');
  switch (change.kind) {
    case 'bootstrap':
      return raft.membership.records === undefined
        ? append(raft, { ...raft.membership, records: change.records, removed: [] })
        : done(raft);
    case 'identify':
      return raft.membership.historyId === undefined
        ? append(raft, { ...raft.membership, historyId: newHistoryId('added', raft.options.random) })
        : done(raft);
    case 'add':
      return addLearner(raft, change.record);
    case 'promote':
      return promote(raft, change.id);
    case 'remove':
      return remove(raft, change.id);
    case 'describe':
      return updateRecord(raft, change);
    case 'setReadReplica':
      return setReadReplica(raft, change.id, change.enabled);
  }
}

/**
 * Returns true if the last change is uncommitted or still joint, or if this leader has not yet committed an entry in
 * its term (dissertation §4.1).
 */
function isChanging(raft: RaftState): boolean {
  const { memberships, membership, commit } = raft;
  return memberships.index > commit || membership.outgoing.length > 0 || raft.log.termAt(commit) !== raft.term;
}

/**
 * Returns a message if no change can commit without a stalled disk. The leader does not step down then, because stalled
 * members respond, so the change would stay in its log and take effect long after the request has failed.
 */
function stalledQuorum(raft: RaftState): string | undefined {
  const { voters, outgoing } = raft.membership;
  const stalled = raft.stalled.find((id) => isVoter(raft.membership, id));
  const canWrite = (id: MemberId) => !raft.stalled.includes(id) && (id === raft.id || isResponsive(raft, id));
  if (stalled === undefined || isQuorum(voters, outgoing, canWrite)) return undefined;
  return `the disk of ${nameOf(raft, stalled)} is stalled, and too few voters can write to commit this change; bring a quorum back first`;
}

function addLearner(raft: RaftState, record: MemberRecord): ChangeResult {
  const { membership } = raft;
  if (allMembers(membership).includes(record.id)) return done(raft);
  if (allMembers(membership).length >= limits.members)
    return rejection('tooMany', `a cluster can have at most ${limits.members} members; remove one first`);
  const records = [...(membership.records ?? []), record];
  return append(raft, { ...membership, learners: [...membership.learners, record.id], records });
}

function promote(raft: RaftState, id: MemberId): ChangeResult {
  const { membership } = raft;
  if (membership.voters.includes(id)) return done(raft);
  if (!membership.learners.includes(id)) return unknownMember();
  if (raft.stalled.includes(id)) return rejection('notCaughtUp', `the disk of ${nameOf(raft, id)} is stalled`);
  const progress = raft.progress.get(id);
  if (!isCaughtUp(raft, id)) {
    const reason = `${nameOf(raft, id)} has not caught up: it has ${progress?.match ?? 0} of ${raft.log.last} log entries`;
    return rejection('notCaughtUp', isResponsive(raft, id) ? reason : `${reason}, and it is not responding`);
  }
  return changeVoters(raft, [...membership.voters, id]);
}

function remove(raft: RaftState, id: MemberId): ChangeResult {
  const { membership } = raft;
  if (membership.removed?.includes(id)) return done(raft);
  if (membership.learners.includes(id)) {
    const learners = membership.learners.filter((learner) => learner !== id);
    return append(raft, recordRemoved(membership, { ...membership, learners }));
  }
  if (!membership.voters.includes(id)) return unknownMember();
  return changeVoters(
    raft,
    membership.voters.filter((voter) => voter !== id),
  );
}

/** Updates a member's name and addresses. The voters do not change, so no joint configuration is needed. */
function updateRecord(raft: RaftState, change: MembershipChange & { kind: 'describe' }): ChangeResult {
  const { membership } = raft;
  const { id, name, clientAddress, peerAddress } = change;
  const record = membership.records?.find((each) => each.id === id);
  if (!record) return unknownMember();
  if (record.name === name && record.clientAddress === clientAddress && record.peerAddress === peerAddress)
    return done(raft);
  const described = { ...record, name, clientAddress, peerAddress };
  const records = membership.records?.map((each) => (each === record ? described : each));
  return append(raft, { ...membership, records });
}

function setReadReplica(raft: RaftState, id: MemberId, readReplica: boolean): ChangeResult {
  const { membership } = raft;
  const record = membership.records?.find((each) => each.id === id);
  if (!record) return unknownMember();
  if ((record.readReplica ?? false) === readReplica) return done(raft);
  const records = membership.records?.map((each) => (each === record ? { ...record, readReplica } : each));
  return append(raft, { ...membership, records });
}

function changeVoters(raft: RaftState, voters: readonly MemberId[]): ChangeResult {
  const { membership } = raft;
  if (voters.length > limits.voters)
    return rejection('tooMany', `a cluster can have at most ${limits.voters} voters; remove one first`);
  const reason = lossOfQuorum(raft, voters);
  if (reason !== undefined) return rejection('losesQuorum', reason);
  // A read replica never campaigns, which an interrupted promotion may need it to (see RaftState.blocksCandidate).
  const marked = voters.find((id) => isReadReplica(membership, id));
  if (marked !== undefined) {
    setReadReplica(raft, marked, false);
    return rejection('inProgress', `${nameOf(raft, marked)} must stop being a read replica first`);
  }
  const learners = membership.learners.filter((learner) => !voters.includes(learner));
  return append(raft, enterJoint(membership, voters, learners));
}

/** Returns a message if these voters could not form a quorum right now, or undefined if they could. */
function lossOfQuorum(raft: RaftState, voters: readonly MemberId[]): string | undefined {
  if (voters.length === 0) return 'the last voter cannot be removed: no member would be left to hold the data';
  const useful = (id: MemberId) => isCaughtUp(raft, id);
  if (isQuorum(voters, [], useful)) return undefined;
  const names = (ids: readonly MemberId[]) => ids.map((id) => nameOf(raft, id)).join(', ');
  const unavailable = voters.filter((id) => !useful(id));
  const active = voters.filter(useful);
  const rest = active.length === 0 ? 'none' : `only ${names(active)}`;
  return (
    `this change would lose quorum: ${majority(voters.length)} of the ${voters.length} remaining voters ` +
    `must be responsive and caught up, but ${rest} ${active.length > 1 ? 'are' : 'is'}; ` +
    `bring ${names(unavailable)} back, or remove dead members first`
  );
}

/** Returns true if the member is responsive, caught up and neither recovering nor stalled, so a quorum can count on it. */
function isCaughtUp(raft: RaftState, id: MemberId): boolean {
  if (raft.stalled.includes(id)) return false;
  if (id === raft.id) return true;
  const progress = raft.progress.get(id);
  return isResponsive(raft, id) && progress?.caughtUp === true && progress.recovering === false;
}

/** Returns true if the member has responded within the last election timeout. */
function isResponsive(raft: RaftState, id: MemberId): boolean {
  const progress = raft.progress.get(id);
  return progress?.hasResponded === true && raft.now - progress.heardAt < raft.options.electionTicks;
}

/**
 * Called on each tick. Promotes all caught-up learners that are marked for promotion, and removes the voters that they
 * replace in the same change.
 */
export function promoteLearners(raft: RaftState): void {
  const { membership } = raft;
  if (membership.learners.length === 0 || raft.transferTarget !== undefined || isChanging(raft)) return;
  const ready = (membership.records ?? []).filter(
    ({ id, promote }) => promote && membership.learners.includes(id) && isCaughtUp(raft, id),
  );
  if (ready.length === 0) return;
  const others = ready.filter(({ replaces }) => replaces !== raft.id);
  let voters = withPromoted(membership.voters, others);
  if (voters === membership.voters && others.length < ready.length) {
    const successor = bestSuccessor(raft);
    if (successor !== undefined) {
      // The change would remove this leader. Transfer leadership first, so that the leader need not step down halfway.
      transferLeadership(raft, successor);
      return;
    }
    voters = withPromoted(membership.voters, ready);
  }
  if (voters !== membership.voters) changeVoters(raft, voters);
}

/** Adds as many learners as the voter limit allows. Returns the same array if none could be added. */
function withPromoted(voters: readonly MemberId[], ready: readonly MemberRecord[]): readonly MemberId[] {
  let after = voters;
  for (const { id, replaces } of ready) {
    const next = [...after.filter((voter) => voter !== replaces), id];
    if (next.length <= limits.voters) after = next;
  }
  return after;
}

/**
 * Called when the latest configuration commits. Leaves joint consensus, or steps down if this leader is no longer a
 * voter (dissertation §4.2.2).
 */
export function onMembershipCommitted(raft: RaftState): void {
  // A new leader knows the commit index only after it has committed an entry in its own term (dissertation §4.1).
  if (raft.role !== 'leader' || raft.log.termAt(raft.commit) !== raft.term) return;
  if (raft.membership.outgoing.length > 0) append(raft, leaveJoint(raft.membership));
  else if (!isVoter(raft.membership, raft.id)) stepDown(raft);
}

/**
 * Steps down and sends TimeoutNow to the most up-to-date remaining voter, which avoids waiting for an election timeout.
 */
function stepDown(raft: RaftState): void {
  const to = bestSuccessor(raft);
  const { id: from, term } = raft;
  if (to !== undefined) raft.send({ kind: 'timeoutNow', from, to, term });
  becomeFollower(raft, term, undefined);
}

function append(raft: RaftState, membership: Membership): ChangeResult {
  const index = (raft.log.last + 1) as Index;
  const entry = { index, term: raft.term, kind: 'membership', data: raft.memberships.encode(membership) } as const;
  raft.log.push(entry);
  raft.memberships.append(entry);
  assert(raft.membership.voters.length > 0, 'a membership must have at least one voter');
  trackMembers(raft);
  raft.replicationDue = true;
  raft.statusChanged = true;
  // The quorum may have shrunk, so the pending ReadIndex requests may now have enough confirmations.
  endReadRounds(raft);
  return { index, refused: undefined, why: '' };
}

function done(raft: RaftState): ChangeResult {
  return { index: raft.memberships.index, refused: undefined, why: '' };
}

function rejection(kind: ChangeRejection, reason: string): ChangeResult {
  return { index: undefined, refused: kind, why: reason };
}

function unknownMember(): ChangeResult {
  return rejection('unknownMember', 'the cluster has no such member');
}

function nameOf(raft: RaftState, id: MemberId): string {
  // A member that has never started has no name.
  return raft.membership.records?.find((record) => record.id === id)?.name || `member ${id.toString(16)}`;
}
