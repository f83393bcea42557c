import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { LastKnown } from '../../../src/base/async/last-known.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('returns the previous result while a measurement hangs, and fresh results afterwards', async () => {
  const measure = vi.fn(async () => 1);
  const size = new LastKnown(measure, 0, 100);
  expect(await size.get()).toBe(1);

  let finish = (_: number): void => {};
  measure.mockReturnValueOnce(new Promise((resolve) => (finish = resolve)));
  const late = size.get();
  await vi.advanceTimersByTimeAsync(100);
  expect([await late, await size.get(), measure.mock.calls.length]).toEqual([1, 1, 2]);

  finish(2);
  await vi.advanceTimersByTimeAsync(0);
  measure.mockResolvedValue(3);
  expect(await size.get()).toBe(3);
});

test('passes on a failure', async () => {
  await expect(new LastKnown(() => Promise.reject(new Error('EIO')), 0).get()).rejects.toThrow('EIO');
});
