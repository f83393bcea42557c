import { expect, test, vi } from 'vitest';
import { type Key, NO_LEASE, revision } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import type { RangeQuery, RangeResult } from '../../../src/core/machine/types.js';
import { readRange } from '../../../src/protocols/etcd/range-pages.js';
import { FakeReplica } from '../../support/fake-replica.js';

const keyCount = 2 * limits.pageItems + limits.pageItems / 2;
const keyAt = (i: number): Key => `k${String(i).padStart(6, '0')}` as Key;

function put(replica: FakeReplica, key: Key, value: string | Buffer = 'v'): void {
  const flags = { prevKv: false, ignoreValue: false, ignoreLease: false };
  replica.apply({
    kind: 'put',
    key,
    value: typeof value === 'string' ? Buffer.from(value) : value,
    lease: NO_LEASE,
    ...flags,
  });
}

function filled(): FakeReplica {
  const replica = new FakeReplica();
  for (let i = 0; i < keyCount; i++) put(replica, keyAt(i));
  return replica;
}

const everything: RangeQuery = {
  kind: 'range',
  key: 'k' as Key,
  end: 'l' as Key,
  limit: 0,
  revision: revision(0),
  sortOrder: 'none',
  sortTarget: 'key',
  keysOnly: false,
  countOnly: false,
  minModRevision: revision(0),
  maxModRevision: revision(0),
  minCreateRevision: revision(0),
  maxCreateRevision: revision(0),
};

/** Runs a paged read, calling `between` after each page, and counts the pages. */
function read(
  replica: FakeReplica,
  query: RangeQuery,
  between: () => void = () => {},
): { result: RangeResult | undefined; at: number | undefined; pages: number } {
  const seen: { result: RangeResult | undefined; at: number | undefined; pages: number } = {
    result: undefined,
    at: undefined,
    pages: 0,
  };
  const inTurns = (step: (machine: StateMachine) => boolean): void => {
    for (seen.pages = 1; !step(replica.machine); seen.pages++) between();
  };
  readRange(
    { inTurns, reserveResponse() {}, claim: { add() {}, encode: (text) => Buffer.from(text) } },
    replica.machine,
    query,
    (result, at) => {
      Object.assign(seen, { result, at });
      return () => true;
    },
  );
  return seen;
}

test.each<[string, Partial<RangeQuery>, number]>([
  ['everything', {}, 3],
  ['keys only', { keysOnly: true }, 3],
  ['the count', { countOnly: true }, 3],
  ['a small limit, all counted', { limit: 10 }, 4],
  ['a limit over a page', { limit: limits.pageItems + 10 }, 4],
  ['a limit equal to the key count', { limit: keyCount }, 3],
  ['a limit above the key count', { limit: keyCount + 1 }, 3],
  ['from the middle on', { key: keyAt(keyCount - 10), end: '\0' as Key }, 1],
  ['an old revision', { revision: revision(limits.pageItems + 500) }, 2],
  ['nothing', { key: 'x' as Key, end: 'z' as Key }, 1],
  ['one key', { key: keyAt(3), end: undefined }, 1],
  ['ascending', { sortOrder: 'ascend' }, 3],
  ['descending', { sortOrder: 'descend' }, 2 + keyCount],
  ['by revision with a limit', { sortOrder: 'descend', sortTarget: 'mod', limit: 7 }, 2 + 7],
  ['equal sort keys with a limit', { sortOrder: 'descend', sortTarget: 'version', limit: 7 }, 2 + 7],
  ['by revision without an order, which sorts only the first keys', { sortTarget: 'mod', limit: 7 }, 3 + 7],
  ['by value', { sortTarget: 'value', sortOrder: 'ascend', limit: 9 }, 3],
  ['sorted keys only', { sortOrder: 'descend', keysOnly: true }, 3],
  ['sorted and only counted', { sortOrder: 'descend', countOnly: true }, 3],
  ['filtered', { minModRevision: revision(keyCount - 5) }, 2 + 7],
  ['filtered and limited', { maxCreateRevision: revision(50), limit: 20 }, 2 + 20],
  ['filtered: nothing is left', { minModRevision: revision(1_000_000) }, 3],
  ['an old revision, descending', { revision: revision(limits.pageItems + 11), sortOrder: 'descend', limit: 3 }, 1 + 3],
])("%s: matches the state machine's unpaged result", (_name, options, pages) => {
  const replica = filled();
  const query = { ...everything, ...options };
  const seen = read(replica, query);
  expect(seen).toEqual({ result: replica.machine.range(query), at: replica.machine.revision, pages });
});

test('a page is also limited by its size in bytes', () => {
  const replica = new FakeReplica();
  for (let i = 0; i < 5; i++) put(replica, keyAt(i), 'x'.repeat(limits.pageBytes / 2));
  const { result, pages } = read(replica, everything);
  expect(result).toEqual(replica.machine.range(everything));
  expect(pages).toBeGreaterThan(2);
});

test.each<[string, Partial<RangeQuery>]>([
  ['unsorted', {}],
  ['sorted', { sortOrder: 'descend' }],
])('an oversized response is rejected while it is being read: %s', (_name, options) => {
  const replica = new FakeReplica();
  const value = Buffer.alloc(limits.pageBytes);
  const maxItems = limits.etcdResponseBytes / value.length;
  for (let i = 0; i < maxItems + 10; i++) put(replica, keyAt(i), value);
  let pages = 1;
  expect(() => read(replica, { ...everything, ...options }, () => pages++)).toThrow(
    expect.objectContaining({ reason: 'ANSWER_TOO_LARGE' }),
  );
  expect(pages).toBe(maxItems);
});

test('with a limit, only the top candidates are kept and sorted for each page', () => {
  const replica = filled();
  const sort = vi.spyOn(Array.prototype, 'sort');
  read(replica, { ...everything, sortOrder: 'descend', sortTarget: 'mod', limit: 10 });
  const longest = Math.max(...sort.mock.contexts.map((sorted) => (sorted as unknown[]).length));
  sort.mockRestore();
  expect(longest).toBe(limits.pageItems + 10);
});

test('old versions that are only counted are not read from storage', () => {
  const replica = filled();
  const old = { ...everything, revision: replica.machine.revision };
  for (let i = 0; i < keyCount; i++) put(replica, keyAt(i), 'new');
  const { reads } = replica;
  expect(read(replica, { ...old, countOnly: true }).result?.count).toBe(keyCount);
  expect(replica.reads).toBe(reads);
  expect(read(replica, { ...old, limit: 10 }).result?.count).toBe(keyCount);
  expect(replica.reads).toBe(reads + 10);
});

test('concurrent changes are not visible', () => {
  const replica = filled();
  const expected = replica.machine.range(everything);
  const at = replica.machine.revision;
  let next = 0;
  const seen = read(replica, everything, () => {
    put(replica, keyAt(next), 'new');
    put(replica, keyAt(keyCount - 1 - next), 'new');
    put(replica, keyAt(keyCount + next), 'more');
    next++;
  });
  expect(seen).toEqual({ result: expected, at, pages: 3 });
});

test('a read of the current revision restarts if that revision is compacted', () => {
  const replica = filled();
  let compacted = false;
  const { result, at } = read(replica, everything, () => {
    if (compacted) return;
    compacted = true;
    put(replica, keyAt(0), 'new');
    replica.apply({ kind: 'compact', revision: replica.machine.revision });
  });
  expect(result).toEqual(replica.machine.range(everything));
  expect(at).toBe(replica.machine.revision);
});

test('a sorted read also restarts after a compaction', () => {
  const replica = filled();
  const query = { ...everything, sortOrder: 'descend', sortTarget: 'mod' } as const;
  let page = 0;
  const { result, at } = read(replica, query, () => {
    // Compact during the phase that reads the values.
    if (++page !== 4) return;
    put(replica, keyAt(0), 'new');
    replica.apply({ kind: 'compact', revision: replica.machine.revision });
  });
  expect(result).toEqual(replica.machine.range(query));
  expect(at).toBe(replica.machine.revision);
});

test('after repeated compactions, the read is done in a single step', () => {
  const replica = filled();
  const { result, at } = read(replica, everything, () => {
    put(replica, keyAt(0), 'new');
    replica.apply({ kind: 'compact', revision: replica.machine.revision });
  });
  expect(result).toEqual(replica.machine.range(everything));
  expect(at).toBe(replica.machine.revision);
});

test('a read of an old revision fails if that revision is compacted meanwhile', () => {
  const replica = filled();
  const query = { ...everything, revision: replica.machine.revision };
  const compact = () => {
    put(replica, keyAt(0), 'new');
    replica.apply({ kind: 'compact', revision: replica.machine.revision });
  };
  expect(() => read(replica, query, compact)).toThrow(expect.objectContaining({ reason: 'REVISION_COMPACTED' }));
});
