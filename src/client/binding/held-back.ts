import { limits } from '../../base/limits.js';
import type { HeldBack } from '../../wire/proto/gen/quorate.js';
import type { ConfigIssue, Place } from './document-tree.js';
import type { Publications } from './publications.js';

/** What members are told of documents that are not in force. Each gets its own issues only: who may read it need not be allowed to read the others. */
export function heldBackOf(
  { namespace }: Place,
  { heldKeys, inForce }: Publications,
  issues: readonly ConfigIssue[],
): HeldBack[] {
  const faulty = new Set(issues.map(({ document }) => document));
  const isFaulty = (key: string) => Number(faulty.has(`${namespace}/${key}`));
  // The first reason is told as that of the whole release.
  const faultyFirst = heldKeys.sort((a, b) => isFaulty(b) - isFaulty(a));
  return faultyFirst.slice(0, limits.heldBackDocuments).map((key) => {
    const own = issues.filter(({ document }) => document === `${namespace}/${key}`);
    const text = own
      .map(({ path, message }) => (path.length > 0 ? `${path.join('.')}: ${message}` : message))
      .join('; ');
    const reason = (text || 'the configuration as a whole is not valid with it').slice(0, limits.labelLength);
    // Half of a character would come out longer.
    return { key, version: inForce?.get(key)?.version ?? 0, reason: reason.replace(/[\p{Cc}\p{Cs}]/gu, ' ') };
  });
}
