/** Polls for a condition instead of sleeping. */
import { setTimeout as delay } from 'node:timers/promises';

/** The pause grows with the wait, so that a long wait costs little CPU time and ends at most 5% late. */
const backoff = { shareOfWait: 0.05, maxMs: 200 };

/**
 * Calls `probe` until it returns a value other than undefined or false, and returns that value.
 * @param pollMs the shortest pause between two calls
 * @throws if the deadline passes first; the message includes `what`
 */
export async function until<T>(
  what: string,
  probe: () => T | undefined | false | Promise<T | undefined | false>,
  deadlineMs = 60_000,
  pollMs = 10,
): Promise<T> {
  const start = performance.now();
  for (;;) {
    const found = await probe();
    if (found !== undefined && found !== false) return found;
    const waitedMs = performance.now() - start;
    if (waitedMs > deadlineMs) throw new Error(`timed out after ${deadlineMs} ms waiting until ${what}`);
    await delay(Math.max(pollMs, Math.min(waitedMs * backoff.shareOfWait, backoff.maxMs)));
  }
}
