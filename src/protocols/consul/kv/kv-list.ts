/** `GET /v1/kv/PREFIX` with `?recurse` or `?keys`: lists the raw keys and the mounted documents under a prefix. */
import type { Piece } from '../../../base/async/steps.js';
import { type Key, keyOfText, NO_LEASE, type Revision } from '../../../base/ids.js';
import { namesBelow, need, type RequiredPermission } from '../../../core/model/grant.js';
import type { ReadFilter } from '../../../core/model/read-filter.js';
import type { KeyRange } from '../../../replica/watch/types.js';
import { KeyPages, type Span } from '../../../server/paging/key-pages.js';
import { encodeJson } from '../http/json-text.js';
import type { ConsulRequest } from '../http/request.js';
import { keyNamed, keysBelow } from '../names.js';
import { type QueryResult, serveBlockingQuery, serveConsumerQuery } from '../queries/blocking.js';
import { indexOf } from '../queries/blocking-index.js';
import { filteredQuery } from '../queries/filtered.js';
import { runsJson } from './item-runs.js';
import { type Item, itemJson, itemOf, rangesUnder } from './items.js';
import { MountedDocuments } from './mounted-documents.js';
import { mountAt, mountsUnder } from './mounts.js';

export type ListFormat = {
  /** The response if there are no entries. */
  readonly empty: Pick<QueryResult, 'body' | 'status'>;
} & (
  | { readonly hasValues: true }
  // Keys with the same JSON are listed once.
  | { readonly hasValues: false; jsonOf(item: Pick<Item, 'key'>): string }
);

const page = { pageKeys: 500, pageBytes: 128 * 1024 };

export function serveList(request: ConsulRequest, format: ListFormat): void {
  const { call, name } = request;
  const mounts = mountsUnder(request, name);
  const trees = mounts.map((mount) => new MountedDocuments(request, mount, name, true));
  const isInMount = mountAt(request, name) !== undefined;
  const rawRanges = isInMount ? [] : rangesUnder(name);

  function* list(readable: ReadFilter): Generator<void, QueryResult> {
    const { revision } = call;
    let index = indexOf(call.machine, ...rawRanges);
    let documents: Item[] = [];
    for (const tree of trees) {
      if (!readable.shows(tree.permission)) continue;
      const mounted = yield* tree.steps(readable, revision);
      documents = documents.concat(mounted.items);
      index = Math.max(index, mounted.index);
      if (isInMount && documents.length === 0 && mounted.hasHistory && format.hasValues && request.has('index'))
        documents.push(emptyFolder(name, index));
    }
    const listed = new Set<string>();
    let count = 0;
    function* pieces(): Generator<Piece> {
      for (const json of entries(readable, revision, documents)) {
        if (json === undefined) yield;
        else if (format.hasValues || !listed.has(json)) {
          if (!format.hasValues) listed.add(json);
          yield `${count++ === 0 ? '[' : ','}${json}`;
        }
      }
      yield count === 0 ? '[]' : ']';
    }
    const body = yield* encodeJson(request, pieces());
    return count === 0 ? { index, ...format.empty } : { index, body, isJson: true };
  }

  /** Merges the raw keys with the documents, in key order. Each page is encoded before the next is read. */
  function* entries(readable: ReadFilter, revision: Revision, documents: Item[]): Generator<Piece> {
    documents.sort((a, b) => (a.key < b.key ? 1 : -1));
    function* documentsBefore(key?: Key): Generator<string> {
      for (let next = documents.at(-1); next && (key === undefined || next.key < key); next = documents.at(-1)) {
        documents.pop();
        yield format.hasValues ? itemJson(next) : format.jsonOf(next);
      }
    }
    const options = { ...page, keysOnly: !format.hasValues };
    const pages = isInMount ? undefined : new KeyPages(keysBelow(name).map(spanOf), revision, options);
    while (pages && !pages.done) {
      const { machine } = call;
      const shown = pages
        .next(machine)
        .filter(
          ({ key }) => !mounts.some(({ prefix }) => key.startsWith(prefix)) && readable.shows(need.keys('read', key)),
        );
      if (format.hasValues && documents.length === 0) yield* runsJson(machine, shown);
      else {
        const encoded = shown.map((each) => ({
          key: each.key,
          json: format.hasValues ? itemJson(itemOf(machine, each)) : format.jsonOf(each),
        }));
        for (const { key, json } of encoded) {
          if (documents.length > 0) yield* documentsBefore(key);
          yield json;
        }
      }
      if (!pages.done) yield;
    }
    yield* documentsBefore();
  }

  const query = filteredQuery(request, toListBelow(request, name), format.empty, (_machine, found, readable) =>
    call.inSteps(list(readable), found),
  );
  if (trees.length === 0) {
    serveBlockingQuery(request, rawRanges, query);
    return;
  }
  const consumed = format.hasValues ? trees.filter(({ permission }) => call.permissions.allows(permission)) : [];
  const ranges = [...rawRanges, ...trees.flatMap((tree) => tree.ranges)];
  serveConsumerQuery(request, ranges, query, (index) => consumed.flatMap((tree) => tree.track(index)));
}

/** Returns a permission that lets the caller see part of the list, or else the one that it lacks. */
export function toListBelow(request: ConsulRequest, prefix: string): RequiredPermission {
  const { key, end } = namesBelow(keyNamed(prefix));
  const raw = need.some(need.keys('read', key, end));
  const mounted = mountsUnder(request, prefix).map(
    (mount) => new MountedDocuments(request, mount, prefix, true).permission,
  );
  const options = mountAt(request, prefix) ? mounted : [raw, ...mounted];
  return options.find((permission) => request.call.permissions.allows(permission)) ?? options[0] ?? raw;
}

/**
 * Stands for a prefix whose last document is gone, as in Consul's UI. Spring Cloud Consul ignores a 404 while it watches,
 * and so would keep an aborted release.
 */
function emptyFolder(name: string, index: number): Item {
  const key = keyOfText(name.endsWith('/') ? name : `${name}/`);
  const unlocked = { flags: '0', lockIndex: 0, session: undefined, lease: NO_LEASE };
  return { key, value: new Uint8Array(), createIndex: index, modifyIndex: index, ...unlocked };
}

function spanOf({ key, end }: KeyRange): Span {
  return { key, end: end ?? (`${key}\0` as Key) };
}
