import { expect } from 'vitest';

/** On a busy host every request is slower, so a stalled request is detected relative to the median latency. */
const factor = 50;

/** @param times request latencies in milliseconds */
export function expectNoStalls(times: readonly number[], alwaysAllowedMs: number): void {
  const sorted = [...times].sort((a, b) => a - b);
  const median = sorted[Math.floor(sorted.length / 2)] ?? 0;
  expect(sorted.at(-1)).toBeLessThan(Math.max(alwaysAllowedMs, factor * median));
}
