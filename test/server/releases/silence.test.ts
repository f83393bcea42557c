import { describe, expect, it } from 'vitest';
import { cohortOf } from '../../../src/server/releases/cohort.js';
import { noCalls } from '../../../src/server/releases/comparison.js';
import { degradedCanaries } from '../../../src/server/releases/degradations.js';
import { Observations } from '../../../src/server/releases/observations.js';
import { Series } from '../../../src/server/releases/series.js';
import { consumer, counts } from './counts.js';

/**
 * The canary has served its callers with the release for minutes, and now has none. Before the release, the service had
 * 100 requests for each instance. The peers now have these.
 */
function isHarm(peers: number[], { hasSubstitutes = false, before = 100 } = {}): boolean {
  const control = peers.map((calls, at) => consumer(`peer-${at}`, counts(calls)));
  const canary = (calls: number) => consumer('canary', { has: true, before: counts(before), ...counts(calls) });
  const observations = new Observations();
  observations.record([canary(before), ...control], 0, new Set());
  const consumers = [canary(0), ...control];
  observations.record(consumers, 240_000, new Set());
  const baseline = { ...counts(100 * consumers.length), consumers: consumers.length };
  const { failures } = degradedCanaries({
    cohort: cohortOf('prod/web', consumers),
    memory: { baseline, canaries: noCalls, control: noCalls, clock: 0 },
    canaries: new Series(),
    control: new Series(),
    stable: { ownPast: noCalls, ownRecent: noCalls, controlPast: noCalls, control: noCalls },
    hasSubstitutes,
    unwanted: [],
    observations,
  });
  return failures.some(({ outcome }) => outcome === 'silence');
}

it('takes the release from a first canary that loses its callers', () => {
  expect(isHarm([150, 150])).toBe(true);
  expect(isHarm([300, 0])).toBe(true);
});

it('needs about one request a second before the release', () => {
  expect([35, 25].map((before) => isHarm([150, 150], { before }))).toEqual([true, false]);
});

it('excuses a canary whose whole service has lost its callers', () => {
  expect(isHarm([5, 5])).toBe(false);
});

describe('a substitute without requests', () => {
  const hasSubstitutes = true;

  it('is harmed if its callers have gone to peers that all keep their own', () => {
    expect(isHarm([150, 150], { hasSubstitutes })).toBe(true);
  });

  it('is harmed if its requests have vanished, even beside an idle peer', () => {
    expect(isHarm([150, 0], { hasSubstitutes })).toBe(true);
  });

  it('is excused if the callers have left a peer too', () => {
    expect(isHarm([300, 0], { hasSubstitutes })).toBe(false);
  });

  it('is excused if it had none on the stable version either', () => {
    expect(isHarm([150, 150], { hasSubstitutes, before: 0 })).toBe(false);
  });
});
