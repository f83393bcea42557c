import { limits } from '../../base/limits.js';

/** How long before the caller's deadline a call is answered with NO_QUORUM, so that the caller still hears it: the smaller of the two. */
const marginMs = 100;
const marginShare = 0.1;

/**
 * Until when a call may wait, in performance.now() milliseconds: a little before the caller's own deadline (`deadline`, milliseconds of the wall clock).
 * Without one, so many milliseconds from now; in no case longer than mostMs.
 */
export function waitUntil(
  deadline: number,
  mostMs = Number.POSITIVE_INFINITY,
  withoutMs: number = limits.defaultDeadlineMs,
): number {
  const now = performance.now();
  if (deadline === Number.POSITIVE_INFINITY) return now + Math.min(mostMs, withoutMs);
  const left = Math.max(0, deadline - Date.now());
  return now + Math.min(mostMs, left - Math.min(marginMs, left * marginShare));
}
