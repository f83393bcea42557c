import { present } from '../../base/assert.js';
import type { Key, Revision } from '../../base/ids.js';
import { rangeQuery } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { KeyVersion } from '../../core/model/key-version.js';

/** A half-open key range. */
export interface Span {
  readonly key: Key;
  readonly end: Key;
}

/** Pages through key ranges at one revision. */
export class KeyPages {
  private span = 0;
  private start: Key;

  /** @param spans at least one range, in key order */
  constructor(
    private readonly spans: readonly Span[],
    private readonly revision: Revision,
    private readonly options: { readonly keysOnly: boolean; readonly pageKeys: number; readonly pageBytes: number },
  ) {
    this.start = present(spans[0], 'there is at least one key range').key;
  }

  get done(): boolean {
    return this.span === this.spans.length;
  }

  /** @throws QuorateError REVISION_COMPACTED */
  next(machine: StateMachine): readonly KeyVersion[] {
    const span = this.spans[this.span];
    if (!span) return [];
    const { keysOnly, pageKeys, pageBytes } = this.options;
    const query = rangeQuery(this.start, span.end, { revision: this.revision, limit: pageKeys, keysOnly });
    const { items, more } = machine.range(query, pageBytes, false);
    const last = items.at(-1);
    if (more && last) this.start = `${last.key}\0` as Key;
    else {
      const following = this.spans[++this.span];
      if (following) this.start = following.key;
    }
    return items;
  }
}
