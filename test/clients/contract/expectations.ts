/** Assertions about time. */

import { setTimeout as pause } from 'node:timers/promises';
import { untilSucceeds } from '../../support/until.js';

const patienceMs = 40_000;

/** A failure that a busy host can cause too. The scenario runs again, and fails only if that happens every time. */
export class TimingError extends Error {}

/**
 * Repeats an assertion until it passes. Always give `assert.ok` a message: without one, a failure makes Node.js parse the
 * source file for the expression, which can block the event loop for a minute in transpiled code.
 */
export async function expectSoon<T>(check: () => T | Promise<T>): Promise<T> {
  const { result } = await untilSucceeds('an assertion passes', async () => ({ result: await check() }), patienceMs);
  return result;
}

/** Checks that an assertion stays true. */
export async function throughout(durationMs: number, check: () => unknown): Promise<void> {
  const endMs = performance.now() + durationMs;
  do {
    await pause(400);
    await check();
  } while (performance.now() < endMs);
}

/** Checks how long an action takes. */
export async function takes<T>(minMs: number, maxMs: number, action: () => Promise<T>): Promise<T> {
  const startedMs = performance.now();
  const result = await action();
  const tookMs = Math.round(performance.now() - startedMs);
  if (tookMs < minMs || tookMs > maxMs) throw new TimingError(`took ${tookMs} ms, expected ${minMs} to ${maxMs} ms`);
  return result;
}

/** Marks assertions that hold only if the host keeps up with the library's own timeouts. */
export async function ifPrompt<T>(check: () => T | Promise<T>): Promise<T> {
  try {
    return await check();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw Object.assign(new TimingError(error.message), { stack: error.stack });
  }
}
