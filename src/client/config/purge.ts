import { configService, type PurgeResponse } from '../../wire/proto/gen/quorate.js';
import { flag, integer, text } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import { afterProgress } from '../errors.js';
import type { CallOptions } from '../options.js';
import { withKey } from './document.js';

/** Options for `config.purge`. */
export interface PurgeOptions extends CallOptions {
  /** Purges only this document. */
  readonly key?: string | undefined;
  /** Purges only documents whose keys start with this prefix. */
  readonly prefix?: string | undefined;
  /** Purges only documents that were deleted at least this many milliseconds ago. */
  readonly olderThanMs?: number | undefined;
  /** Returns the counts without removing anything. */
  readonly dryRun?: boolean | undefined;
}

/** The number of documents and versions that a purge removed, or would remove in a dry run. */
export interface Purged {
  readonly documents: number;
  readonly versions: number;
}

const procedure = { method: configService.purge, convert: (response: PurgeResponse) => response };

export async function purge(connection: Connection, name: string, options?: PurgeOptions): Promise<Purged> {
  const { namespace, key, prefix = '', olderThanMs = 0, dryRun = false } = withKey(name, options);
  // On the wire, an empty key selects the whole namespace.
  if (key === '') throw new TypeError('key must not be empty');
  const request = {
    namespace: text(namespace, 'namespace'),
    key: text(key ?? '', 'key'),
    prefix: text(prefix, 'prefix'),
    olderThanMs: integer(olderThanMs, 'olderThanMs'),
    dryRun: flag(dryRun, 'dryRun'),
  };
  // A request that fails over reports only what its first attempt has left, so the counts need a request of their own.
  const { documents, versions } = await connection.unary(procedure, { ...request, dryRun: true }, options);
  if (request.dryRun) return { documents, versions };
  let hasProgressed = false;
  try {
    while ((await connection.unary({ ...procedure, writes: true }, request, options)).more) hasProgressed = true;
  } catch (error) {
    throw hasProgressed ? afterProgress(error) : error;
  }
  return { documents, versions };
}
