import { median } from '../../test/support/median.js';

/** The measurements of one interval. */
export interface Sample {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
  /** The largest resident memory of any member, in MiB. */
  readonly memory: number;
  /** Size of the largest data directory, MiB. */
  readonly data: number;
}

/** The allowed ratio of a run's last third to its second third: a minimum for throughput, a maximum for the rest. */
const allowed: Readonly<Record<keyof Sample, number>> = {
  perSecond: 0.85,
  p50: 1.2,
  p99: 1.5,
  memory: 1.1,
  data: 1.15,
};

export interface Trend {
  readonly what: keyof Sample;
  /** The medians of the second and the last third. The first third is warm-up. */
  readonly middle: number;
  readonly last: number;
  readonly flat: boolean;
}

/** @throws Error if there are too few samples */
export function trendsOf(samples: readonly Sample[]): Trend[] {
  const third = Math.floor(samples.length / 3);
  if (third < 2) throw new Error(`${samples.length} intervals are too few to detect a trend`);
  const middle = samples.slice(third, 2 * third);
  const last = samples.slice(2 * third);
  return (['perSecond', 'p50', 'p99', 'memory', 'data'] as const).map((what) => {
    const of = (part: readonly Sample[]) => median(part.map((sample) => sample[what]));
    const [before, after] = [of(middle), of(last)];
    const bound = before * allowed[what];
    return { what, middle: before, last: after, flat: what === 'perSecond' ? after >= bound : after <= bound };
  });
}
