import { expect, test } from 'vitest';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import { range, register, setHealth, setStatus, text } from '../builders.js';
import { Driver } from '../driver.js';

const checks = [{ tcp: {} }];

function registry(level: number = replaySince.instanceConditions) {
  const driver = new Driver(0);
  driver.level = level;
  const add = (id: string, more = {}, ttlMs = 5_000) =>
    driver.ok(register(id, { id, status: 'UP', registeredAtMs: '1', ...more }, '', ttlMs), 'register').lease;
  const healths = () =>
    driver.machine
      .range(range('/quorate/registry/', '/quorate/registry0'))
      .items.map(({ value }) => JSON.parse(text(value)))
      .map(({ id, health, neverPassed }) => `${id} ${health}${neverPassed ? ' never' : ''}`);
  return { driver, add, healths };
}

test('an instance has never passed until its first passing check, even if it registers again', () => {
  const { driver, add, healths } = registry();
  driver.run(setHealth('a', 'FAILING', add('a', { checks })));
  const lease = add('a', { checks });
  expect(healths()).toEqual(['a FAILING never']);
  driver.run(setHealth('a', 'PASSING', lease));
  driver.run(setHealth('a', 'FAILING', lease));
  expect(healths()).toEqual(['a FAILING']);
});

test('a Consul service that starts as critical has never passed', () => {
  const { add, healths } = registry();
  const seen = ['critical', 'passing', 'critical'].flatMap((status) => {
    add('a', { agent: { checks: [{ name: 'http', status }] } });
    return healths();
  });
  expect(seen).toEqual(['a FAILING never', 'a PASSING', 'a FAILING']);
});

test.each([
  [14, 'c SUSPECT'],
  [15, 'c FAILING never'],
])('at level %i, self-preservation keeps an unchecked instance as %s', (level, health) => {
  const { driver, add, healths } = registry(level);
  for (const id of 'abc') add(id, id === 'c' ? { checks } : {});
  driver.advance(6_000);
  expect(healths()).toEqual(['a SUSPECT', 'b SUSPECT', health]);
});

test.each([
  [14, ['a SUSPECT', 'b SUSPECT', 'c SUSPECT', 'crashed SUSPECT', 'e PASSING']],
  [15, ['e PASSING']],
])('at level %i, a scale-in without deregistration and then a crash leave %j', (level, left) => {
  const { driver, add, healths } = registry(level);
  for (const id of 'ab') driver.run(setStatus(id, 'DRAINING', { lease: add(id) }));
  add('c');
  driver.run(setStatus('c', 'DOWN', { operatorName: 'ann' }));
  add('crashed', {}, 7_000);
  add('e', {}, 60_000);
  driver.advance(8_000);
  expect(healths()).toEqual(left);
});
