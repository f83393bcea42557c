import { expect, it } from 'vitest';
import { WatchReports } from '../../../src/replica/watch/reports.js';
import { intervalsOf, Series } from '../../../src/server/releases/series.js';
import { counts, repeat } from './counts.js';

const member = (name: string, enteredAt = 7) => ({ name, enteredAt, ...counts(30), intervals: repeat(3, counts(10)) });
const callsOf = (all: readonly { calls: number }[]) => all.map(({ calls }) => calls);

function seriesOf(group: ReturnType<typeof member>[]): Series {
  const series = new Series();
  for (let clock = 0; clock <= 100_000; clock += 5_000) series.update(group, clock);
  return series;
}

it('counts each interval once, and tests spans of doubling length', () => {
  const { total, spans } = seriesOf([member('a')]);
  expect(total.calls).toBe(130);
  expect(spans.map(({ length }) => length)).toEqual([3, 2, 1, 4, 8, 13]);
});

it.each([
  ['the canary is away', [], 130],
  ['another canary has replaced it', [member('b')], 30],
  ['it has got the release again', [member('a', 9)], 30],
])('a series after %s', (_, group, calls) => {
  expect(seriesOf([member('a')]).update(group, 105_000).total.calls).toBe(calls);
});

it('keeps the series of a large group when one consumer leaves', () => {
  const group = [...'abcdefgh'].map((name) => member(name));
  expect(seriesOf(group).update(group.slice(1), 105_000).total.calls).toBe(8 * 130);
});

it('spreads a sum without intervals over the intervals', () => {
  expect(callsOf(intervalsOf([member('a'), counts(8)]))).toEqual([12, 13, 13]);
});

it('a member keeps 30 s by interval, and five minutes as a sum', () => {
  const reports = new WatchReports(1);
  const idle = { heldBack: [], tookMs: 0, instances: [], leaving: false };
  for (let at = 1; at <= 60; at++) reports.add({ ...idle, ...counts(10), revision: at < 58 ? 1 : 7 }, at * 10_000);
  expect(callsOf(reports.intervalsFrom(7, 605_000))).toEqual([0, 10, 10]);
  expect(reports.pastBefore(7, 605_000)?.calls).toBe(280);
  expect(reports.pastBefore(7, 1_000_000)).toBeUndefined();
});

it("counts a consumer's burst once, even in a large group and across two reports", () => {
  const errors = [0, 0, 0, 50, 50, 0, 0, 0, 100, 0, 0];
  const series = new Series();
  for (let at = 0; at + 3 <= errors.length; at += 0.5) {
    const intervals = errors.slice(Math.floor(at), Math.floor(at) + 3).map((each) => counts(200, { errors: each }));
    // The peers have too few requests to show a burst.
    series.update([{ ...member('a'), intervals }, ...[...'bcdefgh'].map((name) => member(name))], at * 10_000);
  }
  expect(series.bursts).toEqual({ hits: 2, of: 10, times: 2 });
});
