/**
 * Checks the two rules behind leader completeness (Raft §5.4) directly, because breaking them rarely has a visible
 * effect.
 */
import type { Index, MemberId, Term } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';
import type { World } from '../world.js';

interface Leadership {
  readonly raft: Raft;
  readonly term: Term;
  readonly commit: Index;
}

export class Elections {
  private readonly leaderships = new Map<MemberId, Leadership>();

  constructor(
    private readonly world: World,
    /** Returns undefined if the member is down or has lost its data. */
    private readonly raftOf: (member: MemberId) => Raft | undefined,
  ) {}

  /**
   * §5.4.1: no member votes for a log that is less up to date than its own. Neither log changes while the term has no
   * leader.
   */
  onSent(message: PeerMessage): void {
    if (message.kind !== 'voteReply' || !message.granted) return;
    const { from, to, term } = message;
    const voter = this.raftOf(from)?.state;
    const candidate = this.raftOf(to)?.state;
    if (!voter || candidate?.role !== 'candidate' || candidate.term !== term) return;
    if (voter.term !== term || voter.leader !== undefined) return;
    const [own, wanted] = [voter.log, candidate.log];
    // The vote was slow to reach the disk, and the voter has since received entries from a leader of this term.
    if (own.lastTerm === term) return;
    if (wanted.lastTerm > own.lastTerm || (wanted.lastTerm === own.lastTerm && wanted.last >= own.last)) return;
    this.world.violated(
      'elections',
      `member ${from}, whose log ends at ${own.last} in term ${own.lastTerm}, voted for ${to}, whose log ends at ${wanted.last} in term ${wanted.lastTerm}`,
    );
  }

  /** §5.4.2: a leader counts replicas only for entries of its own term. Earlier entries are committed indirectly. */
  onStep(raft: Raft): void {
    const { id, role, term, commit, log } = raft.state;
    const known = this.leaderships.get(id);
    if (role !== 'leader') {
      if (known) this.leaderships.delete(id);
      return;
    }
    if (known?.raft === raft && known.term === term && known.commit === commit) return;
    this.leaderships.set(id, { raft, term, commit });
    if (known?.raft !== raft || known.term !== term || log.termAt(commit) === term) return;
    this.world.violated(
      'elections',
      `the leader of term ${term}, member ${id}, committed entry ${commit} of term ${log.termAt(commit)} by counting replicas`,
    );
  }
}
