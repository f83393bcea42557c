/**
 * Helpers for Raft configurations. At runtime, the membership changes only through log entries of kind 'membership'.
 */
import type { MemberId } from '../../base/ids.js';
import type { Membership } from './types.js';

/** Returns true if the member is a voter in the incoming or the outgoing configuration. */
export function isVoter(membership: Membership, id: MemberId): boolean {
  return membership.voters.includes(id) || membership.outgoing.includes(id);
}

/** A voter's record can still have the mark, which then means nothing. */
export function isReadReplica({ learners, records = [] }: Membership, id: MemberId): boolean {
  return learners.includes(id) && records.some((record) => record.id === id && record.readReplica === true);
}

/** Returns the union of the incoming and outgoing voters, in membership order. */
export function allVoters(membership: Membership): readonly MemberId[] {
  if (membership.outgoing.length === 0) return membership.voters;
  return [...new Set([...membership.voters, ...membership.outgoing])];
}

/** Returns all voters and learners without duplicates, in membership order. */
export function allMembers(membership: Membership): readonly MemberId[] {
  return [...new Set([...membership.voters, ...membership.outgoing, ...membership.learners])];
}

/** Returns the joint configuration C_old,new, which requires majorities of both voter sets (dissertation §4.3). */
export function enterJoint(
  membership: Membership,
  voters: readonly MemberId[],
  learners: readonly MemberId[],
): Membership {
  return { ...membership, voters, outgoing: membership.voters, learners };
}

/** Returns the final configuration C_new. Outgoing voters that are not in it are removed permanently. */
export function leaveJoint(membership: Membership): Membership {
  return recordRemoved(membership, { ...membership, outgoing: [] });
}

/** Returns `after`, with the members that were only in `before` recorded as removed. */
export function recordRemoved(before: Membership, after: Membership): Membership {
  const present = new Set(allMembers(after));
  const gone = allMembers(before).filter((id) => !present.has(id));
  const removed = [...(before.removed ?? []), ...gone];
  return { ...after, records: (before.records ?? []).filter(({ id }) => present.has(id)), removed };
}
