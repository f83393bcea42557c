/** The samples of one row, and their statistics. */
import { type Estimate, estimate, minSamples } from './statistics.js';
import type { Pair } from './turns.js';

export interface Side {
  /** CPU time per request in microseconds, summed over all members. */
  readonly cost?: number;
  readonly perSecond?: number;
  readonly latencyMs?: number;
  readonly memoryMiB?: number;
}

/** A paired measurement of both sides under the same load, on processes that no other sample shares. */
export type Sample = Pair<Side>;

/** A ratio of the new side to the old one, and its 95 % interval. */
export type Ratio = Estimate;

/** The name of a measured quantity. */
export type Measure = keyof Side;

export type Verdict = 'faster' | 'slower' | 'alike' | 'unknown';

/** Sampling stops once the interval's half-width is at most this. */
const narrow = 0.01;

export class Comparison {
  readonly samples: Sample[] = [];
  readonly failures: string[] = [];

  constructor(
    readonly name: string,
    readonly about: string,
    readonly judgedBy: Measure = 'cost',
  ) {}

  ratio(measure: Measure = this.judgedBy): Ratio | undefined {
    const logs = this.samples.flatMap((sample) => {
      const [before, now] = [sample.old[measure], sample.new[measure]];
      return before === undefined || now === undefined ? [] : [Math.log(now / before)];
    });
    if (logs.length === 0) return undefined;
    const { middle, low, high } = estimate(logs);
    return { middle: Math.exp(middle), low: Math.exp(low), high: Math.exp(high) };
  }

  /** Whether the interval is narrow enough to stop sampling. */
  get isNarrow(): boolean {
    const ratio = this.ratio();
    return ratio !== undefined && ratio.high - ratio.low <= 2 * narrow;
  }

  get hasEnough(): boolean {
    return this.samples.length >= minSamples;
  }

  get verdict(): Verdict {
    const ratio = this.ratio();
    if (!ratio || !this.hasEnough) return 'unknown';
    if (ratio.low > 1) return 'slower';
    return ratio.high < 1 ? 'faster' : 'alike';
  }

  /** Whether the entire interval lies above a regression of `percent`. */
  isWorseBy(percent: number): boolean {
    const ratio = this.ratio();
    return ratio !== undefined && ratio.low > 1 + percent / 100;
  }
}
