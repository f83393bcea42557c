/**
 * A nonparametric estimate of the samples' center: the Hodges-Lehmann estimator (the median of all pairwise means),
 * with the confidence interval of Wilcoxon's signed-rank test. Both are robust to outliers. The test assumes only
 * symmetry, which holds for differences between equivalent sides.
 */
export interface Estimate {
  readonly middle: number;
  /** The bounds of the 95% confidence interval. Infinite with fewer than `minSamples` samples. */
  readonly low: number;
  readonly high: number;
}

/** The smallest sample size for which a 95% interval exists. */
export const minSamples = 6;
const tail = 0.025;

export function estimate(samples: readonly number[]): Estimate {
  const means = samples.flatMap((one, i) => samples.slice(i).map((other) => (one + other) / 2)).sort((a, b) => a - b);
  const at = (place: number): number => means[place] ?? Number.NaN;
  const half = means.length / 2;
  const middle = (at(Math.ceil(half) - 1) + at(Math.floor(half))) / 2;
  const left = leftOut(samples.length);
  if (left < 0) return { middle, low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY };
  return { middle, low: at(left), high: at(means.length - 1 - left) };
}

const known = new Map<number, number>();

function leftOut(count: number): number {
  const found = known.get(count) ?? countLeftOut(count);
  known.set(count, found);
  return found;
}

/**
 * Returns how many pairwise means lie outside the interval at each end: the largest rank sum whose tail is at most
 * 2.5%, or -1 if there is none.
 */
function countLeftOut(count: number): number {
  // ways[s] is the number of the 2^count sign assignments with rank sum s.
  let ways = [1];
  for (let rank = 1; rank <= count; rank++) {
    const next = Array.from({ length: ways.length + rank }, (_, sum) => (ways[sum] ?? 0) + (ways[sum - rank] ?? 0));
    ways = next;
  }
  let sum = -1;
  let below = ways[0] ?? 0;
  while (below <= tail * 2 ** count) {
    sum++;
    below += ways[sum + 1] ?? 0;
  }
  return sum;
}
