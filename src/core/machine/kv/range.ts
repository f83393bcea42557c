/** Range queries with all of etcd's options. */
import { present, unreachable } from '../../../base/assert.js';
import type { Key, Revision } from '../../../base/ids.js';
import { outsideReserved, upperBound } from '../../../base/ranges.js';
import type { KeyVersion } from '../../model/key-version.js';
import { message } from '../../model/messages/message.js';
import { failure } from '../failure.js';
import type { ErrorResult, KeysQuery, KeysResult, RangeQuery, RangeResult } from '../types.js';
import type { KeyEntry } from './key-index.js';
import type { KeySpace } from './key-space.js';
import { EMPTY_VALUE } from './values.js';

type RevisionQuery = Pick<RangeQuery, 'key' | 'end' | 'revision' | 'hidesReserved'>;

/** Returns an error if the query's revision (0 for the latest) is in the future, or is compacted for any of its keys. */
export function checkRevision(keys: KeySpace, query: RevisionQuery): ErrorResult | undefined {
  const { revision } = query;
  if (revision <= 0 || revision === keys.revision) return undefined;
  if (revision > keys.revision) {
    return failure('REVISION_IN_FUTURE', message('futureRevision', revision, keys.revision), {
      revision: String(revision),
      current: String(keys.revision),
    });
  }
  return checkCompacted(keys, query);
}

/** Like checkRevision, but for a range inside a txn, where etcd treats a negative revision as compacted. */
export function checkRevisionInTxn(keys: KeySpace, query: RevisionQuery): ErrorResult | undefined {
  return query.revision < 0 ? checkCompacted(keys, query) : checkRevision(keys, query);
}

function checkCompacted(keys: KeySpace, { key, end, revision, hidesReserved }: RevisionQuery): ErrorResult | undefined {
  const ranges = hidesReserved ? outsideReserved(key, end) : [{ key, end }];
  const oldest = Math.max(keys.compactedRevision, ...ranges.map((each) => keys.compactedIn(each.key, each.end)));
  if (revision >= oldest) return undefined;
  return failure('REVISION_COMPACTED', message('revisionCompacted', revision, oldest), {
    revision: String(revision),
    compacted: String(oldest),
  });
}

/**
 * Executes a range query whose revision has been validated. At revision 0 it sees the open revision, so a txn reads its
 * own writes. Plain queries are paginated: `maxBytes` limits the size of keys and values, but at least one item is
 * returned. Without `counting`, `count` stops at the end of the page.
 */
export function rangeOf(keys: KeySpace, query: RangeQuery, maxBytes: number, counting: boolean): RangeResult {
  if (!isKeyOrderScan(query)) return arrangedRange(keys, query);
  const isGet = query.end === undefined && !query.keysOnly && !query.countOnly && !query.hidesReserved;
  return isGet ? oneKey(keys, query) : plainRange(keys, query, maxBytes, counting);
}

/** Like rangeOf, for a result that has no pages. It ends with the first item that exceeds `maxBytes`. */
export function rangeUpTo(keys: KeySpace, query: RangeQuery, maxBytes: number): RangeResult {
  if (query.end === undefined || query.keysOnly) return rangeOf(keys, query, Number.POSITIVE_INFINITY, true);
  const found = rangeOf(keys, { ...query, keysOnly: true }, Number.POSITIVE_INFINITY, true);
  const items: KeyVersion[] = [];
  let bytes = 0;
  for (const { key } of found.items) {
    const item = versionAt(keys, key, query.revision);
    items.push(item);
    bytes += sizeOf(item);
    if (bytes > maxBytes) break;
  }
  return { ...found, items };
}

function versionAt(keys: KeySpace, key: Key, revision: Revision): KeyVersion {
  return present(keys.at(present(keys.index.get(key), existing), revision), existing);
}

function oneKey(keys: KeySpace, { key, revision }: RangeQuery): RangeResult {
  const entry = keys.index.get(key);
  const found = entry && keys.at(entry, revision);
  return { kind: 'range', items: found ? [found] : [], count: found ? 1 : 0, more: false };
}

/**
 * Returns true if the query is unfiltered and in key order, so it can run in one pass and load no values past the
 * limit.
 */
export function isKeyOrderScan(query: RangeQuery): boolean {
  return query.sortTarget === 'key' && query.sortOrder !== 'descend' && isUnfiltered(query);
}

function isUnfiltered(query: RangeQuery): boolean {
  return (
    query.minModRevision === 0 &&
    query.maxModRevision === 0 &&
    query.minCreateRevision === 0 &&
    query.maxCreateRevision === 0
  );
}

const existing = 'a key that exists at a revision must have a version at that revision';

function plainRange(keys: KeySpace, query: RangeQuery, maxBytes: number, counting: boolean): RangeResult {
  const { limit, revision, keysOnly, countOnly } = query;
  const items: KeyVersion[] = [];
  let count = 0;
  let bytes = 0;
  let more = false;
  eachVisibleKey(keys, query, (key, entry) => {
    if (!entry.existsAt(revision)) return true;
    count++;
    if (countOnly) return true;
    if (!more && limit > 0 && items.length >= limit) more = true;
    if (more) return counting;
    const found = keysOnly ? keys.headerAt(key, entry, revision) : keys.at(entry, revision);
    const version = present(found, existing);
    bytes += sizeOf(version);
    if (bytes > maxBytes && items.length > 0) more = true;
    else items.push(keysOnly ? withoutValue(version) : version);
    return counting || !more;
  });
  return { kind: 'range', items, count, more };
}

/** Filters, then sorts, then applies the limit. As in etcd, `count` is taken before all three. */
function arrangedRange(keys: KeySpace, query: RangeQuery): RangeResult {
  const scanQuery = keyOrderedQuery(query);
  const { items: found, count } = plainRange(keys, scanQuery, Number.POSITIVE_INFINITY, true);
  const { items, more } = filterAndSort(found, query);
  const withValue = ({ key }: KeyVersion): KeyVersion => versionAt(keys, key, query.revision);
  return { kind: 'range', items: scanQuery.keysOnly && !query.keysOnly ? items.map(withValue) : items, count, more };
}

/** Lists the keys of a range using only the index. */
export function keysOf(keys: KeySpace, query: KeysQuery): KeysResult {
  const { revision, limit } = query;
  const found: Key[] = [];
  let more = false;
  eachVisibleKey(keys, query, (key, entry) => {
    if (!entry.existsAt(revision)) return true;
    more = found.length === limit;
    if (!more) found.push(key);
    return !more;
  });
  return { keys: found, more };
}

/**
 * Returns the key-ordered query whose results filterAndSort() then filters and sorts. This reproduces an etcd quirk: with a
 * sort target but no sort order, etcd fetches only the first limit + 1 keys and sorts those in ascending order.
 */
export function keyOrderedQuery(query: RangeQuery): RangeQuery {
  const { limit, sortOrder, sortTarget } = query;
  const unbounded = 0 as Revision;
  return {
    ...query,
    sortOrder: 'none',
    sortTarget: 'key',
    limit: sortOrder === 'none' && limit > 0 && isUnfiltered(query) ? limit + 1 : 0,
    keysOnly: sortTarget !== 'value',
    minModRevision: unbounded,
    maxModRevision: unbounded,
    minCreateRevision: unbounded,
    maxCreateRevision: unbounded,
  };
}

/** Filters, sorts and limits the fetched versions. `more` is true if the limit truncated the result. */
export function filterAndSort(found: readonly KeyVersion[], query: RangeQuery): { items: KeyVersion[]; more: boolean } {
  const passed = found.filter((version) => passes(version, query)).sort((a, b) => order(a, b, query));
  const items = query.limit > 0 ? passed.slice(0, query.limit) : passed;
  const more = items.length < passed.length;
  return { items: query.keysOnly ? items.map(withoutValue) : items, more };
}

/** Returns the last revision that put or deleted a key in the range, or 0 if the index has no such change. */
export function lastChangeIn(keys: KeySpace, { key, end }: Pick<KeysQuery, 'key' | 'end'>): Revision {
  let last = 0 as Revision;
  eachKey(keys, key, end, (_key, { modRevision }) => {
    if (modRevision > last) last = modRevision;
    return true;
  });
  return last;
}

export function keysChangedIn(keys: KeySpace, { key, end }: Pick<KeysQuery, 'key' | 'end'>, after: number): Key[] {
  const changed: Key[] = [];
  eachKey(keys, key, end, (each, { modRevision }) => {
    if (modRevision > after) changed.push(each);
    return true;
  });
  return changed;
}

/** Visits the index entries of a range in key order. The range is empty if `end` sorts before `key`. */
export function eachKey(
  keys: KeySpace,
  key: Key,
  end: Key | undefined,
  visit: (key: Key, entry: KeyEntry) => boolean,
): void {
  if (end !== undefined) keys.index.scan(key, upperBound(key, end), visit);
  else {
    const entry = keys.index.get(key);
    if (entry !== undefined) visit(key, entry);
  }
}

/** Like eachKey, but skips the keys that are hidden from the caller. */
export function eachVisibleKey(
  keys: KeySpace,
  { key, end, hidesReserved }: Pick<RangeQuery, 'key' | 'end' | 'hidesReserved'>,
  visit: (key: Key, entry: KeyEntry) => boolean,
): void {
  if (!hidesReserved) {
    eachKey(keys, key, end, visit);
    return;
  }
  let shouldContinue = true;
  for (const part of outsideReserved(key, end))
    eachKey(keys, part.key, part.end, (found, entry) => {
      shouldContinue &&= visit(found, entry);
      return shouldContinue;
    });
}

function passes(version: KeyVersion, query: RangeQuery): boolean {
  return (
    version.modRevision >= query.minModRevision &&
    (query.maxModRevision === 0 || version.modRevision <= query.maxModRevision) &&
    version.createRevision >= query.minCreateRevision &&
    (query.maxCreateRevision === 0 || version.createRevision <= query.maxCreateRevision)
  );
}

/** As in etcd, a sort target without an order means ascending. Ties stay in key order. */
function order(a: KeyVersion, b: KeyVersion, query: RangeQuery): number {
  const ascending = compareBy(a, b, query.sortTarget);
  return query.sortOrder === 'descend' ? -ascending : ascending;
}

function compareBy(a: KeyVersion, b: KeyVersion, target: RangeQuery['sortTarget']): number {
  switch (target) {
    case 'key':
      return a.key < b.key ? -1 : a.key === b.key ? 0 : 1;
    case 'version':
      return a.version - b.version;
    case 'create':
      return a.createRevision - b.createRevision;
    case 'mod':
      return a.modRevision - b.modRevision;
    case 'value':
      return Buffer.compare(a.value, b.value);
    default:
      return unreachable(target);
  }
}

/** Returns the size of the key and value in bytes. */
export function sizeOf(item: KeyVersion): number {
  return item.key.length + item.value.byteLength;
}

function withoutValue(version: KeyVersion): KeyVersion {
  return version.value.byteLength === 0 ? version : { ...version, value: EMPTY_VALUE };
}
