import { describe, expect, test } from 'vitest';
import { limits } from '../../../../src/base/limits.js';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import { checkedTargetOf } from '../../../../src/core/model/checked-target.js';
import { deregister, putService, range, register, revoke, setHealth, setStatus, text } from '../builders.js';
import { Driver } from '../driver.js';

const check = { tcp: {} };

function stored(driver: Driver, id: string): Record<string, unknown> {
  const item = driver.machine.range(range(`/quorate/registry/prod/web/${id}`)).items[0];
  return item ? (JSON.parse(text(item.value)) as Record<string, unknown>) : {};
}

function registered(driver: Driver, json: object, lease = ''): string {
  return driver.ok(register('a', { id: 'a', status: 'UP', ...json }, lease), 'register').lease;
}

test('stores versioned service settings and supports conditional updates', () => {
  const driver = new Driver();
  expect(driver.outcome(putService({ policy: 'x' }, 0))).toEqual({
    result: { kind: 'putService', version: 1 },
    revision: 2,
  });
  expect(driver.rejected(putService({}, 0))).toMatchObject({
    reason: 'VERSION_MISMATCH',
    metadata: { namespace: 'prod', name: 'web', expected: '0', actual: '1' },
  });
  expect(driver.ok(putService({ policy: 'y' }, 1), 'putService').version).toBe(2);
  expect(driver.ok(putService({ policy: 'z' }), 'putService').version).toBe(3);
  const item = driver.machine.range(range('/quorate/service/prod/web')).items[0];
  expect(item && text(item.value)).toBe('{"policy":"z"}');
});

test('an instance starts PASSING without checks, and UNCHECKED with instance or service checks', () => {
  const driver = new Driver();
  registered(driver, { registeredAtMs: '1' });
  expect(stored(driver, 'a')).toMatchObject({ health: 'PASSING', healthChangedAtMs: '1', statusChangedAtMs: '1' });
  registered(driver, { registeredAtMs: '2', checks: [check] });
  expect(stored(driver, 'a')).toMatchObject({ health: 'UNCHECKED', healthChangedAtMs: '2', statusChangedAtMs: '1' });
  driver.run(deregister('a'));
  driver.run(putService({ checks: [check] }));
  registered(driver, {});
  expect(stored(driver, 'a').health).toBe('UNCHECKED');
});

test('re-registering keeps the health and its timestamp only if the endpoint and checks are unchanged', () => {
  const driver = new Driver();
  const endpoint = { address: 'x', port: 1, ports: { m: 2 }, checks: [check], registeredAtMs: '1' };
  const lease = registered(driver, endpoint);
  driver.run(setHealth('a', 'FAILING', lease, 'no answer'));
  driver.run(setStatus('a', 'DRAINING'));
  const failing = { health: 'FAILING', healthReason: 'no answer', healthChangedAtMs: '8' };
  registered(driver, { ...endpoint, status: 'DRAINING', registeredAtMs: '9', version: '2' });
  expect(stored(driver, 'a')).toMatchObject({ ...failing, statusChangedAtMs: '7' });
  registered(driver, { ...endpoint, registeredAtMs: '10' });
  expect(stored(driver, 'a')).toMatchObject({ ...failing, statusChangedAtMs: '10' });
  for (const change of [{ port: 2 }, { address: 'y' }, { ports: {} }, { checks: [check, check] }]) {
    registered(driver, endpoint);
    driver.run(
      setHealth('a', 'FAILING', driver.machine.range(range('/quorate/registry/prod/web/a')).items[0]?.lease ?? ''),
    );
    registered(driver, { ...endpoint, ...change, registeredAtMs: '11' });
    expect(stored(driver, 'a'), JSON.stringify(change)).toMatchObject({ health: 'UNCHECKED', healthChangedAtMs: '11' });
    expect(stored(driver, 'a')).not.toHaveProperty('healthReason');
  }
});

test('setHealth affects only the checked registration, and advances the revision only on a change', () => {
  const driver = new Driver();
  const lease = registered(driver, { checks: [check] });
  const { revision } = driver.machine;
  expect(driver.outcome(setHealth('a', 'PASSING', 'ff')).revision).toBe(revision);
  expect(driver.outcome(setHealth('none', 'PASSING', lease))).toEqual({ result: { kind: 'setHealth' }, revision });
  expect(driver.outcome(setHealth('a', 'PASSING', lease, '')).revision).toBe(revision + 1);
  expect(stored(driver, 'a')).toEqual({
    id: 'a',
    status: 'UP',
    checks: [check],
    health: 'PASSING',
    healthChangedAtMs: '8',
  });
  expect(driver.outcome(setHealth('a', 'PASSING', lease, 'other')).revision).toBe(revision + 1);
  driver.run(revoke(lease));
  expect(driver.outcome(setHealth('a', 'FAILING', lease)).result).toEqual({ kind: 'setHealth' });
});

describe('a result that names what it probed', () => {
  const endpoint = { address: '127.0.0.1', port: 80 };
  const other = { http: { path: '/new' } };
  const own = { ...endpoint, checks: [check] };
  const target = checkedTargetOf(Buffer.from(JSON.stringify(own)), undefined);

  /** Returns true if a failure of `check` on `endpoint` is recorded for the instance and service given. */
  function isRecorded(instance: object, serviceChecks: object[], level: number, isNamed = true): boolean {
    const driver = new Driver();
    driver.level = level;
    driver.run(putService({ checks: serviceChecks }));
    const result = setHealth('a', 'FAILING', registered(driver, instance));
    driver.run({ ...result, ...(isNamed && { target }) });
    return stored(driver, 'a').health === 'FAILING';
  }

  test.each([
    ['its own check', own, []],
    ["its own check, whatever its service's", own, [other]],
    ["its service's check", endpoint, [check]],
    ['new metadata', { ...own, metadata: { version: '2' } }, []],
  ])('applies to an instance with %s', (_, instance, serviceChecks) => {
    expect(isRecorded(instance, serviceChecks, replaySince.replacedChecks)).toBe(true);
  });

  test.each([
    ['own check', { ...own, checks: [other] }, [check]],
    ['second check', { ...own, checks: [check, other] }, []],
    ["service's check", endpoint, [other]],
    ['address', { ...own, address: '127.0.0.2' }, []],
    ['port', { ...own, port: 81 }, []],
  ])('is ignored after a new %s, from its feature level on', (_, instance, serviceChecks) => {
    expect(isRecorded(instance, serviceChecks, replaySince.replacedChecks)).toBe(false);
    expect(isRecorded(instance, serviceChecks, replaySince.replacedChecks - 1)).toBe(true);
    expect(isRecorded(instance, serviceChecks, replaySince.replacedChecks, false)).toBe(true);
  });

  test('has a hash that never changes', () => {
    expect(target).toBe(3_289_978_191);
  });
});

test('ignores health results for an instance without checks', () => {
  const driver = new Driver();
  const lease = registered(driver, {});
  driver.run(setHealth('a', 'FAILING', lease));
  expect(stored(driver, 'a').health).toBe('PASSING');
});

test('removing service checks makes instances PASSING unless they have their own checks', () => {
  const driver = new Driver();
  driver.run(putService({ checks: [check] }));
  const lease = registered(driver, {});
  driver.run(setHealth('a', 'FAILING', lease));
  driver.run(register('b', { id: 'b', checks: [check] }, lease));
  driver.run(setHealth('b', 'FAILING', lease));
  const { revision } = driver.outcome(putService({}));
  expect(stored(driver, 'a')).toMatchObject({ health: 'PASSING', healthReason: 'the service has no checks any more' });
  expect(stored(driver, 'b').health).toBe('FAILING');
  expect(driver.last?.changes.map((one) => one.revision)).toEqual([revision]);
});

describe('removing the checks of a service with many instances', () => {
  const count = 200;
  const bounds = { ...limits, expiriesPerEntry: 20, instancesPerRevision: 20 };

  /** Returns a driver with many failing instances whose service checks were just removed. */
  function afterChecksRemoved(): Driver {
    const driver = new Driver(1_000_000, bounds);
    driver.run(putService({ checks: [check] }));
    const lease = registered(driver, {});
    for (let i = 0; i < count; i++) {
      driver.run(register(`i${1_000 + i}`, { id: `i${1_000 + i}` }, lease));
      driver.run(setHealth(`i${1_000 + i}`, 'FAILING', lease));
    }
    driver.run(putService({}));
    return driver;
  }

  function failing(driver: Driver): number {
    const { items } = driver.machine.range(range('/quorate/registry/prod/web/', '/quorate/registry/prod/web0'));
    return items.filter(({ value }) => text(value).includes('"FAILING"')).length;
  }

  test('makes them PASSING in revisions small enough for a watch, and survives restarts', () => {
    const driver = afterChecksRemoved();
    let entries = 0;
    for (; driver.machine.status().backlog && entries < 50; entries++) {
      for (const { changes } of driver.last?.changes ?? []) expect(changes.length).toBeLessThanOrEqual(22);
      expect(driver.rebuilt().status()).toEqual(driver.machine.status());
      driver.requests([]);
    }
    expect(entries).toBeGreaterThan(5);
    expect(entries).toBeLessThan(50);
    expect(failing(driver)).toBe(0);
    expect(driver.machine.range(range('/quorate/passing/', '/quorate/passing0')).count).toBe(0);
  });

  test('stops if checks are added again', () => {
    const driver = afterChecksRemoved();
    driver.run(putService({ checks: [check] }));
    expect(driver.machine.status().backlog).toBe(false);
    driver.requests([]);
    expect(failing(driver)).toBeGreaterThan(count / 2);
    expect(driver.machine.range(range('/quorate/passing/', '/quorate/passing0')).count).toBe(0);
  });
});

test('setting the same status again keeps its timestamp and updates the reason', () => {
  const driver = new Driver();
  registered(driver, { registeredAtMs: '1' });
  const status = { kind: 'setStatus', namespace: 'prod', service: 'web', instance: 'a' } as const;
  driver.run({ ...status, status: 'DRAINING', reason: 'deploy', atMs: 5 });
  driver.run({ ...status, status: 'DRAINING', reason: 'still', atMs: 6 });
  expect(stored(driver, 'a')).toMatchObject({ status: 'DRAINING', statusReason: 'still', statusChangedAtMs: '5' });
});
