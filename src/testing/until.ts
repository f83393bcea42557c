/** Polls for a condition instead of sleeping. */

import { setTimeout as sleep } from 'node:timers/promises';
import { within } from '../base/async/timers.js';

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
  const probeMs = Math.max(deadlineMs, minProbeMs);
  for (;;) {
    const result = probe();
    if (result instanceof Promise && !(await within(result, probeMs)))
      throw new Error(`timed out after ${probeMs} ms in one check of whether ${what}`);
    const found = await result;
    if (found !== undefined && found !== false) return found;
    const waitedMs = performance.now() - start;
    if (waitedMs > deadlineMs) throw new Error(`timed out after ${deadlineMs} ms waiting until ${what}`);
    await sleep(Math.max(pollMs, Math.min(waitedMs * backoff.shareOfWait, backoff.maxMs)));
  }
}
