/**
 * Checks that only a candidate starts a new term (Raft §5.2, dissertation §9.6), that a leader stays in contact with a
 * quorum (dissertation §6.2), and that a leadership transfer target has the complete log (dissertation §3.10).
 */
import type { MemberId } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';
import type { World } from '../world.js';
import { isQuorum } from './majorities.js';

export class Authority {
  private newestTerm = 0;

  constructor(
    private readonly world: World,
    /** Returns undefined if the member is down or has lost its data. */
    private readonly raftOf: (member: MemberId) => Raft | undefined,
  ) {}

  onStep(raft: Raft): void {
    const { id, term, role, now, options, progress, membership } = raft.state;
    if (term > this.newestTerm) {
      this.newestTerm = term;
      if (role !== 'candidate' && role !== 'leader')
        this.world.violated(
          'authority',
          `member ${id} entered term ${term} as ${role}, but no member has campaigned in that term`,
        );
    }
    if (role !== 'leader') return;
    const heard = new Set([id]);
    for (const [member, { heardAt }] of progress) if (now - heardAt <= options.electionTicks) heard.add(member);
    if (!isQuorum(membership, heard))
      this.world.violated(
        'authority',
        `member ${id} is still leader of term ${term} after an election timeout without contact with a quorum`,
      );
  }

  onSent(message: PeerMessage): void {
    if (message.kind !== 'timeoutNow') return;
    const leader = this.raftOf(message.from);
    const target = this.raftOf(message.to);
    if (!leader || !target || leader.state.log.last <= target.state.log.persisted) return;
    const { from, to, term } = message;
    // The sender is a stale leader, so the target will ignore the message.
    if (target.state.term > term) return;
    // The last response in this turn may have committed a joint configuration. The entry that leaves it is then
    // appended after the target was found to be up to date.
    const { memberships, log } = leader.state;
    if (memberships.index === log.last && log.last - 1 === target.state.log.persisted) return;
    // A leader that has removed itself picks the most up-to-date remaining voter, even if that voter lags.
    if (!leader.state.membership.voters.includes(from)) return;
    this.world.violated(
      'authority',
      `member ${from} transferred leadership in term ${term} to member ${to}, which is missing log entries`,
    );
  }
}
