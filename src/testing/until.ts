/** Polls for a condition instead of sleeping. */
import { setTimeout as delay } from 'node:timers/promises';

/**
 * Calls `probe` until it returns a value other than undefined or false, and returns that value.
 * @throws if the deadline passes first; the message includes `what`
 */
export async function until<T>(
  what: string,
  probe: () => T | undefined | false | Promise<T | undefined | false>,
  deadlineMs = 60_000,
  pollMs = 10,
): Promise<T> {
  const end = performance.now() + deadlineMs;
  for (;;) {
    const found = await probe();
    if (found !== undefined && found !== false) return found;
    if (performance.now() > end) throw new Error(`timed out after ${deadlineMs} ms waiting until ${what}`);
    await delay(pollMs);
  }
}
