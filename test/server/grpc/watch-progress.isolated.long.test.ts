import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ProgressClock } from '../../../src/server/grpc/watch-progress.js';
import { freezeClock } from '../../protocols/quorate/watch-fixture.js';

beforeEach(freezeClock);
afterEach(() => vi.useRealTimers());

test('aligns the streams of one connection, and keeps none waiting longer than its interval', () => {
  const clock = new ProgressClock();
  const connection = {};
  const streams = Array.from({ length: 6 }, () => {
    vi.advanceTimersByTime(250);
    const times = [performance.now()];
    clock.touch({ connection, progressMs: 2_000, leaderContactAgeMs: 0, onIdle: () => times.push(performance.now()) });
    return times;
  });
  vi.advanceTimersByTime(10_000);
  expect(new Set(streams.map((times) => times.at(-1))).size).toBe(1);
  const gaps = streams.flatMap((times) => times.slice(1).map((at, i) => at - (times[i] ?? 0)));
  expect(Math.max(...gaps)).toBe(2_000);
});
