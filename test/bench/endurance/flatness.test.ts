import { describe, expect, it } from 'vitest';
import { type Sample, trendsOf } from '../../../bench/endurance/flatness.js';

const steady: Sample = { perSecond: 10_000, p50: 2, p99: 10, memory: 200, data: 100 };

describe('the trends of a long run', () => {
  it('are flat when nothing changes after the first third', () => {
    const start = { ...steady, memory: 50, data: 10, p99: 500, perSecond: 100 };
    const trends = trendsOf([...Array(10).fill(start), ...Array(20).fill(steady)]);
    expect(trends.every(({ flat }) => flat)).toBe(true);
  });

  it.each([
    ['memory', 3],
    ['data', 3],
    ['p99', 20],
    ['p50', 20],
    ['perSecond', -5],
  ] as const)('are not flat if %s keeps changing', (what, percent) => {
    const samples = Array.from({ length: 30 }, (_, n) => ({
      ...steady,
      [what]: steady[what] * (1 + (n * percent) / 100),
    }));
    expect(
      trendsOf(samples)
        .filter(({ flat }) => !flat)
        .map((trend) => trend.what),
    ).toEqual([what]);
  });

  it('require enough samples', () => {
    expect(() => trendsOf([steady, steady])).toThrow('too few');
  });
});
