import type { ChangeKind } from '../../base/change-kinds.js';
import { QuorateError } from '../../base/errors.js';
import type * as wire from '../../wire/proto/gen/quorate.js';
import { changeService } from '../../wire/proto/gen/quorate.js';
import { type Change, type Degradation, plainChange, plainDegradation } from '../../wire/proto/plain-change.js';
import { invalidArgument } from '../checks.js';
import { parseDocumentName } from '../config/document.js';
import { type UndoChangeOptions, type Undone, undoChange } from '../config/undo.js';
import type { Connection } from '../connection/connection.js';
import { readMessage } from '../connection/read.js';
import type { ReadOptions } from '../options.js';
import { parseServiceName } from '../registry/names.js';

/** Filters for `changes.list`. */
export interface ChangeQuery extends ReadOptions {
  readonly since?: Date | undefined;
  readonly until?: Date | undefined;
  readonly namespace?: string | undefined;
  /** Only this service, such as `prod/web`, and the documents that it reads. With `namespace`, only the part after it. */
  readonly service?: string | undefined;
  /** Only this document, such as `prod/app.json`. With `namespace`, only the part after it. */
  readonly key?: string | undefined;
  readonly kinds?: readonly ChangeKind[] | undefined;
  /** Only the entries with this `author` or `user`. */
  readonly author?: string | undefined;
  /** Only the entries with this `group`. */
  readonly group?: string | undefined;
  /** Only the entries with a higher ID. Pass the newest ID that you have seen to poll for new entries. */
  readonly afterId?: number | undefined;
  /** The page size, up to 1,000. Default: 100. */
  readonly limit?: number | undefined;
  readonly pageToken?: string | undefined;
}

/** One page of the timeline. */
export interface ChangePage {
  /** Newest first. */
  readonly changes: readonly Change[];
  /** Undefined on the last page. */
  readonly nextPageToken: string | undefined;
  /** Members that did not say which documents the service reads. */
  readonly silent: readonly string[];
  /** True if the query names a service that does not exist. */
  readonly unknownService?: boolean;
  /** The kinds of writes that have no entries, each with the place to look instead. */
  readonly notCovered?: readonly string[];
}

/** The result of `changes.degradations`. */
export interface Degradations {
  readonly degradations: readonly Degradation[];
  /** Members that did not say which documents the services read. */
  readonly silent: readonly string[];
}

/** Reads the timeline of changes, as far as the caller may read what they changed. Available as `quorate.changes`. */
export class ChangesClient {
  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /** Returns one page of entries. */
  async list(query: ChangeQuery = {}): Promise<ChangePage> {
    const { kinds = [], author, group, afterId, limit, pageToken } = query;
    const times = { sinceMs: timeOf(query.since, 'since'), untilMs: timeOf(query.until, 'until') };
    const request = {
      ...times,
      ...subjectOf(query),
      kinds: [...kinds],
      author,
      group,
      afterId,
      limit,
      pageToken,
      read: readMessage(query),
    };
    return this.connection.unary({ method: changeService.list, convert: pageOf }, request, query);
  }

  /**
   * Returns one entry.
   * @throws QuorateError CHANGE_NOT_FOUND
   */
  async get(id: number, options?: ReadOptions): Promise<Change> {
    const request = { id, read: readMessage(options) };
    return this.connection.unary({ method: changeService.get, convert: changeOf }, request, options);
  }

  /**
   * Undoes an entry: a change to a document, a schema, a policy or service settings, a release, a drain or an override.
   * @throws QuorateError UNDO_CONFLICT if it has changed again since; UNDO_BLOCKED, NOT_UNDOABLE, CHANGE_NOT_FOUND
   */
  async undo(id: number, options?: UndoChangeOptions): Promise<Undone> {
    return undoChange(this.connection, id, options);
  }

  /** Lists up to 20 degraded services, the worst first, each with the changes that preceded it. */
  async degradations(query: Pick<ChangeQuery, 'namespace' | 'service'> & ReadOptions = {}): Promise<Degradations> {
    const request = { ...subjectOf(query), read: readMessage(query) };
    return this.connection.unary({ method: changeService.listDegradations, convert: degradationsOf }, request, query);
  }
}

/** Splits a full name. The member rejects a service or key that has no namespace. */
function subjectOf({ namespace, service, key }: ChangeQuery): Pick<ChangeQuery, 'namespace' | 'service' | 'key'> {
  if (namespace) return { namespace, service, key };
  if (service?.includes('/')) return { ...parseServiceName(service), key };
  return { namespace, service, key, ...(key && !key.endsWith('/') && parseDocumentName(key)) };
}

/** 0 means no limit in a request, so the epoch becomes 1. */
function timeOf(date: Date | undefined, name: string): number {
  if (date === undefined) return 0;
  if (!(date instanceof Date) || Number.isNaN(date.getTime())) throw invalidArgument(name, 'a valid Date', date);
  return Math.max(1, date.getTime());
}

function pageOf({ changes, nextPageToken, silent, unknownService, notCovered }: wire.ListChangesResponse): ChangePage {
  return {
    changes: changes.map(plainChange),
    nextPageToken: nextPageToken || undefined,
    silent,
    unknownService,
    notCovered,
  };
}

function changeOf({ change }: wire.GetChangeResponse): Change {
  if (!change) throw new QuorateError('CHANGE_NOT_FOUND', 'the response has no entry');
  return plainChange(change);
}

function degradationsOf({ degradations, silent }: wire.ListDegradationsResponse): Degradations {
  return { degradations: degradations.map(plainDegradation), silent };
}
