/**
 * Checks election safety (Raft §5.2: one leader per term) and leader completeness (§5.4: a leader has every entry
 * committed in earlier terms).
 */
import type { MemberId, Term } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import type { History } from '../history.js';
import type { World } from '../world.js';

export class Leaders {
  private readonly leaders = new Map<Term, MemberId>();

  constructor(
    private readonly world: World,
    private readonly history: History,
  ) {}

  /** Terms that had a leader. */
  get count(): number {
    return this.leaders.size;
  }

  onStep(raft: Raft): void {
    const { id, role, term, log } = raft.state;
    if (role !== 'leader') return;
    const known = this.leaders.get(term);
    if (known === id) return;
    if (known !== undefined) {
      this.world.violated('one leader', `members ${known} and ${id} are both leader in term ${term}`);
      return;
    }
    this.leaders.set(term, id);
    this.world.trace.note('leads', id, `term ${term}`);
    for (const entry of this.history.entries) {
      if (!entry || entry.index <= log.startIndex) continue;
      // If this leader's last vote was delayed, the entry may have been committed in this term or a later one.
      if (entry.by >= term) break;
      const own = log.termAt(entry.index);
      if (entry.index <= log.last && (own === undefined || own === entry.term)) continue;
      const message = `the leader of term ${term}, member ${id}, lacks the committed entry ${entry.index} of term ${entry.term}`;
      this.world.violated('leader completeness', message);
      return;
    }
  }
}
