import type { Acknowledged, Contents } from './writes.js';

const maxListed = 3;

/**
 * Describes the acknowledged writes that a member is missing. Returns undefined if each is present at its acknowledged
 * revision.
 */
export function lossIn(acknowledged: readonly Acknowledged[], contents: Contents): string | undefined {
  const lost = acknowledged.filter(({ key, revision }) => contents.get(key) !== revision);
  if (lost.length === 0) return undefined;
  const listed = lost.slice(0, maxListed).map(({ key, revision }) => {
    const found = contents.get(key);
    return `${key} of revision ${revision} ${found === undefined ? 'is gone' : `is at revision ${found}`}`;
  });
  return `${lost.length} of ${acknowledged.length} acknowledged writes are lost: ${listed.join(', ')}${lost.length > maxListed ? ', …' : ''}`;
}

/**
 * After an accepted loss, the remaining data must be the complete state at some revision. Describes any missing write
 * that precedes a surviving one, or returns undefined.
 */
export function gapIn(acknowledged: readonly Acknowledged[], contents: Contents): string | undefined {
  const kept = acknowledged.filter(({ key, revision }) => contents.get(key) === revision);
  const end = Math.max(0, ...kept.map(({ revision }) => revision));
  return lossIn(
    acknowledged.filter(({ revision }) => revision <= end),
    contents,
  );
}
