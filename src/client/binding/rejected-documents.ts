import { limits } from '../../base/limits.js';
import type { HeldBack } from '../../wire/proto/gen/quorate.js';
import { type BindingScope, type ConfigIssue, type Documents, scopeName } from './document-tree.js';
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
    return rejection(key, applied, text || 'it makes the combined configuration invalid');
  });
}

/**
 * Adds the applied documents whose listener has failed.
 * @param failures the reasons by document name
 */
export function withListenerFailures(
  rejected: readonly HeldBack[],
  scope: BindingScope,
  applied: Documents | undefined,
  failures: ReadonlyMap<string, string>,
): HeldBack[] {
  const failed = [...failures].flatMap(([name, reason]) => {
    const key = name.slice(scope.namespace.length + 1);
    const isBound = 'key' in scope ? name === scopeName(scope) : name.startsWith(scopeName(scope));
    return isBound && !rejected.some((each) => each.key === key) ? [rejection(key, applied, reason)] : [];
  });
  return [...rejected, ...failed].slice(0, limits.rejectedDocuments);
}

function rejection(key: string, applied: Documents | undefined, text: string): HeldBack {
  // Replace control characters, and lone surrogates left by truncation, which would exceed the size limit once encoded.
  const reason = text.slice(0, limits.labelLength).replace(/[\p{Cc}\p{Cs}]/gu, ' ');
  return { key, version: applied?.get(key)?.version ?? 0, reason };
}
