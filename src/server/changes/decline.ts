/** Decides from a service's series whether it is degraded, and since when. */
import type { UsablePoint } from '../../core/model/change-entry.js';

/** Falls that follow each other within this time are one decline, unless the service recovers in between. */
const GAP_MS = 300_000;
/** After this time, a service that has only lost instances is taken to be at its new size. */
const SETTLED_MS = 3_600_000;

export interface Decline {
  readonly sinceMs: number;
  /** The revision of the last fall. Later changes are reactions, not causes. */
  readonly revision: number;
  readonly usableBefore: number;
}

/** Returns false if no earlier point could make the service count as degraded. */
export function mayHaveDeclined(current: UsablePoint, nowMs: number, sinceMs = current.atMs): boolean {
  return current.failing > 0 || (current.usable === 0 && current.instances > 0) || nowMs - sinceMs < SETTLED_MS;
}

/**
 * Returns the decline that the service has not recovered from, if any.
 * @param points newest first
 */
export function declineOf(points: readonly UsablePoint[], nowMs: number): Decline | undefined {
  const falls = lastFalls(points);
  const [current, last, first] = [points[0], falls[0], falls.at(-1)];
  if (!current || !last || !first || !mayHaveDeclined(current, nowMs, last.atMs)) return undefined;
  const usableBefore = Math.max(...falls.map(({ fellFrom = 0 }) => fellFrom));
  const hasLost = current.usable < usableBefore && falls.some(({ worse }) => worse);
  return hasLost || current.failing > 0
    ? { sinceMs: first.atMs, revision: last.lastRevision, usableBefore }
    : undefined;
}

function lastFalls(points: readonly UsablePoint[]): UsablePoint[] {
  const falls: UsablePoint[] = [];
  /** The most usable instances that the service had, with none failing, before the oldest of `falls`. */
  let recoveredTo = -1;
  for (const point of points) {
    const next = falls.at(-1);
    if (point.fellFrom === undefined) {
      if (next && point.failing === 0) recoveredTo = Math.max(recoveredTo, point.usable);
    } else if (next && (recoveredTo >= point.fellFrom || next.atMs - point.atMs > GAP_MS)) break;
    else falls.push(point);
  }
  return falls;
}
