import { expect, it } from 'vitest';
import {
  groupByTime,
  indexAt,
  lastKnownIndex,
  type PlotData,
  stepColumns,
  type Unit,
  valueAxis,
  valueText,
} from '../../src/console/plot/model.js';
import { panelsOf, phasesOf } from '../../src/console/releases/history.js';
import type { AnalysisSample } from '../../src/wire/http/releases.js';

function dataOf(values: (number | undefined)[], unit: Partial<Unit> = {}): PlotData {
  const times = values.map((_, at) => 10 * at);
  return { times, series: [{ label: 'A', kind: 'main', values }], unit: { format: String, ...unit } };
}

function sampleOf(fields: Partial<AnalysisSample>): AnalysisSample {
  const nobody = { consumers: 0, failing: 0 };
  return { atMs: 0, canaries: nobody, control: nobody, values: [], ...fields };
}

it('holds each value until the next one, also before a gap', () => {
  const data = dataOf([1, undefined, 0]);
  expect(stepColumns(data, { startMs: 5, endMs: 30 })).toEqual([
    [5, 10, 10, 20, 20, 30],
    [1, 1, null, null, 0, 0],
  ]);
  expect([-1, 0, 9, 10, 99].map((atMs) => indexAt(data.times, atMs))).toEqual([-1, 0, 0, 1, 2]);
});

it('finds the last value of a line that has ended', () => {
  expect(lastKnownIndex(dataOf([1, 0, undefined]))).toBe(1);
  expect(lastKnownIndex(dataOf([undefined, undefined]))).toBe(1);
});

it.each([
  [[0], { isInteger: true }, [0, 1]],
  [[undefined], { isInteger: true }, [0, 1]],
  [[10_001], {}, [0, 5_000, 10_000, 15_000]],
  [[-3, 4], {}, [-4, -2, 0, 2, 4]],
  [[1], { minTop: 30 }, [0, 10, 20, 30]],
])('gives %j with %j round ticks', (values, unit, ticks) => {
  expect(valueAxis(dataOf(values, unit), 5).ticks).toEqual(ticks);
});

it('groups close markers without losing any, and does not chain them', () => {
  const groups = groupByTime(
    [18, 0, 6, 12, 12, 50].map((atMs) => ({ atMs })),
    10,
  );
  expect(groups.map((group) => group.map(({ atMs }) => atMs))).toEqual([[0, 6], [12, 12, 18], [50]]);
});

it("plots only a release's reported outcomes, and does not count hung requests as failed", () => {
  const canaries = { consumers: 2, failing: 1, errorRate: 0.3, refusedRate: 0, hungRate: 0.1 };
  const control = { consumers: 8, failing: 0, errorRate: 0.001 };
  const panels = panelsOf([sampleOf({ canaries, control, values: [null] })], ['up{job="a"} >= 0.5']);
  expect(
    panels.map(({ title, series, unit }) => [title, ...series.map(({ values }) => valueText(values[0], unit))]),
  ).toEqual([
    ['Failed requests', '20%', '0.1%'],
    ['Refused requests', '0%', 'no data'],
    ['Hung requests', '10%', 'no data'],
    ['Failing consumers', '50%', '0%'],
    ['Metric condition 1', 'no data', '0.5'],
  ]);
});

it('finds the steps, suspensions and retries of a release', () => {
  const samples = [
    {},
    { step: 1 },
    { step: 2 },
    { step: 2, suspended: true },
    { step: 2, suspended: true },
    { step: 2 },
  ];
  expect(
    phasesOf(
      samples.map((each, at) => sampleOf({ ...each, atMs: at + 1 })),
      0,
    ),
  ).toEqual([
    { kind: 'step', step: 1, startMs: 0, endMs: 3 },
    { kind: 'step', step: 2, startMs: 3, endMs: 4 },
    { kind: 'suspension', step: 2, startMs: 4, endMs: 6 },
    { kind: 'retry', step: 2, startMs: 6, endMs: Number.POSITIVE_INFINITY },
  ]);
});
