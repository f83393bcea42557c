import { expect, test } from 'vitest';
import { clusterTime } from '../../../../src/base/ids.js';
import { LEASE_EXTENSION } from '../../../../src/core/machine/bounds.js';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import { instanceKey } from '../../../../src/core/model/registry-keys.js';
import { endOf } from '../../../../src/server/registry/instance-history.js';
import { keepAlive, range, register, text } from '../builders.js';
import { Driver } from '../driver.js';

const old = ['a', 'b', 'c', 'd'];
const allHeld = old.map((id) => `${id} SUSPECT`);
const keyOf = (id: string) => instanceKey('prod', 'web', id);

/** Registers four instances that never renew their leases of 5 s. */
function start(level: number = replaySince.resumption) {
  const driver = new Driver();
  driver.level = level;
  const renewing: string[] = [];
  const pass = (ms: number, isStorm = false) => {
    for (const end = driver.clock + ms; driver.clock < end; ) {
      driver.clock += 500;
      // The leader repeats its last notice for 30 s after a storm.
      if (isStorm) driver.overload = { lastAt: clusterTime(driver.clock), steady: [] };
      else if (driver.clock >= (driver.overload?.lastAt ?? 0) + LEASE_EXTENSION.reconnectMs)
        driver.overload = undefined;
      driver.run(keepAlive(...renewing));
    }
  };
  const add = (id: string, fields = {}) => driver.ok(register(id, { id, ...fields }, ''), 'register').lease;
  const leases = old.map((id) => add(id));
  return {
    driver,
    leases,
    deploy: (id: string, fields = {}) => renewing.push(add(id, fields)),
    pass,
    storm: (ms: number) => pass(ms, true),
    listed: () =>
      driver.machine
        .range(range('/quorate/registry/', '/quorate/registry0'))
        .items.map(({ value }) => JSON.parse(text(value)))
        .map(({ id, health }) => `${id} ${health}`),
  };
}

test('instances that were replaced during an outage are neither kept nor counted, and end as expired', () => {
  const { driver, deploy, pass, listed, leases } = start();
  driver.outageMs += 60_000;
  // These keep-alives have waited in a member.
  driver.run(keepAlive(...leases));
  deploy('x');
  pass(5_000);
  expect(listed()).toEqual(['x PASSING']);
  expect(driver.machine.service('prod', 'web')).toMatchObject({ suspects: 0, ended: 0 });
  expect(endOf(driver.machine, keyOf('a'), 0)?.kind).toBe('lost');
});

test('they are kept until a healthy instance has registered', () => {
  const { driver, deploy, pass, listed } = start();
  driver.outageMs += 60_000;
  deploy('x', { checks: [{}] });
  pass(20_000);
  expect(listed()).toEqual([...allHeld, 'x UNCHECKED']);
  expect(driver.rebuilt().resumption).toEqual(driver.machine.resumption);
  deploy('y');
  pass(1_000);
  expect(listed()).toEqual(['x UNCHECKED', 'y PASSING']);
});

test('instances that were kept before the outage get 10 s to register again', () => {
  const { driver, deploy, pass, listed } = start();
  deploy('x');
  pass(6_000);
  driver.outageMs += 60_000;
  pass(10_000);
  expect(listed()).toEqual([...allHeld, 'x PASSING']);
  pass(2_000);
  expect(listed()).toEqual(['x PASSING']);
});

test('they are kept only as long as a partition explains their silence', () => {
  const { driver, deploy, pass, listed } = start();
  Object.assign(driver, { outageMs: 60_000, partitioned: true });
  deploy('x');
  pass(30_000);
  expect(listed()).toEqual([...allHeld, 'x PASSING']);
  driver.partitioned = undefined;
  pass(2_000);
  expect(listed()).toEqual(['x PASSING']);
});

// The long storm outlasts the longest extension of their leases.
test.each([
  { stormMs: 2_000, level: replaySince.stormRecovery, keptMs: 10_000 },
  { stormMs: 60_000, level: replaySince.stormRecovery, keptMs: 10_000 },
  { stormMs: 2_000, level: replaySince.stormRecovery - 1, keptMs: 30_000 },
])(
  'they are kept for $keptMs ms after a reconnect storm of $stormMs ms at level $level',
  ({ stormMs, level, keptMs }) => {
    const { driver, deploy, pass, storm, listed } = start(level);
    driver.outageMs += 60_000;
    deploy('x');
    storm(stormMs);
    pass(keptMs - 500);
    expect(listed()).toEqual([...allHeld, 'x PASSING']);
    pass(1_500);
    expect(listed()).toEqual(['x PASSING']);
  },
);

test.each([
  ['the outage was only an election', { outageMs: 1_500 }],
  ['they have renewed since the outage', { renews: true }],
  ['the feature level is lower', { level: replaySince.resumption - 1 }],
])('they are kept if %s', (_title, options) => {
  const { level, outageMs, renews } = {
    level: undefined,
    outageMs: 60_000,
    renews: false,
    ...options,
  };
  const { driver, deploy, pass, listed, leases } = start(level);
  driver.outageMs = outageMs;
  deploy('x');
  pass(2_000);
  if (renews) driver.run(keepAlive(...leases));
  pass(26_000);
  expect(listed()).toEqual([...allHeld, 'x PASSING']);
});
