/** Finds the last decline in a service's series, and what caused it. */
import type { InstanceCounts, UsablePoint } from '../../model/change-entry.js';

/** Falls that follow each other within this time are one decline, unless the service recovers in between. */
const GAP_MS = 300_000;

/** `planned` covers drains and deregistrations. */
export type FallCause = 'failure' | 'unknown' | 'planned';

/** Whether the service stays degraded for as long as it has these counts. */
export function isImpaired({ usable, failing, instances }: InstanceCounts): boolean {
  return failing > 0 || (usable === 0 && instances > 0);
}

/** @param points newest first, as is the result */
export function lastFalls(points: readonly UsablePoint[]): UsablePoint[] {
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

/**
 * Returns undefined if the service has never lost an instance.
 * @param points newest first
 * @param removalIn says why instances left in a point, which its record does not
 */
export function causeOf(
  points: readonly UsablePoint[],
  removalIn: (point: UsablePoint) => FallCause,
): FallCause | undefined {
  const first = lastFalls(points).at(-1);
  if (!first) return undefined;
  let cause: FallCause = 'planned';
  for (const [at, point] of points.slice(0, points.indexOf(first) + 1).entries()) {
    const removal = removalIn(point);
    if (point.failing > 0 || removal === 'failure') return 'failure';
    const hasShrunk = point.instances < (points[at + 1]?.instances ?? point.fellFrom ?? 0);
    if (point.worse && hasShrunk && removal === 'unknown') cause = 'unknown';
  }
  return cause;
}
