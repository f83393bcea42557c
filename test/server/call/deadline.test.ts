import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { waitUntil } from '../../../src/server/call/deadline.js';

beforeEach(() => {
  vi.spyOn(Date, 'now').mockReturnValue(Date.now());
  vi.spyOn(performance, 'now').mockReturnValue(Math.ceil(performance.now()));
});
afterEach(() => void vi.restoreAllMocks());

/** Returns how long a call with this deadline may wait, in milliseconds. */
const wait = (deadline: number): number => waitUntil(deadline) - performance.now();

test.each([
  [10_000, 9_900],
  [1_000, 900],
  [200, 180],
  [-50, 0],
])('a deadline %i ms away lets a call wait %i ms', (left, expected) => {
  expect(wait(Date.now() + left)).toBe(expected);
});

test('a call without a deadline may wait one minute', () => {
  expect(wait(Number.POSITIVE_INFINITY)).toBe(limits.defaultDeadlineMs);
});

test("a protocol's own limit caps the wait", () => {
  const end = (deadline: number) => waitUntil(deadline, 7_000) - performance.now();
  for (const deadline of [Number.POSITIVE_INFINITY, Date.now() + 60_000]) expect(end(deadline)).toBe(7_000);
  expect(end(Date.now() + 1_000)).toBe(900);
});
