import { limits } from '../../base/limits.js';
import type { HeldBack } from '../../wire/proto/gen/quorate.js';
import type { BindingScope, ConfigIssue } from './document-tree.js';
import type { Publications } from './publications.js';

/**
 * Builds the report of rejected documents. Each document gets only its own issues, because its readers may lack access
 * to the others.
 */
export function rejectedDocumentsOf(
  { namespace }: BindingScope,
  { heldKeys, applied }: Publications,
  issues: readonly ConfigIssue[],
): HeldBack[] {
  const faulty = new Set(issues.map(({ document }) => document));
  const isFaulty = (key: string) => Number(faulty.has(`${namespace}/${key}`));
  // List invalid documents first, because the first reason is shown for the whole release.
  const faultyFirst = heldKeys.sort((a, b) => isFaulty(b) - isFaulty(a));
  return faultyFirst.slice(0, limits.rejectedDocuments).map((key) => {
    const own = issues.filter(({ document }) => document === `${namespace}/${key}`);
    const text = own
      .map(({ path, message }) => (path.length > 0 ? `${path.join('.')}: ${message}` : message))
      .join('; ');
    const reason = (text || 'it makes the combined configuration invalid').slice(0, limits.labelLength);
    // Replace control characters, and lone surrogates left by truncation, which would exceed the size limit once
    // encoded.
    return { key, version: applied?.get(key)?.version ?? 0, reason: reason.replace(/[\p{Cc}\p{Cs}]/gu, ' ') };
  });
}
