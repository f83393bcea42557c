import { describe, expect, it } from 'vitest';
import { Samples } from '../../../bench/loads/samples.js';
import { median } from '../../support/median.js';

describe('Samples', () => {
  it('returns exact percentiles for any insertion order', () => {
    const samples = new Samples();
    for (let n = 0; n < 10_000; n++) samples.add(((n * 7_919) % 10_000) + 1);
    expect(samples.percentiles([0, 0.5, 0.99, 0.999, 1])).toEqual([1, 5_000, 9_900, 9_990, 10_000]);
    expect(samples.countUpTo(250)).toBe(250);
  });

  it('returns NaN without samples', () => {
    expect(new Samples().percentiles([0.5])).toEqual([Number.NaN]);
  });
});

describe('median', () => {
  it('is the middle value, or the mean of the two middle values', () => {
    expect(median([5, 1, 100])).toBe(5);
    expect(median([4, 1, 100, 2])).toBe(3);
    expect(median([])).toBeNaN();
  });
});
