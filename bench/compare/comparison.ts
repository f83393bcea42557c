/** The samples of one row, and what they say. */
import { type Estimate, estimate, fewestSamples } from './statistics.js';

export interface Side {
  /** Microseconds of processor time that all members took for a call. */
  readonly cost?: number;
  readonly perSecond?: number;
  readonly latencyMs?: number;
  readonly memoryMiB?: number;
}

/** Both sides under the same load at the same time, on members that no other sample has. */
export interface Sample {
  readonly old: Side;
  readonly new: Side;
}

/** A ratio of the new side to the old one, and its 95 % interval. */
export type Ratio = Estimate;

/** What a row is judged by, and what is told beside it. */
export type Measure = keyof Side;

export type Verdict = 'faster' | 'slower' | 'alike' | 'unknown';

/** An interval that is no wider than this to either side answers what one asks of a change. */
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

  /** More samples would say little more. */
  get isNarrow(): boolean {
    const ratio = this.ratio();
    return ratio !== undefined && ratio.high - ratio.low <= 2 * narrow;
  }

  get hasEnough(): boolean {
    return this.samples.length >= fewestSamples;
  }

  get verdict(): Verdict {
    const ratio = this.ratio();
    if (!ratio || !this.hasEnough) return 'unknown';
    if (ratio.low > 1) return 'slower';
    return ratio.high < 1 ? 'faster' : 'alike';
  }

  /** The new side takes more than this much more, and that is no chance. */
  isWorseBy(percent: number): boolean {
    const ratio = this.ratio();
    return ratio !== undefined && ratio.low > 1 + percent / 100;
  }
}
