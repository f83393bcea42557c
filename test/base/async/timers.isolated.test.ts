import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { maxTimerMs, setLongTimeout, within } from '../../../src/base/async/timers.js';
import { systemClock } from '../../../src/probes/clock.js';

const hours720 = 720 * 3_600_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

describe('setLongTimeout', () => {
  it.each([10, maxTimerMs, maxTimerMs + 1, hours720, 5 * maxTimerMs])('fires once after exactly %d ms', (ms) => {
    const callback = vi.fn();
    setLongTimeout(callback, ms);
    vi.advanceTimersByTime(ms - 1);
    expect(callback).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(callback).toHaveBeenCalledOnce();
    expect(vi.getTimerCount()).toBe(0);
  });

  it.each([Number.MAX_SAFE_INTEGER, Infinity])('keeps waiting with a delay of %d until it is canceled', (ms) => {
    const callback = vi.fn();
    const timer = setLongTimeout(callback, ms);
    vi.advanceTimersByTime(10 * maxTimerMs);
    expect(vi.getTimerCount()).toBe(1);
    timer.cancel();
    expect(vi.getTimerCount()).toBe(0);
    expect(callback).not.toHaveBeenCalled();
  });

  it.each([0, -1, -Infinity, Number.NaN])('fires at once with a delay of %d', (ms) => {
    const callback = vi.fn();
    setLongTimeout(callback, ms);
    vi.advanceTimersByTime(1);
    expect(callback).toHaveBeenCalledOnce();
  });

  it('stays unreferenced beyond the range of one timer', () => {
    const started = vi.spyOn(globalThis, 'setTimeout');
    setLongTimeout(() => {}, hours720).unref();
    vi.advanceTimersByTime(maxTimerMs);
    expect(started.mock.results.map(({ value }) => value.hasRef())).toEqual([false, false]);
    started.mockRestore();
  });
});

describe('within', () => {
  const resolveAfter = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
  const failure = new Error('failed');
  const rejectAfter = (ms: number) => resolveAfter(ms).then(() => Promise.reject(failure));

  it.each([
    ['returns true if the promise resolves in time', () => resolveAfter(9), true],
    ['rejects if the promise rejects in time', () => rejectAfter(9), failure],
    ['returns false if the promise resolves too late', () => resolveAfter(11), false],
    ['ignores a rejection that comes too late', () => rejectAfter(11), false],
  ])('%s', async (_, work, expected) => {
    const outcome = within(work(), 10).catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(11);
    expect(await outcome).toBe(expected);
  });

  it('leaves no timer behind', async () => {
    await Promise.allSettled([within(Promise.resolve(), 10), within(Promise.reject(failure), 10)]);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('keeps the process alive, unless ref is false', () => {
    const started = vi.spyOn(globalThis, 'setTimeout');
    for (const options of [undefined, { ref: false }]) void within(new Promise(() => {}), 10, options);
    expect(started.mock.results.map(({ value }) => value.hasRef())).toEqual([true, false]);
    started.mockRestore();
  });
});

describe('the clock of health checks', () => {
  it('waits 720 hours', () => {
    const callback = vi.fn();
    systemClock.after(hours720, callback);
    vi.advanceTimersByTime(hours720 - 1);
    expect(callback).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(callback).toHaveBeenCalledOnce();
  });
});
