/** Range queries with all of etcd's options. */
import { present, unreachable } from '../../../base/assert.js';
import type { Key, Revision } from '../../../base/ids.js';
import { outsideReserved, upperBound } from '../../../base/ranges.js';
import type { KeyVersion } from '../../model/key-version.js';
import { failure } from '../failure.js';
import type { ErrorResult, KeysQuery, KeysResult, RangeQuery, RangeResult } from '../types.js';
import type { KeyEntry } from './key-index.js';
import type { KeySpace } from './key-space.js';
import { EMPTY_VALUE } from './values.js';

/** Whether a read at `revision` (0 = current) can be answered. */
export function checkRevision(keys: KeySpace, revision: Revision): ErrorResult | undefined {
  if (revision <= 0) return undefined;
  if (revision > keys.revision) {
    return failure('REVISION_IN_FUTURE', `revision ${revision} is in the future, the current one is ${keys.revision}`, {
      revision: String(revision),
      current: String(keys.revision),
    });
  }
  return revision < keys.compactedRevision ? compacted(keys, revision) : undefined;
}

/** The same in a txn, where etcd takes a negative revision for an old one and not for the current one. */
export function checkRevisionInTxn(keys: KeySpace, revision: Revision): ErrorResult | undefined {
  return revision < 0 ? compacted(keys, revision) : checkRevision(keys, revision);
}

function compacted(keys: KeySpace, revision: Revision): ErrorResult {
  return failure(
    'REVISION_COMPACTED',
    `revision ${revision} is compacted, the oldest that can be read is ${keys.compactedRevision}`,
    { revision: String(revision), compacted: String(keys.compactedRevision) },
  );
}

/**
 * Answers a query whose revision was checked. At revision 0 it sees the changes of the revision that is being made (a txn reads its own
 * writes). Plain queries come in pages: `maxBytes` bounds the keys and values that are read, but one item is always let through. Without `counting`,
 * `count` stops at the page's end.
 */
export function rangeOf(keys: KeySpace, query: RangeQuery, maxBytes: number, counting: boolean): RangeResult {
  if (!isPlain(query)) return arrangedRange(keys, query);
  const isGet = query.end === undefined && !query.keysOnly && !query.countOnly && !query.hidesReserved;
  return isGet ? oneKey(keys, query) : plainRange(keys, query, maxBytes, counting);
}

function oneKey(keys: KeySpace, { key, revision }: RangeQuery): RangeResult {
  const entry = keys.index.get(key);
  const found = entry && keys.at(entry, revision);
  return { kind: 'range', items: found ? [found] : [], count: found ? 1 : 0, more: false };
}

/** In key order and unfiltered: answered in one pass, stopping to load values at the limit. */
export function isPlain(query: RangeQuery): boolean {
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

const existing = 'a key that exists at a revision has a version then';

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

/** Filtered, then sorted, then limited; `count` is taken before all that (etcd). */
function arrangedRange(keys: KeySpace, query: RangeQuery): RangeResult {
  const looked = beforeArranging(query);
  const { items: found, count } = plainRange(keys, looked, Number.POSITIVE_INFINITY, true);
  const { items, more } = arrange(found, query);
  const whole = ({ key }: KeyVersion): KeyVersion =>
    present(keys.at(present(keys.index.get(key), existing), query.revision), existing);
  return { kind: 'range', items: looked.keysOnly && !query.keysOnly ? items.map(whole) : items, count, more };
}

/** Asks the index only. */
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
 * What has to be read, in key order, before arrange() can answer a query. With a sort target but no order etcd means the order to be ascending, but has then
 * looked at one key more than the limit only: so it answers the least ones of the first keys, and so does this.
 */
export function beforeArranging(query: RangeQuery): RangeQuery {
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

/** Filters, sorts and limits what was found. `more`: the limit left something out. */
export function arrange(found: readonly KeyVersion[], query: RangeQuery): { items: KeyVersion[]; more: boolean } {
  const passed = found.filter((version) => passes(version, query)).sort((a, b) => order(a, b, query));
  const items = query.limit > 0 ? passed.slice(0, query.limit) : passed;
  const more = items.length < passed.length;
  return { items: query.keysOnly ? items.map(withoutValue) : items, more };
}

/** The revision in which a key of the range was last put or deleted, as far as that is remembered; 0: none is known. */
export function lastChangeIn(keys: KeySpace, { key, end }: Pick<KeysQuery, 'key' | 'end'>): Revision {
  let last = 0 as Revision;
  eachKey(keys, key, end, (_key, { modRevision }) => {
    if (modRevision > last) last = modRevision;
    return true;
  });
  return last;
}

/** Visits the index entries of a range in key order; a range with `end` before `key` has none. */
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

/** The same without the keys that are hidden from the caller. */
export function eachVisibleKey(
  keys: KeySpace,
  { key, end, hidesReserved }: Pick<RangeQuery, 'key' | 'end' | 'hidesReserved'>,
  visit: (key: Key, entry: KeyEntry) => boolean,
): void {
  if (!hidesReserved) {
    eachKey(keys, key, end, visit);
    return;
  }
  let goesOn = true;
  for (const part of outsideReserved(key, end))
    eachKey(keys, part.key, part.end, (found, entry) => {
      goesOn &&= visit(found, entry);
      return goesOn;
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

/** A sort target without an order means ascending (etcd); equal ones stay in key order. */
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

/** Bytes of key and value. */
export function sizeOf(item: KeyVersion): number {
  return item.key.length + item.value.byteLength;
}

function withoutValue(version: KeyVersion): KeyVersion {
  return version.value.byteLength === 0 ? version : { ...version, value: EMPTY_VALUE };
}
