/** The statistics of shares of requests. A score is a difference in standard errors. */

export interface Share {
  readonly hits: number;
  readonly of: number;
}

export const noShare: Share = { hits: 0, of: 0 };

export function rateOf({ hits, of }: Share): number {
  return of > 0 ? hits / of : 0;
}

export function sumOfShares(shares: readonly Share[]): Share {
  return shares.reduce((sum, { hits, of }) => ({ hits: sum.hits + hits, of: sum.of + of }), noShare);
}

/** The binomial variance of a rate. Laplace's rule of succession keeps it above 0. */
export function varianceOf({ hits, of }: Share): number {
  const rate = (hits + 1) / (of + 2);
  return (rate * (1 - rate)) / of;
}

/** Takes each request as a sample. Unlike the z-test, the G-test holds for a handful of hits. */
export function gScore(a: Share, b: Share): number {
  const term = (count: number, total: number) => (count > 0 ? count * Math.log(count / total) : 0);
  const logLikelihood = ({ hits, of }: Share) => term(hits, of) + term(of - hits, of);
  return Math.sqrt(Math.max(0, 2 * (logLikelihood(a) + logLikelihood(b) - logLikelihood(sumOfShares([a, b])))));
}

/**
 * Takes each interval as a sample, with the variance of a ratio estimator. One burst scores about 1, whatever its size.
 * A single interval has no variance, and so no limit.
 */
export function intervalScore(intervals: readonly Share[], difference: number): number {
  const total = sumOfShares(intervals);
  const { length } = intervals.filter(({ of }) => of > 0);
  if (length < 2) return Number.POSITIVE_INFINITY;
  const squares = intervals.reduce((sum, { hits, of }) => sum + (hits - rateOf(total) * of) ** 2, 0);
  return (difference * total.of) / Math.sqrt((squares * length) / (length - 1));
}
