/** Long ranges in pieces, so that other work goes on between them. */
import { present } from '../../base/assert.js';
import { QuorateError } from '../../base/errors.js';
import type { Key, Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { arrange, beforeArranging, isPlain, sizeOf } from '../../core/machine/kv/range.js';
import type { Machine } from '../../core/machine/machine.js';
import type { RangeQuery, RangeResult } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { checkAnswerSize } from '../../server/call/answer-size.js';
import type { Step } from '../../server/call/long-work.js';
import type { UnaryCall } from '../../server/call/unary-call.js';

/** How often a read of the current revision begins again because that was compacted meanwhile. Then it is done in one piece. */
const attempts = 3;

/**
 * Reads what the machine would answer, and the store's revision when the read began. `answer` gives the steps that answer the call with it; the last one
 * returns true.
 */
export function readRange(
  call: Pick<UnaryCall<object>, 'inTurns' | 'reserveAnswer'>,
  machine: Machine,
  query: RangeQuery,
  answer: (result: RangeResult, revision: Revision) => Step,
): void {
  const begin = ({ revision }: Machine): Pages => {
    return isPlain(query) ? new PlainPages(query, revision) : new ArrangedPages(query, revision);
  };
  let pages = begin(machine);
  let left = attempts;
  let step: Step | undefined;
  call.inTurns((current) => {
    if (step) return step();
    try {
      const last = pages.next(current);
      checkAnswerSize(pages.bytes, limits.etcdAnswerBytes);
      call.reserveAnswer(pages.bytes);
      if (!last) return false;
      step = answer(pages.result, pages.current);
    } catch (thrown) {
      if (!(thrown instanceof QuorateError) || thrown.reason !== 'REVISION_COMPACTED' || query.revision !== 0)
        throw thrown;
      if (left-- > 0) {
        pages = begin(current);
        return false;
      }
      step = answer(current.range(query), current.revision);
    }
    return step();
  });
}

/** A read of one revision, page by page. */
interface Pages {
  /** The store's revision when the read began. */
  readonly current: Revision;
  /** Keys and values that are sure to be in the answer. */
  readonly bytes: number;
  /** After the last page. */
  readonly result: RangeResult;
  /**
   * Reads the next page; true: it was the last.
   * @throws QuorateError REVISION_COMPACTED, REVISION_IN_FUTURE
   */
  next(machine: Machine): boolean;
}

/** In key order, and unfiltered. */
export class PlainPages implements Pages {
  /** What was found and is wanted. Who arranges them may leave some out between pages. */
  items: KeyVersion[] = [];
  bytes = 0;
  private count = 0;
  private taken = 0;
  private from: Key;

  constructor(
    private readonly query: RangeQuery,
    readonly current: Revision,
  ) {
    this.from = query.key;
  }

  get result(): RangeResult {
    const { items, count, query } = this;
    return { kind: 'range', items, count, more: !query.countOnly && count > this.taken + items.length };
  }

  /** Hands over what was found so far, which the result then leaves out. */
  take(): KeyVersion[] {
    this.taken += this.items.length;
    return this.items.splice(0);
  }

  next(machine: Machine): boolean {
    const { query, wanted } = this;
    const revision = query.revision === 0 ? this.current : query.revision;
    const page = { ...query, key: this.from, revision, limit: Math.min(limits.pageItems, wanted || limits.pageItems) };
    if (wanted === 0) {
      const { keys, more } = machine.keysAt(page);
      return this.passed(keys.length, more, keys.at(-1));
    }
    const { items, more } = machine.range(page, limits.pageBytes, false);
    for (const item of items) {
      this.items.push(item);
      this.bytes += sizeOf(item);
    }
    return this.passed(items.length, more, items.at(-1)?.key);
  }

  private passed(count: number, more: boolean, last: Key | undefined): boolean {
    this.count += count;
    if (!more || last === undefined) return true;
    this.from = `${last}\0` as Key;
    return false;
  }

  /** How many items are still to come; what is behind them is only counted. */
  get wanted(): number {
    const { countOnly, limit } = this.query;
    if (countOnly) return 0;
    return limit > 0 ? limit - this.taken - this.items.length : Number.POSITIVE_INFINITY;
  }
}

/** Filtered or sorted: first everything is looked at, mostly without values, then the values of what is left are read. */
class ArrangedPages implements Pages {
  bytes = 0;
  private readonly looking: PlainPages;
  private items: KeyVersion[] = [];
  private more = false;
  private arranged: KeyVersion[] | undefined;

  constructor(
    private readonly query: RangeQuery,
    readonly current: Revision,
  ) {
    this.looking = new PlainPages(beforeArranging(query), current);
  }

  get result(): RangeResult {
    const { items, more, looking } = this;
    return { kind: 'range', items, count: looking.result.count, more };
  }

  next(machine: Machine): boolean {
    const { query, looking } = this;
    if (!this.arranged) {
      if (!looking.next(machine)) {
        // The rest can go. Never less than half of them: so sorting takes little, whatever the limit.
        if (query.limit > 0 && looking.items.length > 2 * query.limit)
          looking.items = this.arrange({ ...query, keysOnly: false });
        return false;
      }
      this.arranged = this.arrange(query);
      if (query.keysOnly || query.sortTarget === 'value') this.items = this.arranged;
    }
    const { arranged, items } = this;
    const next = arranged[items.length];
    // One at a time: each may have a megabyte.
    if (next) {
      const item = this.whole(machine, next);
      items.push(item);
      this.bytes += sizeOf(item);
    }
    return items.length === arranged.length;
  }

  /** What a query leaves of what was found so far. */
  private arrange(query: RangeQuery): KeyVersion[] {
    const { items, more } = arrange(this.looking.items, query);
    this.more ||= more;
    return items;
  }

  private whole(machine: Machine, { key }: KeyVersion): KeyVersion {
    const revision = this.query.revision === 0 ? this.current : this.query.revision;
    const one = { ...beforeArranging(this.query), key, end: undefined, revision, limit: 0, keysOnly: false };
    return present(machine.range(one).items[0], 'what was found at a revision is there until that is compacted');
  }
}
