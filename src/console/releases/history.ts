/** Turns the samples of a release's canary analysis into the data of its plots. */
import { durationText } from '../../base/documents/requests-text.js';
import type { AnalysisSample } from '../../wire/http/releases.js';
import { knownValues, type Period, type PlotData, type Series, type Unit } from '../plot/model.js';

export interface Panel extends PlotData {
  readonly title: string;
}

type Measure = readonly [title: string, unit: Unit, read: (group: AnalysisSample['canaries']) => number | undefined];

const rate: Unit = { format: (value) => `${Number((100 * value).toFixed(1))}%`, minTop: 0.05 };
const duration: Unit = { format: durationText, minTop: 10, isInteger: true };
const plain: Unit = { format: (value) => String(Number(value.toPrecision(4))) };

const measures: readonly Measure[] = [
  ['Failed requests', rate, ({ errorRate, hungRate = 0 }) => errorRate && errorRate - hungRate],
  ['Refused requests', { ...rate, minTop: 0.2 }, ({ refusedRate }) => refusedRate],
  ['Hung requests', rate, ({ hungRate }) => hungRate],
  ['Median duration', duration, ({ p50Ms }) => p50Ms],
  ['90th percentile duration', duration, ({ p90Ms }) => p90Ms],
  [
    'Failing consumers',
    { ...rate, minTop: 1 },
    ({ failing, consumers }) => (consumers > 0 ? failing / consumers : undefined),
  ],
];

/** Returns a panel for each measure that was ever reported, and for each metric condition. */
export function panelsOf(samples: readonly AnalysisSample[], conditions: readonly string[]): Panel[] {
  const times = samples.map(({ atMs }) => atMs);
  const comparisons = measures.map(([title, unit, read]): Panel => {
    const series: Series[] = [
      { label: 'Canaries', kind: 'main', values: samples.map(({ canaries }) => read(canaries)) },
      { label: 'Control group', kind: 'reference', values: samples.map(({ control }) => read(control)) },
    ];
    return { title, unit, times, series };
  });
  const metrics = conditions.map((condition, at): Panel => {
    const threshold = finite(Number.parseFloat(condition.split(/[<>=]/).at(-1) ?? ''));
    const series: Series[] = [
      { label: 'Value', kind: 'main', values: samples.map(({ values }) => values[at] ?? undefined) },
      { label: 'Threshold', kind: 'reference', values: samples.map(() => threshold) },
    ];
    return { title: `Metric condition ${at + 1}`, unit: plain, times, series };
  });
  return [...comparisons, ...metrics].filter(({ series }) => series.flatMap(knownValues).length > 0);
}

/** Returns true if the panel's plot would be empty. */
export function isFlat({ series }: Panel): boolean {
  return series.flatMap(knownValues).every((value) => value === 0);
}

function finite(value: number): number | undefined {
  return Number.isFinite(value) ? value : undefined;
}

export interface Phase extends Period {
  readonly kind: 'step' | 'suspension' | 'retry';
  readonly step: number;
}

/** Splits a release into its steps, suspensions and retries. The last phase has no end. */
export function phasesOf(samples: readonly AnalysisSample[], beganAtMs: number): Phase[] {
  const phases: Phase[] = [];
  let current: Omit<Phase, 'endMs'> = { kind: 'step', step: 1, startMs: beganAtMs };
  for (const { atMs, step, suspended = false } of samples) {
    if (step === undefined || (step === current.step && suspended === (current.kind === 'suspension'))) continue;
    phases.push({ ...current, endMs: atMs });
    current = { kind: suspended ? 'suspension' : step === current.step ? 'retry' : 'step', step, startMs: atMs };
  }
  return [...phases, { ...current, endMs: Number.POSITIVE_INFINITY }];
}
