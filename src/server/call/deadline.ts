import { limits } from '../../base/limits.js';

/**
 * A request fails with NO_QUORUM shortly before the client's deadline, so that the error still arrives in time. The
 * margin is the smaller of this duration and this share of the remaining time.
 */
const marginMs = 100;
const marginShare = 0.1;

/**
 * Returns how long a request may wait, as a performance.now() time shortly before the client's deadline.
 * @param deadline the client's deadline in wall-clock milliseconds, or Infinity
 * @param maxMs the maximum wait in any case
 * @param defaultMs the wait if the client set no deadline
 */
export function waitUntil(
  deadline: number,
  maxMs = Number.POSITIVE_INFINITY,
  defaultMs: number = limits.defaultDeadlineMs,
): number {
  const now = performance.now();
  if (deadline === Number.POSITIVE_INFINITY) return now + Math.min(maxMs, defaultMs);
  const remainingMs = Math.max(0, deadline - Date.now());
  return now + Math.min(maxMs, remainingMs - Math.min(marginMs, remainingMs * marginShare));
}
