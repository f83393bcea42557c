/** Decides from a service's series whether it is degraded, and since when. */
import { isImpaired, lastFalls } from '../../core/machine/changes/falls.js';
import type { UsablePoint } from '../../core/model/change-entry.js';

/** After this time, a service that has only lost instances is taken to be at its new size. */
const SETTLED_MS = 3_600_000;

export interface Decline {
  readonly sinceMs: number;
  /** The revision of the last fall. Later changes are reactions, not causes. */
  readonly revision: number;
  readonly usableBefore: number;
}

export function isSettled(sinceMs: number, nowMs: number): boolean {
  return nowMs - sinceMs >= SETTLED_MS;
}

/**
 * Returns the revision at which the decline that includes `revision` became an incident. Planned drains may precede it.
 * @param points newest first
 */
export function onsetOf(points: readonly UsablePoint[], revision: number): number {
  const falls = lastFalls(points.filter((point) => point.revision <= revision));
  return falls.findLast(({ worse }) => worse)?.revision ?? revision;
}

/**
 * Returns the decline that the service has not recovered from, if any.
 * @param points newest first
 */
export function declineOf(points: readonly UsablePoint[], nowMs: number): Decline | undefined {
  const falls = lastFalls(points);
  const [current, last, first] = [points[0], falls[0], falls.at(-1)];
  if (!current || !last || !first || (!isImpaired(current) && isSettled(last.atMs, nowMs))) return undefined;
  const usableBefore = Math.max(...falls.map(({ fellFrom = 0 }) => fellFrom));
  const hasLost = current.usable < usableBefore && falls.some(({ worse }) => worse);
  return hasLost || current.failing > 0
    ? { sinceMs: first.atMs, revision: last.lastRevision, usableBefore }
    : undefined;
}
