import { afterEach, expect, it, vi } from 'vitest';
import { until } from '../../src/testing/until.js';

afterEach(() => vi.useRealTimers());

it('rejects if a probe never settles', async () => {
  vi.useFakeTimers();
  const failure = until('the leader responds', () => new Promise(() => {}), 100).catch(String);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(await failure).toMatch(/timed out .* the leader responds/);
});

it('leaves no timer that would keep a process alive', async () => {
  vi.useFakeTimers();
  expect(await until('it is true', async () => 1)).toBe(1);
  await expect(until('it throws', () => Promise.reject(new Error('thrown')))).rejects.toThrow('thrown');
  expect(vi.getTimerCount()).toBe(0);
});
