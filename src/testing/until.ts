/** Polls for a condition instead of sleeping. */

import { setTimeout as delay } from 'node:timers/promises';
import { setLongTimeout } from '../base/async/timers.js';

/** The pause grows with the wait, so that a long wait costs little CPU time and ends at most 5% late. */
const backoff = { shareOfWait: 0.05, maxMs: 200 };
/** A short deadline does not cut off a call that is only slow. */
const minProbeMs = 30_000;

/**
 * Calls `probe` until it returns a value other than undefined or false, and returns that value.
 * @param pollMs the shortest pause between two calls
 * @throws if the deadline passes first, or a call never settles; the message includes `what`
 */
export async function until<T>(
  what: string,
  probe: () => T | undefined | false | Promise<T | undefined | false>,
  deadlineMs = 60_000,
  pollMs = 10,
): Promise<T> {
  const start = performance.now();
  for (;;) {
    const found = await settled(probe(), Math.max(deadlineMs, minProbeMs), what);
    if (found !== undefined && found !== false) return found;
    const waitedMs = performance.now() - start;
    if (waitedMs > deadlineMs) throw new Error(`timed out after ${deadlineMs} ms waiting until ${what}`);
    await delay(Math.max(pollMs, Math.min(waitedMs * backoff.shareOfWait, backoff.maxMs)));
  }
}

function settled<T>(result: T | Promise<T>, waitMs: number, what: string): T | Promise<T> {
  if (!(result instanceof Promise)) return result;
  return new Promise((resolve, reject) => {
    const fail = () => reject(new Error(`timed out after ${waitMs} ms in one check of whether ${what}`));
    const timer = setLongTimeout(fail, waitMs);
    result.then(resolve, reject).finally(() => timer.cancel());
  });
}
