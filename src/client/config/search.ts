/** Searches the values of documents. */
import { limits } from '../../base/limits.js';
import { configService } from '../../wire/proto/gen/quorate.js';
import { plainSearchPage, type SearchPage } from '../../wire/proto/plain-search.js';
import type { Connection } from '../connection/connection.js';
import { readMessage } from '../connection/read.js';
import type { ReadOptions } from '../options.js';

/** Options for `config.search`. */
export interface SearchOptions extends ReadOptions {
  /** Searches only this namespace. */
  readonly namespace?: string | undefined;
  /** Searches only keys that start with this prefix. Requires `namespace`. */
  readonly prefix?: string | undefined;
  readonly caseSensitive?: boolean | undefined;
  /** The maximum number of documents to return, at most 1,000. Default: 100. */
  readonly pageSize?: number | undefined;
  /** The `nextPageToken` of the previous page. */
  readonly pageToken?: string | undefined;
}

export async function search(connection: Connection, text: string, options: SearchOptions = {}): Promise<SearchPage> {
  const { namespace, prefix, caseSensitive, pageSize, pageToken } = options;
  const request = { text, namespace, prefix, caseSensitive, pageSize, pageToken, read: readMessage(options) };
  const procedure = scanning(connection, { method: configService.search, convert: plainSearchPage });
  return connection.unary(procedure, request, options);
}

/** Delays hedging for a method whose pages end at a time limit, because a slow page does not mean a slow member. */
export function scanning<Procedure extends object>({ tuning }: Connection, procedure: Procedure): Procedure {
  return { ...procedure, hedgeAfterMs: limits.scanPageMs + tuning.hedgeAfterMs };
}
