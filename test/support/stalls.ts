import { expect } from 'vitest';
import { median } from './median.js';

/** On a busy host every request is slower, so a stalled request is detected relative to the median latency. */
const factor = 50;

/** @param times request latencies in milliseconds */
export function expectNoStalls(times: readonly number[], alwaysAllowedMs: number): void {
  expect(Math.max(...times)).toBeLessThan(Math.max(alwaysAllowedMs, factor * median(times)));
}
