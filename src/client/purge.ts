import { configService, type PurgeResponse } from '../wire/proto/gen/quorate.js';
import { flag, text, wholeNumber } from './checks.js';
import type { Connection } from './connection.js';
import type { CallOptions } from './options.js';

export interface PurgeOptions extends CallOptions {
  /** Only this document. */
  readonly key?: string;
  /** Only the documents whose keys start with this. */
  readonly prefix?: string;
  /** Only documents that were deleted at least this long ago. */
  readonly olderThanMs?: number;
  /** Count, and remove nothing. */
  readonly dryRun?: boolean;
}

export interface Purged {
  readonly documents: number;
  readonly versions: number;
}

const procedure = { method: configService.purge, convert: (response: PurgeResponse) => response };

export async function purge(connection: Connection, namespace: string, options: PurgeOptions = {}): Promise<Purged> {
  const { key, prefix = '', olderThanMs = 0, dryRun = false } = options;
  // On the wire, an empty key selects the whole namespace.
  if (key === '') throw new TypeError('key must not be empty');
  const request = {
    namespace: text(namespace, 'namespace'),
    key: text(key ?? '', 'key'),
    prefix: text(prefix, 'prefix'),
    olderThanMs: wholeNumber(olderThanMs, 'olderThanMs'),
    dryRun: flag(dryRun, 'dryRun'),
  };
  const total = { documents: 0, versions: 0 };
  for (;;) {
    const { documents, versions, more } = await connection.unary(procedure, request, options);
    total.documents += documents;
    total.versions += versions;
    if (!more) return total;
  }
}
