/**
 * Checks that a member persists votes and entries before announcing them (Raft §5.2, §5.3, figure 2), and drops no
 * acknowledged entry during the term.
 */
import type { Index, MemberId, Term } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import type { AppendReply } from '../../../src/core/raft/types.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';
import type { World } from '../world.js';
import { persistedBy } from './persisted.js';

export class Promises {
  private readonly promised = new Map<MemberId, { readonly raft: Raft; readonly term: Term; readonly upTo: Index }>();

  constructor(
    private readonly world: World,
    private readonly raftOf: (member: MemberId) => Raft | undefined,
  ) {}

  onSent(message: PeerMessage): void {
    const raft = this.raftOf(message.from);
    if (!raft) return;
    if (message.kind === 'voteRequest') this.onVote(raft, message.term, message.from, 'asks for votes');
    else if (message.kind === 'voteReply' && message.granted) this.onVote(raft, message.term, message.to, 'votes');
    // If the term changed while the reply waited for the disk, the reply refers to the earlier entries.
    else if (message.kind === 'appendReply' && !message.rejected && message.term === raft.state.term)
      this.onAcknowledged(raft, message);
  }

  private onVote({ state: { id, persistence } }: Raft, term: Term, votedFor: MemberId, does: string): void {
    if (persistence.term > term || (persistence.term === term && persistence.votedFor === votedFor)) return;
    this.world.violated('promises', `member ${id} ${does} in term ${term} before persisting its vote`);
  }

  private onAcknowledged(raft: Raft, { from, to, term, index }: AppendReply): void {
    const persisted = persistedBy(raft);
    if (persisted !== undefined && persisted < index)
      this.world.violated('promises', `member ${from} acknowledges entry ${index}, which it has not written`);
    // The acknowledged index must be one that matches the leader's log, not just the follower's last index.
    const leader = this.raftOf(to)?.state;
    const own = raft.state.log.termAt(index);
    if (leader?.role === 'leader' && leader.term === term && own !== undefined) {
      const wanted = leader.log.termAt(index);
      if (wanted !== undefined && wanted !== own)
        this.world.violated(
          'promises',
          `member ${from} acknowledges entry ${index} of term ${own}, but the leader's entry has term ${wanted}`,
        );
    }
    const known = this.promised.get(from);
    if (known?.raft !== raft || known.term !== term || known.upTo < index)
      this.promised.set(from, { raft, term, upTo: index });
  }

  onStep(raft: Raft): void {
    const { id, term, log } = raft.state;
    const known = this.promised.get(id);
    if (known?.raft === raft && known.term === term && log.last < known.upTo)
      this.world.violated(
        'promises',
        `member ${id} drops entries up to ${known.upTo}, which it acknowledged in term ${term}`,
      );
  }
}
