/** Log matching (Raft §5.3): entries with the same index and term are identical, and so are all preceding entries. */
import type { Index, MemberId, Term } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import { hashOf } from '../hash.js';
import type { World } from '../world.js';

interface Seen {
  readonly hash: number;
  readonly before: Term | undefined;
}

export class Logs {
  private readonly seen = new Map<number, Seen>();
  /** By member: the term of each entry already checked. */
  private readonly checked = new Map<MemberId, (Term | undefined)[]>();

  constructor(private readonly world: World) {}

  onStep(raft: Raft): void {
    const { id, log } = raft.state;
    let checked = this.checked.get(id);
    if (!checked) {
      checked = [];
      this.checked.set(id, checked);
    }
    const { last } = log;
    if (checked[last] === log.lastTerm) return;
    let from = last;
    while (from >= log.firstInMemory && checked[from] !== log.termAt(from)) from = (from - 1) as Index;
    for (const entry of raft.tailAfter(from)) {
      const { index, term } = entry;
      checked[index] = term;
      const before = log.termAt((index - 1) as Index);
      const key = index * 1_000_000 + term;
      const known = this.seen.get(key);
      if (!known) this.seen.set(key, { hash: hashOf([entry.kind, entry.data]), before });
      else if (known.hash !== hashOf([entry.kind, entry.data]))
        this.world.violated('log matching', `member ${id} has a different entry at index ${index} in term ${term}`);
      else if (before !== undefined && known.before !== undefined && before !== known.before)
        this.world.violated('log matching', `logs agree at entry ${index} of term ${term} and differ before it`);
    }
    checked.length = last + 1;
  }
}
