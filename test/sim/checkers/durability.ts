/**
 * Checks that committed entries cannot be lost: given the current logs, no member without the entry could win an
 * election (Raft §5.4). The check runs when an entry is first applied, so it finds bugs without the crashes of Raft
 * figure 8.
 */
import type { Index, MemberId, Term } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import type { World } from '../world.js';
import { isQuorum } from './majorities.js';

export class Durability {
  private readonly rafts = new Map<MemberId, Raft>();

  /** @param lacksData whether a member has lost its data, and so neither votes nor campaigns */
  constructor(
    private readonly world: World,
    private readonly lacksData: (member: MemberId) => boolean,
  ) {}

  /** Records the member's log. While the member is down, the last recorded log is used. */
  onStep(raft: Raft): void {
    this.rafts.set(raft.state.id, raft);
  }

  onApplied(index: Index, term: Term): void {
    for (const [id, raft] of this.rafts) {
      if (this.lacksData(id) || holds(raft, index, term)) continue;
      if (!raft.state.memberships.mayLead(id)) continue;
      const votes = new Set<MemberId>();
      for (const [other, voter] of this.rafts)
        if (other === id || (!this.lacksData(other) && wouldVote(voter, raft))) votes.add(other);
      if (!isQuorum(raft.state.membership, votes)) continue;
      const message = `entry ${index} of term ${term} is applied, and member ${id}, which lacks it, could be elected`;
      this.world.violated('permanence', message);
    }
  }
}

function holds({ state: { log, commit } }: Raft, index: Index, term: Term): boolean {
  if (index <= commit || index <= log.startIndex) return true;
  const own = log.termAt(index);
  return index <= log.last && (own === undefined || own === term);
}

/** Whether the voter's persisted log permits a vote for the candidate, ignoring any vote already cast. */
function wouldVote({ state: { log, recovering } }: Raft, { state: candidate }: Raft): boolean {
  const own = log.termAt(log.persisted);
  if (recovering || own === undefined) return false;
  const { lastTerm, last } = candidate.log;
  return lastTerm > own || (lastTerm === own && last >= log.persisted);
}
