import { hash } from 'node:crypto';
import { QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import { Consistency } from '../../wire/proto/gen/quorate/v1/Consistency.js';
import type { ReadOptions } from '../../wire/proto/gen/quorate.js';

/** A pagination cursor: the next page starts after `key` and is read at `revision`. */
export interface PagePosition {
  readonly revision: Revision;
  readonly key: string;
}

const digestLength = 16;
const pattern = /^1 ([0-9a-f]{16}) ([1-9]\d{0,15}) (\S+)$/;

/**
 * Encodes a cursor as an opaque token. The token includes a digest, so a modified token or a token from another list is
 * rejected instead of silently skipping documents.
 * @param list identifies the list by all request parameters that select its contents
 */
export function pageToken(list: string, { revision, key }: PagePosition): string {
  return Buffer.from(`1 ${digestOf(list, revision, key)} ${revision} ${key}`).toString('base64url');
}

/**
 * @param prefix the prefix of every key in the list. The digest can be forged, and a cursor before the prefix would
 * expose keys that the caller may not read.
 * @param same names the request parameters that must match, for the error message
 * @throws QuorateError INVALID_PAGE_TOKEN if `pageToken` did not create the token for this list
 */
export function parsePageToken(
  list: string,
  token: string,
  prefix: string,
  same = 'namespace and prefix',
): PagePosition {
  const [, digest, revisionText, key] = pattern.exec(Buffer.from(token, 'base64url').toString()) ?? [];
  const revision = Number(revisionText) as Revision;
  if (!key?.startsWith(prefix) || digest !== digestOf(list, revision, key))
    throw new QuorateError(
      'INVALID_PAGE_TOKEN',
      `page_token is not a next_page_token returned by a list request with the same ${same}`,
      {
        field: 'page_token',
      },
    );
  return { revision, key };
}

function digestOf(list: string, revision: Revision, key: string): string {
  return hash('sha256', `${list}\n${revision}\n${key}`).slice(0, digestLength);
}

/** Later pages are read at the first page's revision, so any member that has applied that revision can serve them. */
export function readOfPage(
  after: Pick<PagePosition, 'revision'> | undefined,
  first: ReadOptions | null,
): ReadOptions | null {
  return after ? { consistency: Consistency.SERIALIZABLE, minRevision: after.revision, allowStale: false } : first;
}
