import { describe, expect, it } from 'vitest';
import { cohortOf } from '../../../src/server/releases/cohort.js';
import { noCalls } from '../../../src/server/releases/comparison.js';
import { degradedCanaries } from '../../../src/server/releases/degradations.js';
import { Observations } from '../../../src/server/releases/observations.js';
import { Series } from '../../../src/server/releases/series.js';
import { hasIdlePeer } from '../../../src/server/releases/silence.js';
import { consumer, counts, repeat } from './counts.js';

/**
 * Before the release, the service had 90 requests in 30 s for each instance.
 * @param peers their requests in the last 30 s
 * @param reports the canary's requests in each 10 s since it got the release
 * @param first how an earlier canary lost its callers, if this one is a substitute
 */
function verdict(
  peers: number[],
  { reports = [...repeat(20, 30), 0, 0, 0], before = 90, first = undefined as 'promptly' | 'late' | undefined } = {},
): string {
  const control = peers.map((calls, at) => consumer(`peer-${at}`, counts(calls)));
  const [observations, canaries] = [new Observations(), new Series()];
  let cohort = cohortOf('prod/web', control);
  for (let at = 0; at <= reports.length; at++) {
    const window = [0, 0, 0, ...reports].slice(at, at + 3);
    const own = {
      ...counts(window.reduce((sum, calls) => sum + calls)),
      intervals: window.map((calls) => counts(calls)),
    };
    cohort = cohortOf('prod/web', [consumer('canary', { has: true, before: counts(before), ...own }), ...control]);
    observations.record(cohort.consumers, at * 10_000, new Set(), { isReliable: true });
    canaries.update(cohort.canaries, at * 10_000);
  }
  const baseline = { ...counts(90 * cohort.consumers.length), consumers: cohort.consumers.length };
  const silence = { isPrompt: first === 'promptly', mayBeChance: true };
  const { failures, awaited } = degradedCanaries({
    cohort,
    memory: { baseline, canaries: noCalls, control: noCalls, clock: 0, hasIdled: hasIdlePeer(cohort, observations) },
    canaries,
    control: new Series(),
    stable: { ownPast: noCalls, ownRecent: noCalls, controlPast: noCalls, control: noCalls },
    setAside: first ? [{ name: 'first', service: 'prod/web', silence }] : [],
    unwanted: [],
    observations,
  });
  const found = failures[0]?.silence;
  if (found) return found.mayBeChance ? 'suspended' : 'harmed';
  return awaited ? 'waits' : 'passes';
}

describe('a first canary without requests', () => {
  it('is suspended if its callers have gone to its peers', () => {
    expect(verdict([135, 135])).toBe('suspended');
    expect(verdict([270, 0])).toBe('suspended');
  });

  it.each([0, 10])('is suspended if it had only %d before', (before) => {
    expect(verdict([135, 135], { before })).toBe('suspended');
  });

  it('passes if its whole service has lost its callers', () => {
    expect(verdict([5, 5])).toBe('passes');
  });
});

describe('a substitute', () => {
  const first = 'late';

  it('is suspended if its callers have gone to peers that all keep their own', () => {
    expect(verdict([135, 135], { first })).toBe('suspended');
  });

  it('is harmed if its requests have vanished, even beside an idle peer', () => {
    expect(verdict([135, 0], { first })).toBe('harmed');
  });

  it('waits for callers if they have left a peer too', () => {
    expect(verdict([270, 0], { first })).toBe('waits');
  });

  it('is harmed only if both canaries have lost their callers promptly', () => {
    const reports = [30, 0, 0, 0];
    expect(verdict([270, 0], { first: 'promptly', reports })).toBe('harmed');
    expect(verdict([270, 0], { first, reports })).toBe('waits');
    expect(verdict([270, 0], { first: 'promptly' })).toBe('waits');
    expect(verdict([270, 0], { first: 'promptly', reports, before: 0 })).toBe('waits');
  });

  it.each([0, 10, 90])('passes only once it has kept callers for a minute, with %d requests before', (before) => {
    const idle = repeat(10, 0);
    expect(verdict([180, 0], { first, before, reports: [...idle, ...repeat(5, 30)] })).toBe('waits');
    expect(verdict([180, 0], { first, before, reports: [...idle, 30, 30, 0, 30, 30, 30] })).toBe('waits');
    expect(verdict([180, 0], { first, before, reports: [...idle, ...repeat(6, 30)] })).toBe('passes');
  });

  it('waits although it has kept a trickle of requests', () => {
    expect(verdict([260, 0], { first, before: 6, reports: repeat(20, 2) })).toBe('waits');
  });

  it('does not wait if its whole service has lost its callers', () => {
    expect(verdict([40, 0], { first })).toBe('passes');
  });
});
