import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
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

test('uses a long interval only while the member hears from the leader', () => {
  const clock = new ProgressClock();
  const start = performance.now();
  const times: number[] = [];
  const onIdle = () => times.push(performance.now() - start);
  const stream = { connection: {}, progressMs: 4_500, leaderContactAgeMs: 0, onIdle };
  clock.touch(stream);
  vi.advanceTimersByTime(9_000);
  expect(times).toEqual([4_500, 9_000]);
  stream.leaderContactAgeMs = 1_500;
  vi.advanceTimersByTime(2 * limits.watchProgressMs);
  expect(times.slice(2)).toEqual([9_000 + limits.watchProgressMs, 9_000 + 2 * limits.watchProgressMs]);
});
