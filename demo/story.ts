/** Progress output and cleanup, shared by both demos. */
import { setTimeout as pause } from 'node:timers/promises';

const begin = performance.now();

export function say(text: string): void {
  console.log(`${((performance.now() - begin) / 1_000).toFixed(1).padStart(5)} s  ${text}`);
}

/** Cleanup functions that run in reverse order, however the demo ends. */
export const cleanUps: (() => Promise<void>)[] = [];

let cleaning = Promise.resolve();

/** Also waits for an earlier call, because cleaning up after a signal makes the running story fail and call this again. */
export function cleanUp(): Promise<void> {
  cleaning = cleaning.then(async () => {
    while (cleanUps.length > 0)
      await cleanUps
        .pop()?.()
        .catch((error: Error) => console.error(error.message));
  });
  return cleaning;
}

export async function withTimeout<T>(what: string, promise: Promise<T>): Promise<T> {
  const timeout = new AbortController();
  const late = pause(60_000, undefined, { signal: timeout.signal }).then(() => {
    throw new Error(`timed out after one minute waiting for ${what}`);
  });
  late.catch(() => {});
  try {
    return await Promise.race([promise, late]);
  } finally {
    timeout.abort();
  }
}
