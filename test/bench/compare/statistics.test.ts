import { describe, expect, it } from 'vitest';
import { estimate, minSamples } from '../../../bench/compare/statistics.js';
import { Dice } from '../../../bench/loads/dice.js';

/** Returns normally distributed noise (Box-Muller) with occasional fivefold outliers, as on a busy host. */
function noise(dice: Dice): number {
  const chance = () => (dice.below(1_000_000) + 0.5) / 1_000_000;
  const normal = Math.sqrt(-2 * Math.log(chance())) * Math.cos(2 * Math.PI * chance());
  return dice.below(20) === 0 ? 5 * normal : normal;
}

describe('the estimate', () => {
  it('matches the tabulated intervals of the signed-rank test', () => {
    // The critical values for 6 to 10 samples are 0, 2, 3, 5 and 8. That many pairwise means are dropped at each end.
    const ranges = [6, 7, 8, 9, 10].map((count) => {
      const { low, high } = estimate(Array.from({ length: count }, (_, n) => n));
      return [low, high];
    });
    expect(ranges).toEqual([
      [0, 5],
      [1, 5],
      [1, 6],
      [1.5, 6.5],
      [2, 7],
    ]);
  });

  it('has an unbounded interval with too few samples', () => {
    const few = estimate(Array.from({ length: minSamples - 1 }, (_, n) => n));
    expect(few).toEqual({ middle: 2, low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY });
  });

  it('is robust against one outlier', () => {
    const calm = estimate([1, 2, 3, 4, 5, 6, 7, 8]);
    const wild = estimate([1, 2, 3, 4, 5, 6, 7, 8_000]);
    expect(wild.middle - calm.middle).toBeLessThan(1);
  });

  it('covers the true value about 95% of the time, even with early stopping', () => {
    const dice = new Dice(1);
    const trials = 200;
    for (const spread of [0.3, 1, 3]) {
      let held = 0;
      for (let trial = 0; trial < trials; trial++) {
        const samples: number[] = [];
        let { low, high } = estimate(samples);
        while (!(high - low <= 2) && samples.length < 14) {
          samples.push(spread * noise(dice));
          ({ low, high } = estimate(samples));
        }
        if (low <= 0 && high >= 0) held++;
      }
      expect(held / trials).toBeGreaterThan(0.9);
    }
  });
});
