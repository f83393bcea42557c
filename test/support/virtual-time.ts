/** Virtual time for tests with real sockets. They belong in an `.isolated` file. */
import { performance } from 'node:perf_hooks';
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';

const steps = 20;
const pollMs = 5;
/** Enough for a request and its response to cross a proxy. */
const turnsPerStep = 12;
/** The real time for which I/O may still be under way. */
const hangMs = 30_000;

/** Stops the timers and clocks until the end of the test, unless it advances them. I/O continues. */
export function freezeTime(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
}

/**
 * Waits for a condition while time is frozen, and fails if it needs more than `virtualMs`. Time advances in steps, with a
 * turn of the event loop between them, so a slow host does not use it up.
 */
export async function untilWithin(virtualMs: number, what: string, probe: () => boolean): Promise<void> {
  const startedAt = performance.now();
  for (let step = 0; !probe(); step++) {
    if (step < steps) vi.advanceTimersByTime(virtualMs / steps);
    else if (performance.now() - startedAt > hangMs)
      throw new Error(`${virtualMs} ms of virtual time were not enough until ${what}`);
    await delay(pollMs);
  }
}

/**
 * Advances frozen time in small steps until a condition holds, and returns how long that took. Between steps, the sockets
 * of this process deliver what has been written to them.
 */
export async function timeUntil(probe: () => boolean, limitMs: number, stepMs = 50): Promise<number> {
  for (let elapsedMs = 0; elapsedMs <= limitMs; elapsedMs += stepMs) {
    for (let turn = 0; turn < turnsPerStep; turn++) await nextTurn();
    if (probe()) return elapsedMs;
    vi.advanceTimersByTime(stepMs);
  }
  return Number.POSITIVE_INFINITY;
}
