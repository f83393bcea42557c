/**
 * A quorum check that is independent of the production code. A joint configuration needs both majorities (dissertation
 * §4.3).
 */
import type { MemberId } from '../../../src/base/ids.js';
import type { Membership } from '../../../src/core/raft/types.js';

/** Whether the given members are a majority of the voters, and of the outgoing voters if any. Learners do not count. */
export function isQuorum({ voters, outgoing }: Membership, members: ReadonlySet<MemberId>): boolean {
  const agree = (group: readonly MemberId[]): boolean =>
    2 * group.filter((voter) => members.has(voter)).length > group.length;
  return agree(voters) && (outgoing.length === 0 || agree(outgoing));
}
