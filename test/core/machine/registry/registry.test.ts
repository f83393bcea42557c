import { describe, expect, test } from 'vitest';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import {
  instanceKey,
  namespacePrefix,
  parseInstanceKey,
  servicePrefix,
} from '../../../../src/core/model/registry-keys.js';
import {
  deregister,
  grant,
  keepAlive,
  key,
  leaseId,
  put,
  putService,
  range,
  register,
  revoke,
  setStatus,
  text,
} from '../builders.js';
import { Driver } from '../driver.js';

const I1 = '/quorate/registry/prod/web/i1';

function registered(driver: Driver, instance: string, lease = '', json: object = { id: instance }) {
  return driver.ok(register(instance, json, lease), 'register').lease;
}

test('a registration without a lease creates one and attaches the instance, in one revision', () => {
  const driver = new Driver();
  const outcome = driver.outcome(register('i1', { id: 'i1' }, '', 4000));
  expect(outcome).toMatchObject({ result: { kind: 'register', ttlMs: 4000 }, revision: 2 });
  const [id = leaseId('')] = driver.machine.leaseIds();
  expect(outcome.result).toMatchObject({ lease: id });
  expect(driver.machine.lease(id)).toEqual({ ttlMs: 4000, remainingMs: 4000, keys: [I1] });
  const item = driver.machine.range(range(I1)).items[0];
  expect(item && [text(item.value), item.lease]).toEqual(['{"id":"i1","health":"PASSING"}', id]);
});

test('removes an instance when its lease expires', () => {
  const driver = new Driver();
  registered(driver, 'i1');
  driver.advance(4999);
  expect(driver.machine.range(range(I1)).count).toBe(1);
  driver.advance(5000);
  expect(driver.machine.range(range(I1)).count).toBe(0);
});

test('a registration on an existing lease shares it and has its TTL', () => {
  const driver = new Driver();
  driver.run(grant('7', 9000));
  expect(driver.ok(register('i1', {}, '7', 1000), 'register')).toEqual({ kind: 'register', lease: '7', ttlMs: 9000 });
  registered(driver, 'i2', '7');
  expect(driver.machine.lease(leaseId('7'))?.keys).toEqual([I1, '/quorate/registry/prod/web/i2']);
  expect(driver.rejected(register('i3', {}, '8'))).toMatchObject({
    reason: 'LEASE_NOT_FOUND',
    metadata: { lease: '8' },
  });
});

test('re-registering on another lease detaches the instance, and an empty registration lease is revoked', () => {
  const driver = new Driver();
  const first = registered(driver, 'i1');
  const second = registered(driver, 'i1');
  expect(second).not.toBe(first);
  expect(driver.machine.leaseIds()).toEqual([second]);
  registered(driver, 'i2', second);
  registered(driver, 'i1');
  expect(driver.machine.lease(second)?.keys).toEqual(['/quorate/registry/prod/web/i2']);
});

test('an explicitly created lease survives when its instance moves to another lease', () => {
  const driver = new Driver();
  driver.run(grant('7', 9000));
  registered(driver, 'i1', '7');
  registered(driver, 'i1');
  expect(driver.machine.lease(leaseId('7'))?.keys).toEqual([]);
});

test('persists whether a lease was created by a registration', () => {
  const driver = new Driver();
  driver.run(grant('7', 9000));
  const own = registered(driver, 'i1');
  expect(driver.storage.leases.get(own)?.ofRegistration).toBe(true);
  expect(driver.storage.leases.get(leaseId('7'))?.ofRegistration).toBe(false);
});

test('registering again on the same lease only replaces the instance', () => {
  const driver = new Driver();
  const lease = registered(driver, 'i1');
  registered(driver, 'i1', lease, { id: 'i1', port: 2 });
  expect(driver.machine.lease(lease)?.keys).toEqual([I1]);
  expect(driver.machine.range(range(I1)).items[0]).toMatchObject({ version: 2 });
});

test('deregister removes the instance, and also the lease if nothing else is attached', () => {
  const driver = new Driver();
  const lease = registered(driver, 'i1');
  registered(driver, 'i2', lease);
  expect(driver.outcome(deregister('i1'))).toEqual({ result: { kind: 'deregister' }, revision: 4 });
  expect(driver.machine.lease(lease)?.keys).toHaveLength(1);
  driver.run(deregister('i2'));
  expect(driver.machine.leaseIds()).toEqual([]);
});

test('deregister with an old lease does not remove the newer registration', () => {
  const driver = new Driver();
  const old = registered(driver, 'i1');
  const current = registered(driver, 'i1');
  expect(driver.rejected(deregister('i1', old))).toMatchObject({
    reason: 'LEASE_MISMATCH',
    metadata: { expected: old, actual: current },
  });
  expect(driver.ok(deregister('i1', current), 'deregister')).toEqual({ kind: 'deregister' });
});

test('reports a missing instance', () => {
  const driver = new Driver();
  const lease = registered(driver, 'i1');
  driver.run(revoke(lease));
  for (const command of [deregister('i1'), setStatus('i1', 'UP')]) {
    expect(driver.rejected(command)).toMatchObject({
      reason: 'INSTANCE_NOT_FOUND',
      metadata: { namespace: 'prod', service: 'web', id: 'i1' },
    });
  }
});

test('setStatus changes only the status and its timestamp, and keeps the lease', () => {
  const driver = new Driver(0);
  const lease = registered(driver, 'i1', '', { id: 'i1', status: 'UP', metadata: { b: '1', a: '2' } });
  driver.run(setStatus('i1', 'DRAINING'));
  const item = driver.machine.range(range(I1)).items[0];
  expect(item && text(item.value)).toBe(
    '{"id":"i1","status":"DRAINING","metadata":{"b":"1","a":"2"},"health":"PASSING","statusChangedAtMs":"7"}',
  );
  expect(item).toMatchObject({ lease, version: 2 });
  registered(driver, 'i2');
  driver.run(setStatus('i2', 'DOWN'));
  const added = driver.machine.range(range('/quorate/registry/prod/web/i2')).items[0];
  expect(added && text(added.value)).toBe('{"id":"i2","health":"PASSING","status":"DOWN","statusChangedAtMs":"7"}');
});

test('an invalid registration creates no lease and no key', () => {
  const driver = new Driver();
  expect(driver.rejected(register('i1', {}, '', 0)).reason).toBe('INVALID_TTL');
  expect(driver.machine.status()).toMatchObject({ keys: 0, leases: 0 });
});

test('a raw key attached to a registration lease keeps that lease after deregistration', () => {
  const driver = new Driver();
  const lease = registered(driver, 'i1');
  driver.run(put('mine', '1', { lease }));
  driver.run(deregister('i1'));
  expect(driver.machine.lease(lease)?.keys).toEqual(['mine']);
});

test('builds and parses instance keys', () => {
  expect(instanceKey('prod', 'web', 'i1')).toBe(I1);
  expect(servicePrefix('prod', 'web')).toBe('/quorate/registry/prod/web/');
  expect(namespacePrefix('prod')).toBe('/quorate/registry/prod/');
  expect(parseInstanceKey(key(I1))).toEqual({ namespace: 'prod', service: 'web', instance: 'i1' });
  for (const other of [
    '',
    I1.slice(0, -3),
    '/quorate/registry/prod/web/',
    `${I1}/x`,
    '/quorate/registry//web/i1',
    '/x/prod/web/i1',
  ]) {
    expect(parseInstanceKey(key(other)), other).toBeUndefined();
  }
});

describe('instance takeover', () => {
  function succeeding(): Driver {
    const driver = new Driver(0);
    driver.level = replaySince.instanceTakeover;
    return driver;
  }
  const holder = (driver: Driver) => driver.machine.leaseOf(key(I1));

  test('the old lease stays alive but cannot reclaim the instance with an update', () => {
    const driver = succeeding();
    const old = registered(driver, 'i1');
    const middle = registered(driver, 'i1');
    const newest = registered(driver, 'i1');
    expect(driver.ok(keepAlive(old, middle, newest), 'leaseKeepAlive').ttlsMs).toEqual([5000, 5000, 5000]);
    for (const lease of [old, middle])
      expect(driver.rejected(register('i1', { id: 'i1', port: 7 }, lease))).toMatchObject({
        reason: 'LEASE_MISMATCH',
        metadata: { expected: lease, actual: newest },
      });
    registered(driver, 'i1', newest, { id: 'i1', port: 8 });
    expect(driver.rejected(register('i1', {}, old)).reason).toBe('LEASE_MISMATCH');
    expect(holder(driver)).toBe(newest);
    expect(driver.rebuilt().leaseIds()).toEqual(driver.machine.leaseIds());
  });

  test('the old lease expires without changes and is dropped from the record at the next registration', () => {
    const driver = succeeding();
    registered(driver, 'i1');
    const newest = registered(driver, 'i1');
    driver.clock = 4_000;
    driver.run(keepAlive(newest));
    expect(driver.advance(5_000).changes).toEqual([]);
    expect(driver.machine.leaseIds()).toEqual([newest]);
    registered(driver, 'i1', newest);
    expect(text(driver.machine.range(range(I1)).items[0]?.value ?? new Uint8Array())).not.toContain('formerLeases');
  });

  test('a live old lease can reclaim the instance after the newest registration ends', () => {
    for (const end of [(driver: Driver, lease: string) => driver.run(deregister('i1', lease)), expireNewest]) {
      const driver = succeeding();
      driver.run(putService({ guard: { atLeast: 1, percent: 10 } }));
      const old = registered(driver, 'i1');
      end(driver, registered(driver, 'i1'));
      expect(registered(driver, 'i1', old)).toBe(old);
      expect(holder(driver)).toBe(old);
    }
  });

  function expireNewest(driver: Driver): void {
    const [old = ''] = driver.machine.leaseIds().filter((id) => id !== holder(driver));
    driver.clock = 4_000;
    driver.run(keepAlive(old));
    driver.advance(5_000);
  }

  test('explicitly created leases can take an instance from each other repeatedly', () => {
    const driver = succeeding();
    driver.run(grant('7', 9000));
    driver.run(grant('8', 9000));
    for (const lease of ['7', '8', '7']) {
      registered(driver, 'i1', lease);
      expect(holder(driver)).toBe(lease);
    }
  });

  test('a lease can lose one instance and keep its others', () => {
    const driver = succeeding();
    const both = registered(driver, 'i1');
    registered(driver, 'i2', both);
    const newest = registered(driver, 'i1');
    registered(driver, 'i2', both, { id: 'i2', port: 9 });
    expect(driver.rejected(register('i1', {}, both)).reason).toBe('LEASE_MISMATCH');
    expect(holder(driver)).toBe(newest);
  });
});
