/** The data of a plot, and the calculations that need no browser. */

export interface Series {
  readonly label: string;
  /** The `main` series comes first and is filled. A `reference` is dashed. */
  readonly kind: 'main' | 'failure' | 'reference';
  /** One for each of the plot's times. A value holds until the next one, and undefined is a gap. */
  readonly values: readonly (number | undefined)[];
}

export interface Unit {
  readonly format: (value: number) => string;
  /** The value axis reaches at least this far, so that noise does not fill the plot. */
  readonly minTop?: number;
  readonly isInteger?: boolean;
}

export interface PlotData {
  /** Unix milliseconds, oldest first. */
  readonly times: readonly number[];
  readonly series: readonly Series[];
  readonly unit: Unit;
}

export interface Period {
  readonly startMs: number;
  readonly endMs: number;
}

const minSpanMs = 10_000;
const rightMargin = 0.03;

/** Returns the range of the time axis. It has a margin, because the latest value would otherwise have no length. */
export function timeAxis({ startMs, endMs }: Period): Period {
  const spanMs = Math.max(minSpanMs, endMs - startMs);
  return { startMs: endMs - spanMs, endMs: endMs + rightMargin * spanMs };
}

/** Returns the position of a time on the axis, from 0 to 1. */
export function positionOf(atMs: number, { startMs, endMs }: Period): number {
  return Math.min(1, Math.max(0, (atMs - startMs) / (endMs - startMs)));
}

export interface ValueAxis {
  readonly bottom: number;
  readonly top: number;
  readonly ticks: readonly number[];
}

/** Returns an axis that includes zero and every value, in about `intervals` round steps. */
export function valueAxis({ series, unit }: PlotData, intervals: number): ValueAxis {
  const values = series.flatMap(knownValues);
  const low = Math.min(0, ...values);
  const high = Math.max(unit.minTop ?? 0, ...values) || Number(low === 0);
  const rough = Math.max((high - low) / intervals, unit.isInteger ? 1 : 0);
  const magnitude = 10 ** Math.floor(Math.log10(rough));
  const step = magnitude * ([1, 2, 5].find((factor) => factor * magnitude >= rough) ?? 10);
  const [first, last] = [Math.floor(low / step), Math.ceil(high / step)];
  const ticks = Array.from({ length: last - first + 1 }, (_, at) => (first + at) * step);
  return { bottom: first * step, top: last * step, ticks };
}

export function knownValues({ values }: Series): number[] {
  return values.filter((value) => value !== undefined);
}

/** Returns the index of the values that hold at a time, or -1 before the first. */
export function indexAt(times: readonly number[], atMs: number): number {
  return times.findLastIndex((each) => each <= atMs);
}

/** Returns the index of the main series' last value, or the last index if it has none. */
export function lastKnownIndex({ times, series: [main] }: PlotData): number {
  const index = main?.values.findLastIndex((value) => value !== undefined) ?? -1;
  return index < 0 ? times.length - 1 : index;
}

export function valueText(value: number | undefined, { format }: Unit): string {
  return value === undefined ? 'no data' : format(value);
}

export type Columns = [times: number[], ...values: (number | null)[][]];

/** Returns both ends of each value's horizontal line, so that the value before a gap keeps its length. */
export function stepColumns({ times, series }: PlotData, axis: Period): Columns {
  // uPlot needs sorted times, and a new leader's clock may be behind its predecessor's.
  let latest = axis.startMs;
  const starts = times.map((atMs) => {
    latest = Math.max(latest, atMs);
    return latest;
  });
  return [
    starts.flatMap((atMs, at) => [atMs, starts[at + 1] ?? axis.endMs]),
    ...series.map(({ values }) => values.flatMap((value) => [value ?? null, value ?? null])),
  ];
}

/** Groups items, oldest first, so that the first items of any two groups are at least `distanceMs` apart. */
export function groupByTime<Item extends { readonly atMs: number }>(
  items: readonly Item[],
  distanceMs: number,
): [Item, ...Item[]][] {
  const groups: [Item, ...Item[]][] = [];
  for (const item of items.toSorted((a, b) => a.atMs - b.atMs)) {
    const last = groups.at(-1);
    if (last && item.atMs - last[0].atMs < distanceMs) last.push(item);
    else groups.push([item]);
  }
  return groups;
}
