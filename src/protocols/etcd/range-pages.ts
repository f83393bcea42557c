/** Reads large ranges page by page, so that other work can run in between. */
import { present } from '../../base/assert.js';
import type { Claim } from '../../base/async/steps.js';
import { QuorateError } from '../../base/errors.js';
import type { Key, Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { filterAndSort, isKeyOrderScan, keyOrderedQuery, sizeOf } from '../../core/machine/kv/range.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { RangeQuery, RangeResult } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { Step } from '../../server/call/long-work.js';
import { checkResponseSize } from '../../server/call/response-size.js';
import type { UnaryCall } from '../../server/call/unary-call.js';

/**
 * How many times a paginated read of the current revision restarts because that revision was compacted mid-read. After
 * that, the whole range is read in one step.
 */
export const attempts = 3;

/**
 * Reads a range incrementally and passes the result, with the store's revision at the start of the read, to `respond`.
 * That callback returns a step function, which is called until it returns true.
 */
export function readRange(
  call: Pick<UnaryCall<object>, 'inTurns' | 'reserveResponse' | 'claim'>,
  machine: StateMachine,
  query: RangeQuery,
  respond: (result: RangeResult, revision: Revision) => Step,
): void {
  let pages = pagesOf(query, machine.revision, call.claim);
  let left = attempts;
  let step: Step | undefined;
  const readPage = (current: StateMachine): boolean => {
    const isLast = pages.next(current);
    checkResponseSize(pages.bytes, processMemory.budget('etcdResponseBytes'), 'limit');
    call.reserveResponse(pages.bytes);
    return isLast;
  };
  call.inTurns((current) => {
    if (step) return step();
    try {
      if (!readPage(current)) return false;
    } catch (thrown) {
      if (!(thrown instanceof QuorateError) || thrown.reason !== 'REVISION_COMPACTED' || query.revision !== 0)
        throw thrown;
      pages = pagesOf(query, current.revision, call.claim);
      if (left-- > 0) return false;
      while (!readPage(current));
    }
    step = respond(pages.result, pages.current);
    return step();
  });
}

export function pagesOf(query: RangeQuery, current: Revision, claim: Pick<Claim, 'add'>): Pages {
  return isKeyOrderScan(query) ? new PlainPages(query, current) : new SortedPages(query, current, claim);
}

/** A paginated read of one revision. */
interface Pages {
  /** The store's revision when the read started. */
  readonly current: Revision;
  /** Bytes of keys and values that are certain to be in the response. */
  readonly bytes: number;
  /** The result, valid after the last page. */
  readonly result: RangeResult;
  /**
   * Reads the next page. Returns true if it was the last one.
   * @throws QuorateError REVISION_COMPACTED, REVISION_IN_FUTURE
   */
  next(machine: StateMachine): boolean;
}

/** Reads a range in key order, without filters. */
export class PlainPages implements Pages {
  /** The items found so far. SortedPages may discard some between pages. */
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

  /** Removes and returns the items found so far. They are not included in `result`. */
  take(): KeyVersion[] {
    this.taken += this.items.length;
    return this.items.splice(0);
  }

  next(machine: StateMachine): boolean {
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

  /** The number of items still to be returned. Keys beyond that are only counted. */
  get wanted(): number {
    const { countOnly, limit } = this.query;
    if (countOnly) return 0;
    return limit > 0 ? limit - this.taken - this.items.length : Number.POSITIVE_INFINITY;
  }
}

/**
 * Reads a filtered or sorted range in two passes. The first scans all keys, usually without values, and the second
 * reads the values of the remaining items.
 */
class SortedPages implements Pages {
  bytes = 0;
  private readonly scan: PlainPages;
  private items: KeyVersion[] = [];
  private more = false;
  private claimedBytes = 0;
  private arranged: KeyVersion[] | undefined;

  constructor(
    private readonly query: RangeQuery,
    readonly current: Revision,
    private readonly claim: Pick<Claim, 'add'>,
  ) {
    this.scan = new PlainPages(keyOrderedQuery(query), current);
  }

  get result(): RangeResult {
    const { items, more, scan } = this;
    return { kind: 'range', items, count: scan.result.count, more };
  }

  next(machine: StateMachine): boolean {
    const { query, scan } = this;
    if (!this.arranged) {
      if (!scan.next(machine)) {
        // Sorting by value holds the values, whether or not the response has them.
        this.claimScanned();
        // Discard the items beyond the limit. Waiting until at least half can go keeps the cost of sorting low for any
        // limit.
        if (query.limit > 0 && scan.items.length > 2 * query.limit) {
          scan.items = this.arrange({ ...query, keysOnly: false });
          scan.bytes = scan.items.reduce((sum, item) => sum + sizeOf(item), 0);
        }
        return false;
      }
      this.arranged = this.arrange(query);
      if (query.keysOnly || query.sortTarget === 'value') this.items = this.arranged;
    }
    const { arranged, items } = this;
    const next = arranged[items.length];
    // Read one value per step, because each may be a megabyte.
    if (next) {
      const item = this.withValue(machine, next);
      items.push(item);
      this.bytes += sizeOf(item);
    }
    return items.length === arranged.length;
  }

  private claimScanned(): void {
    const { bytes } = this.scan;
    if (bytes <= this.claimedBytes) return;
    this.claim.add(bytes - this.claimedBytes);
    this.claimedBytes = bytes;
  }

  /** Applies a query's filters, sort order and limit to the items found so far. */
  private arrange(query: RangeQuery): KeyVersion[] {
    const { items, more } = filterAndSort(this.scan.items, query);
    this.more ||= more;
    return items;
  }

  private withValue(machine: StateMachine, { key }: KeyVersion): KeyVersion {
    const revision = this.query.revision === 0 ? this.current : this.query.revision;
    const one = { ...keyOrderedQuery(this.query), key, end: undefined, revision, limit: 0, keysOnly: false };
    return present(machine.range(one).items[0], 'a key found at a revision exists until that revision is compacted');
  }
}
