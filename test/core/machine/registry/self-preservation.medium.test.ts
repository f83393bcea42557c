import { expect, test } from 'vitest';
import { limits } from '../../../../src/base/limits.js';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import {
  bytes,
  deregister,
  keepAlive,
  leaseId,
  put,
  putService,
  range,
  register,
  revoke,
  setHealth,
  setStatus,
  text,
} from '../builders.js';
import { Driver, WALL } from '../driver.js';

const TTL = 5_000;
const ROOT = '/quorate/registry/prod/web/';

/** Registers each instance with its own lease and returns the leases by instance ID. */
function fleet(driver: Driver, ...ids: string[]): Record<string, string> {
  return Object.fromEntries(ids.map((id) => [id, driver.ok(register(id, { id }, ''), 'register').lease]));
}

/** Returns the health of the listed instances by ID. */
function listed(driver: Driver): Record<string, unknown> {
  const { items } = driver.machine.range(range(ROOT, '/quorate/registry/prod/web0'));
  return Object.fromEntries(items.map((item) => [item.key.slice(ROOT.length), fields(item.value).health]));
}

function fields(value: Uint8Array): Record<string, unknown> {
  return JSON.parse(text(value)) as Record<string, unknown>;
}

function keysUnder(driver: Driver, root: string): number {
  return driver.machine.range(range(root, `${root.slice(0, -1)}0`)).count;
}

/** Registers ten instances and lets six of them expire. Returns all ten leases. */
function expireMajority(driver: Driver): Record<string, string> {
  const leases = fleet(driver, 'a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j');
  driver.clock = 4_000;
  driver.run(keepAlive(...['g', 'h', 'i', 'j'].map((id) => leases[id] ?? '')));
  driver.advance(TTL);
  driver.run(keepAlive(...['g', 'h', 'i', 'j'].map((id) => leases[id] ?? '')));
  return leases;
}

test('an expired instance is unlisted, remembered for the window, and then forgotten', () => {
  const driver = new Driver();
  fleet(driver, 'a', 'b');
  const { changes } = driver.advance(TTL);
  expect(listed(driver)).toEqual({});
  expect(changes.map((one) => one.changes.map(({ current }) => [current.key, current.deleted]))).toEqual([
    [
      ['/quorate/guard/prod/web/a', false],
      [`${ROOT}a`, true],
    ],
    [
      ['/quorate/guard/prod/web/b', false],
      [`${ROOT}b`, true],
    ],
  ]);
  expect(driver.machine.service('prod', 'web')).toMatchObject({ listed: 0, suspects: 0, ended: 2 });
  driver.advance(TTL + 29_999);
  expect(keysUnder(driver, '/quorate/guard/')).toBe(2);
  driver.advance(TTL + 30_000);
  expect(driver.machine.service('prod', 'web')).toBeUndefined();
  expect(driver.machine.status()).toMatchObject({ keys: 0, leases: 0 });
});

test('six of ten instances that expire at once stay listed as SUSPECT, with their lease, a reason and a time', () => {
  const driver = new Driver();
  const leases = expireMajority(driver);
  expect(listed(driver)).toEqual({
    ...Object.fromEntries(['a', 'b', 'c', 'd', 'e', 'f'].map((id) => [id, 'SUSPECT'])),
    ...Object.fromEntries(['g', 'h', 'i', 'j'].map((id) => [id, 'PASSING'])),
  });
  const item = driver.machine.range(range(`${ROOT}f`)).items[0];
  expect(item && fields(item.value)).toEqual({
    id: 'f',
    lease: leases.f,
    health: 'SUSPECT',
    healthReason: 'its lease of 5000 ms was not renewed, as those of most of its service',
    healthChangedAtMs: String(WALL + TTL),
  });
  expect(driver.machine.service('prod', 'web')).toMatchObject({ listed: 10, suspects: 6, ended: 0 });
  expect(keysUnder(driver, '/quorate/guard/')).toBe(0);
});

test('relists earlier expired instances in the revision that crosses the threshold', () => {
  const driver = new Driver();
  fleet(driver, 'a', 'b', 'c');
  const { changes } = driver.advance(TTL);
  expect(changes).toHaveLength(3);
  const put = changes[2]?.changes.filter(({ current }) => !current.deleted).map(({ current }) => current.key);
  expect(put?.sort()).toEqual([`${ROOT}a`, `${ROOT}b`, `${ROOT}c`]);
  const gone = changes[2]?.changes.filter(({ current }) => current.deleted).map(({ current }) => current.key);
  expect(gone).toHaveLength(2);
  for (const key of gone ?? []) expect(key).toContain('/quorate/guard/prod/web/');
  expect(listed(driver)).toEqual({ a: 'SUSPECT', b: 'SUSPECT', c: 'SUSPECT' });
});

test('does not activate for exactly half of the instances, or for fewer than the minimum', () => {
  const half = new Driver();
  const leases = fleet(half, 'a', 'b', 'c', 'd', 'e', 'f');
  half.clock = 4_000;
  half.run(keepAlive(...['d', 'e', 'f'].map((id) => leases[id] ?? '')));
  half.advance(TTL);
  expect(listed(half)).toEqual({ d: 'PASSING', e: 'PASSING', f: 'PASSING' });
  const few = new Driver();
  fleet(few, 'a', 'b');
  few.advance(TTL);
  expect(listed(few)).toEqual({});
});

test('a rolling deployment that never deregisters does not activate self-preservation', () => {
  const driver = new Driver();
  let leases = fleet(driver, 'a0', 'b0', 'c0', 'd0', 'e0');
  for (let round = 1; round <= 20; round++) {
    const [oldest = ''] = Object.keys(leases);
    leases = Object.fromEntries(Object.entries(leases).filter(([id]) => id !== oldest));
    Object.assign(leases, fleet(driver, `n${round}`));
    for (let step = 0; step < 10; step++) {
      driver.clock += 1_000;
      driver.run(keepAlive(...Object.values(leases)));
      expect(Object.values(listed(driver)), `round ${round}`).not.toContain('SUSPECT');
    }
  }
  expect(Object.keys(listed(driver)).sort()).toEqual(Object.keys(leases).sort());
});

test('never preserves deregistered or revoked instances', () => {
  const driver = new Driver();
  const leases = fleet(driver, 'a', 'b', 'c', 'd', 'e', 'f');
  for (const id of ['a', 'b', 'c']) driver.run(deregister(id, leases[id]));
  for (const id of ['d', 'e', 'f']) driver.run(revoke(leases[id] ?? ''));
  expect(listed(driver)).toEqual({});
  expect(keysUnder(driver, '/quorate/guard/')).toBe(0);
});

test('an owner can deregister a suspect instance with its expired lease, but not with another lease', () => {
  const driver = new Driver();
  const leases = expireMajority(driver);
  expect(driver.rejected(deregister('a', leases.b)).reason).toBe('LEASE_MISMATCH');
  driver.ok(deregister('a', leases.a), 'deregister');
  driver.ok(deregister('b'), 'deregister');
  expect(Object.keys(listed(driver))).not.toContain('a');
  expect(driver.machine.service('prod', 'web')).toMatchObject({ listed: 8, suspects: 4 });
});

test('an owner can deregister an expired, unlisted instance so that it is never relisted', () => {
  const driver = new Driver();
  const leases = fleet(driver, 'a', 'b', 'c');
  driver.clock = 4_000;
  driver.run(keepAlive(leases.c ?? ''));
  driver.advance(TTL);
  expect(driver.rejected(deregister('a', leases.b)).reason).toBe('LEASE_MISMATCH');
  driver.ok(deregister('a', leases.a), 'deregister');
  driver.advance(9_000);
  expect(listed(driver)).toEqual({});
});

test('registering again clears the suspect or expired state', () => {
  const driver = new Driver();
  expireMajority(driver);
  fleet(driver, 'a');
  expect(listed(driver)).toMatchObject({ a: 'PASSING', b: 'SUSPECT' });
  const other = new Driver();
  fleet(other, 'a', 'b');
  other.advance(TTL);
  fleet(other, 'a');
  expect(other.machine.service('prod', 'web')).toMatchObject({ listed: 1, ended: 1 });
});

test('ends one window after enough instances recover, or immediately if all recover', () => {
  const driver = new Driver();
  const leases = expireMajority(driver);
  const alive = ['g', 'h', 'i', 'j'].map((id) => leases[id] ?? '');
  alive.push(...Object.values(fleet(driver, 'a')));
  const recovered = driver.clock;
  while (driver.clock < recovered + 29_000) {
    driver.clock += 1_000;
    driver.run(keepAlive(...alive));
  }
  expect(listed(driver)).toMatchObject({ a: 'PASSING', b: 'SUSPECT' });
  driver.clock = recovered + 30_000;
  driver.run(keepAlive(...alive));
  expect(Object.keys(listed(driver))).toEqual(['a', 'g', 'h', 'i', 'j']);
  const all = new Driver();
  expireMajority(all);
  fleet(all, 'a', 'b', 'c', 'd', 'e', 'f');
  expect(all.machine.service('prod', 'web')).toMatchObject({ listed: 10, suspects: 0, ended: 0 });
  expect(all.machine.leaseIds()).toHaveLength(10);
});

test('while active, marks newly expired instances as suspect immediately', () => {
  const driver = new Driver();
  expireMajority(driver);
  driver.advance(driver.clock + TTL);
  expect(new Set(Object.values(listed(driver)))).toEqual(new Set(['SUSPECT']));
  expect(Object.keys(listed(driver))).toHaveLength(10);
});

test('removes suspect instances after the hold time', () => {
  const driver = new Driver();
  expireMajority(driver);
  driver.advance(TTL + 599_999);
  expect(Object.keys(listed(driver))).toHaveLength(10);
  driver.advance(TTL + 600_000);
  expect(Object.keys(listed(driver))).toHaveLength(4);
  driver.advance(TTL + 1_200_000);
  expect(driver.machine.status()).toMatchObject({ keys: 0, leases: 0 });
});

test('service settings control the percentage, minimum, window and hold time, and can disable self-preservation', () => {
  const driver = new Driver();
  driver.run(putService({ guard: { percent: 10, atLeast: 1, windowMs: '2000', holdMs: '7000' } }));
  fleet(driver, 'a');
  driver.advance(TTL);
  expect(listed(driver)).toEqual({ a: 'SUSPECT' });
  driver.advance(TTL + 7_000);
  expect(listed(driver)).toEqual({});
  driver.run(putService({ guard: { off: true } }));
  fleet(driver, 'a', 'b', 'c', 'd');
  driver.advance(driver.clock + TTL);
  expect(listed(driver)).toEqual({});
  expect(keysUnder(driver, '/quorate/guard/')).toBe(0);
});

test('disabling self-preservation drops suspect and remembered instances', () => {
  const few = new Driver();
  fleet(few, 'a', 'b');
  few.advance(TTL);
  few.run(putService({ guard: { off: true } }));
  expect(few.machine.status()).toMatchObject({ keys: 1, leases: 0 });
  const driver = new Driver();
  expireMajority(driver);
  driver.run(putService({ guard: { off: true } }));
  expect(Object.keys(listed(driver))).toEqual(['g', 'h', 'i', 'j']);
});

test('a suspect instance accepts status changes but ignores health check results', () => {
  const driver = new Driver();
  driver.run(putService({ checks: [{ tcp: {} }] }));
  const leases = expireMajority(driver);
  const hold = driver.machine.range(range(`${ROOT}a`)).items[0]?.lease ?? '';
  for (const lease of [leases.a ?? '', hold]) driver.run(setHealth('a', 'PASSING', lease));
  driver.run(setStatus('a', 'DRAINING'));
  const item = driver.machine.range(range(`${ROOT}a`)).items[0];
  expect(item && fields(item.value)).toMatchObject({ status: 'DRAINING', health: 'SUSPECT', lease: leases.a });
});

test('a preserved instance that was failing stays FAILING until it registers again', () => {
  const driver = new Driver();
  driver.run(putService({ checks: [{ tcp: {} }] }));
  const leases = fleet(driver, 'a', 'b', 'c');
  driver.run(setHealth('a', 'FAILING', leases.a ?? '', 'refused'));
  driver.advance(TTL);
  expect(listed(driver)).toEqual({ a: 'FAILING', b: 'SUSPECT', c: 'SUSPECT' });
  const item = driver.machine.range(range(`${ROOT}a`)).items[0];
  expect(item && fields(item.value)).toMatchObject({
    lease: leases.a,
    healthReason: 'refused',
    healthChangedAtMs: '8',
  });
  for (const lease of [leases.a ?? '', item?.lease ?? '']) driver.run(setHealth('a', 'PASSING', lease));
  driver.run(putService({}));
  expect(listed(driver)).toEqual({ a: 'FAILING', b: 'SUSPECT', c: 'SUSPECT' });
  driver.run(register('a', { id: 'a' }, ''));
  expect(listed(driver)).toMatchObject({ a: 'PASSING' });
});

test('clients cannot renew or use internal leases', () => {
  const driver = new Driver();
  expireMajority(driver);
  const hold = driver.machine.range(range(`${ROOT}a`)).items[0]?.lease ?? leaseId('');
  expect(driver.ok(keepAlive(hold), 'leaseKeepAlive').ttlsMs).toEqual([0]);
  expect(driver.rejected(put('mine', '1', { lease: hold })).reason).toBe('LEASE_NOT_FOUND');
  expect(driver.rejected(register('x', {}, hold)).reason).toBe('LEASE_NOT_FOUND');
});

test('preserves many instances on one lease, in revisions small enough for a watch', () => {
  const driver = new Driver();
  const first = driver.ok(register('i000', { id: 'i000' }, ''), 'register').lease;
  const ids = Array.from({ length: 300 }, (_, i) => `i${String(i).padStart(3, '0')}`);
  for (const id of ids) driver.run(register(id, { id }, first));
  const other = { kind: 'register', namespace: 'prod', service: 'zeta', ttlMs: TTL, lease: leaseId(first) } as const;
  for (const id of ['x', 'y', 'z']) driver.run({ ...other, instance: id, json: bytes('{}') });
  let largest = 0;
  driver.advance(TTL);
  for (;;) {
    for (const { changes } of driver.last?.changes ?? [])
      largest = Math.max(
        largest,
        changes.filter(({ current }) => current.key.startsWith(ROOT) && !current.deleted).length,
      );
    if (!driver.machine.status().backlog) break;
    expect(driver.rebuilt().service('prod', 'web')).toEqual(driver.machine.service('prod', 'web'));
    driver.requests([]);
  }
  expect(largest).toBe(limits.instancesPerRevision);
  expect(Object.keys(listed(driver))).toEqual(ids);
  expect(driver.machine.service('prod', 'web')).toMatchObject({ suspects: 300, ended: 0 });
  expect(driver.machine.service('prod', 'zeta')).toMatchObject({ suspects: 3, ended: 0 });
});

test('many instances on one lease stay listed in every revision while they are marked in batches', () => {
  const driver = new Driver();
  driver.level = replaySince.deferredSelfPreservation;
  const lease = driver.ok(register('i0000', { id: 'i0000' }, ''), 'register').lease;
  const ids = Array.from({ length: 1_500 }, (_, i) => `i${String(i).padStart(4, '0')}`);
  driver.requests(ids.map((id) => ({ command: register(id, { id }, lease), requestId: '' })));
  driver.run(put('raw', '1', { lease }));
  const before = driver.machine.revision;
  const { changes } = driver.advance(TTL);
  expect(driver.machine.status().backlog).toBe(false);
  expect(changes).toHaveLength(Math.ceil(ids.length / limits.instancesPerRevision));
  for (const { revision, changes: ofRevision } of changes) {
    const { items, count } = driver.machine.range(range(ROOT, '/quorate/registry/prod/web0', { revision }));
    expect(count).toBe(ids.length);
    const suspects = items.filter(({ value }) => fields(value).health === 'SUSPECT');
    expect(suspects).toHaveLength(Math.min(ids.length, (revision - before) * limits.instancesPerRevision));
    expect(ofRevision.length).toBeLessThanOrEqual(limits.instancesPerRevision + 1);
  }
  expect(driver.machine.range(range('raw', undefined, { revision: changes[0]?.revision })).count).toBe(0);
  expect(driver.machine.lease(lease)).toBeUndefined();
  expect(driver.machine.service('prod', 'web')).toEqual(driver.rebuilt().service('prod', 'web'));
  expect(driver.machine.service('prod', 'web')).toMatchObject({ listed: 1_500, suspects: 1_500, ended: 0 });
});

test('relists many instances across several revisions and entries, and survives restarts in between', () => {
  const driver = new Driver(0, { ...limits, expiriesPerEntry: 100 });
  const ids = Array.from({ length: 500 }, (_, i) => `i${String(i).padStart(3, '0')}`);
  driver.requests(ids.map((id) => ({ command: register(id, { id }, ''), requestId: '' })));
  driver.advance(TTL);
  let entries = 0;
  let largest = 0;
  for (; driver.machine.status().backlog && entries < 50; entries++) {
    driver.requests([]);
    for (const { changes } of driver.last?.changes ?? []) largest = Math.max(largest, changes.length);
    expect(driver.rebuilt().service('prod', 'web')).toEqual(driver.machine.service('prod', 'web'));
  }
  expect(entries).toBeGreaterThan(5);
  expect(largest).toBeLessThan(200);
  expect(Object.keys(listed(driver))).toEqual(ids);
  expect(new Set(Object.values(listed(driver)))).toEqual(new Set(['SUSPECT']));
  driver.advance(700_000);
  while (driver.machine.status().backlog) driver.requests([]);
  expect(driver.machine.status()).toMatchObject({ keys: 0, leases: 0 });
});

test.each([
  [replaySince.partitionHolds, [], { a: 'SUSPECT', b: 'SUSPECT' }],
  [replaySince.partitionHolds, ['b'], { b: 'PASSING' }],
  [replaySince.partitionHolds - 1, [], {}],
])('during a partition at level %i, with %j alive, a small service lists %j', (level, alive, expected) => {
  const driver = new Driver();
  driver.level = level;
  driver.partitioned = true;
  const leases = fleet(driver, 'a', 'b');
  driver.clock = 4_000;
  for (const id of alive) driver.run(keepAlive(leases[id] ?? ''));
  driver.advance(TTL);
  expect(listed(driver)).toEqual(expected);
});

test.each([
  [replaySince.exportExpiry, 'kubernetes', 0],
  [replaySince.exportExpiry, 'other', 3],
  [replaySince.exportExpiry - 1, 'kubernetes', 3],
])('at level %i, of three expired instances with the origin %s, %i stay listed', (level, kind, count) => {
  const driver = new Driver();
  driver.level = level;
  let lease = '';
  for (const id of ['a', 'b', 'c'])
    lease = driver.ok(register(id, { id, origin: { kind, name: 'eu1' } }, lease), 'register').lease;
  driver.advance(TTL);
  expect(Object.values(listed(driver))).toEqual(Array(count).fill('SUSPECT'));
});
