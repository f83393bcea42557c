import { expect, it } from 'vitest';
import { sumOfCounts } from '../../../src/base/documents/outcomes.js';
import { cohortOf } from '../../../src/server/releases/cohort.js';
import { noCalls } from '../../../src/server/releases/comparison.js';
import { Observations } from '../../../src/server/releases/observations.js';
import { harmedPeers } from '../../../src/server/releases/peers.js';
import { Series } from '../../../src/server/releases/series.js';
import { consumer, counts, repeat } from './counts.js';

/** @param failures for each of the peers, the failed requests out of 100 in each of the last three intervals */
function harmedAmong(failures: number[][]): string[] {
  const peers = failures.map((each, at) => {
    const intervals = each.map((errors) => counts(100, { errors }));
    return consumer(`peer-${at}`, { intervals, ...sumOfCounts(intervals) });
  });
  const observations = new Observations();
  observations.record(peers, 0, new Set(), { isReliable: true });
  const controlPast = counts(9_000, { errors: 90 });
  const comparison = {
    cohort: cohortOf('prod/web', peers),
    memory: { baseline: { ...controlPast, consumers: peers.length }, canaries: noCalls, control: noCalls, clock: 0 },
    canaries: new Series(),
    control: new Series().update(peers, 0),
    stable: { ownPast: noCalls, ownRecent: noCalls, controlPast, control: noCalls },
    setAside: [],
    unwanted: [],
    observations,
  };
  const found = harmedPeers(comparison, { deliveredAt: 0, isRetry: false, isFix: false });
  return found.failures.map((each) => each.consumer.name);
}

const [starved, healthy] = [
  [100, 100, 100],
  [1, 1, 1],
];

it('finds harm to a third of the control group', () => {
  expect(harmedAmong([starved, healthy, healthy])).toEqual(['peer-0']);
});

it('ignores harm to fewer', () => {
  expect(harmedAmong([starved, ...repeat(3, healthy)])).toEqual([]);
});

it('ignores a pause that hits them all', () => {
  expect(harmedAmong(repeat(3, [1, 1, 30]))).toEqual([]);
});
