import { hash } from 'node:crypto';
import { QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import { Consistency } from '../../wire/proto/gen/quorate/v1/Consistency.js';
import type { ReadOptions } from '../../wire/proto/gen/quorate.js';

/** Where a page ended: the next one begins after `key`, in the state of `revision`. */
export interface PagePosition {
  readonly revision: Revision;
  readonly key: string;
}

const digestLength = 16;
const pattern = /^1 ([0-9a-f]{16}) ([1-9]\d{0,15}) (\S+)$/;

/**
 * The opaque text for a position. It carries a digest, so that a token of another list, or one that was changed, is refused instead of
 * skipping documents.
 * @param list what is listed: all that the request says of it
 */
export function pageToken(list: string, { revision, key }: PagePosition): string {
  return Buffer.from(`1 ${digestOf(list, revision, key)} ${revision} ${key}`).toString('base64url');
}

/**
 * @param prefix of all keys of the list. Anybody can compute the digest, and a position before the prefix would show what the caller may not read.
 * @param same what lists have in common whose tokens fit, for people
 * @throws QuorateError INVALID_PAGE_TOKEN for anything that pageToken did not make for the same list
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
      `page_token is not the next_page_token of a list with the same ${same}`,
      {
        field: 'page_token',
      },
    );
  return { revision, key };
}

function digestOf(list: string, revision: Revision, key: string): string {
  return hash('sha256', `${list}\n${revision}\n${key}`).slice(0, digestLength);
}

/** A later page shows an old state: any member that has come as far can answer. */
export function readOfPage(after: PagePosition | undefined, first: ReadOptions | null): ReadOptions | null {
  return after ? { consistency: Consistency.SERIALIZABLE, minRevision: after.revision } : first;
}
