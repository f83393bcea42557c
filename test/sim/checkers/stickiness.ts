/**
 * Checks leader stickiness (dissertation §4.2.3), which keeps removed or returning members from disrupting the cluster.
 * A member with a live leader must not raise its term for a vote request, except during a leadership transfer.
 */
import type { MemberId, Term } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';
import type { World } from '../world.js';

interface Before {
  readonly raft: Raft;
  readonly term: Term;
  readonly hearsLeader: boolean;
}

export class Stickiness {
  private readonly before = new Map<MemberId, Before>();
  private arrived: PeerMessage | undefined;

  constructor(private readonly world: World) {}

  /** Records the message that the current event delivers. */
  onArrives(message: PeerMessage): void {
    this.arrived = message;
  }

  onStep(raft: Raft): void {
    const { id, term, role, leader, leaderHeardAt, now, options } = raft.state;
    const { arrived } = this;
    const before = this.before.get(id);
    const asked = arrived?.kind === 'voteRequest' && arrived.to === id && !arrived.transfer ? arrived : undefined;
    if (asked && before?.raft === raft && before.hearsLeader && term > before.term)
      this.world.violated(
        'stickiness',
        `member ${id} had a leader in term ${before.term}, but moved to term ${term} on a vote request from ${asked.from}`,
      );
    const hearsLeader = role === 'leader' || (leader !== undefined && now - leaderHeardAt < options.electionTicks);
    if (before?.raft !== raft || before.term !== term || before.hearsLeader !== hearsLeader)
      this.before.set(id, { raft, term, hearsLeader });
  }

  onEventOver(): void {
    this.arrived = undefined;
  }
}
