import { expect, it } from 'vitest';
import { type Sample, withSample } from '../../../src/core/model/analysis-history.js';

it('keeps a bounded history that covers the whole release', () => {
  let history: readonly Sample[] = [];
  for (let atMs = 0; atMs <= 5_000; atMs++) history = withSample(history, [atMs, [1, 0, -1], [3, 0, -1], [atMs]]);
  const times = history.map(([atMs]) => atMs);
  expect([times.length, times[0], times.at(-1)]).toEqual([48, 0, 5_000]);
  expect(Math.max(...times.slice(1).map((atMs, at) => atMs - (times[at] ?? 0)))).toBeLessThan(250);
  expect(withSample(history, [6_000, [1, 0, -1], [3, 0, -1], [5_000]])).toBe(history);
});

it('keeps the samples on both sides of a change of phase, while there is room', () => {
  const timesOf = (isSuspended: (atMs: number) => boolean) => {
    let history: readonly Sample[] = [];
    for (let atMs = 0; atMs <= 1_000; atMs++)
      history = withSample(history, [atMs, [1, 0, -1], [3, 0, -1], [atMs], [0, isSuspended(atMs)]]);
    return history.map(([atMs]) => atMs);
  };
  expect(timesOf((atMs) => atMs === 101)).toEqual(expect.arrayContaining([100, 101, 102]));
  expect(timesOf((atMs) => atMs % 2 === 0)).toHaveLength(48);
});
