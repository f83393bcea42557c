import { describe, expect, it } from 'vitest';
import { preferred } from '../../../src/base/registry/traffic.js';
import { selfPreservationDefaults as guard } from '../../../src/core/model/service-settings.js';
import { initialState, observe, offerOf, shouldList } from '../../../src/programs/region/failover-rule.js';

const many = (count: number, fields: object = {}) =>
  Array.from({ length: count }, () => ({ status: 'UP', health: 'PASSING', weight: 100, version: 'v1', ...fields }));
const failing = (count: number) => many(count, { health: 'FAILING' });
const suspect = (count: number) => many(count, { health: 'SUSPECT' });
const copies = (count: number, replaces = 0) => many(count, { origin: { kind: 'region', name: 'eu', replaces } });
type Instances = ReturnType<typeof many>;
const offer = (...instances: Instances[]) => offerOf(instances.flat(), { guard, split: [] });

/** Returns a function that observes the instances at a time in seconds, and says whether the source's are listed. */
function service(source = offer(many(2))) {
  let state = initialState;
  return (seconds: number, ...instances: Instances[]) => {
    state = observe(state, { instances: instances.flat(), guard, nowMs: seconds * 1_000, failbackMs: 30_000 });
    return shouldList(state, source);
  };
}

describe.each([failing, suspect])('%o', (lost) => {
  it('fails over once more than half are lost', () => {
    for (let count = 0; count <= 10; count++) expect(service()(0, many(10 - count), lost(count))).toBe(count > 5);
  });

  it('uses a degraded source only if no local instance is healthy', () => {
    const at = service(offer(many(1), lost(9)));
    expect([at(0, many(1), lost(9)), at(1, lost(10))]).toEqual([false, true]);
  });
});

it('does not fail over for a scale-down, a drain or new instances that fail', () => {
  const at = service();
  for (const others of [
    many(9),
    many(9, { status: 'DRAINING' }),
    [],
    many(9, { health: 'FAILING', neverPassed: true }),
  ])
    expect(at(0, many(1), others)).toBe(false);
});

it.each([[suspect(10)], [[]]])('never gives everything to one returning instance (%#)', (left) => {
  const at = service();
  at(0, many(10));
  at(100, left);
  for (const seconds of [200, 300, 10_000, 20_000]) expect(at(seconds, many(1), copies(1))).toBe(true);
  expect([30_000, 30_029, 30_030].map((seconds) => at(seconds, many(5), copies(1)))).toEqual([true, true, false]);
});

it('accepts a smaller service after the hold, if it outnumbers the copies', () => {
  const at = service();
  expect([0, 599, 600, 630].map((seconds) => at(seconds, many(3), copies(2, 10)))).toEqual([true, true, true, false]);
  expect(at(631, many(3))).toBe(false);
});

it('fails back only when the flapping has stopped', () => {
  const at = service();
  for (let seconds = 0; seconds < 300; seconds += 30) {
    expect(at(seconds, many(4), failing(6), copies(2))).toBe(true);
    for (const later of [1, 29]) expect(at(seconds + later, many(10), copies(2))).toBe(true);
  }
  expect(at(301, many(10), copies(2))).toBe(false);
});

it('counts a source as degraded while it has failed over itself', () => {
  expect(offer(many(1), copies(2, 10)).obstacle).toBe('it has only 1 of 10 instances healthy');
});

it("carries the source's split in the weights", () => {
  const weights = (percent: number, stable: Instances) => [
    ...offerOf([...many(1, { version: 'v2' }), ...stable], {
      guard,
      split: [{ version: 'v2', percent }],
    }).weights.values(),
  ];
  expect(weights(5, many(1))).toEqual([10, 190]);
  expect(weights(0, many(1))).toEqual([100]);
  expect(weights(0, failing(3))).toEqual([]);
});

it('keeps panic mode off beside a SUSPECT copy', () => {
  const usable = [...many(1), ...copies(2).map((each) => ({ ...each, health: 'SUSPECT' }))];
  expect(preferred([...usable, ...failing(9)])).toEqual({ chosen: usable, panic: false });
});
