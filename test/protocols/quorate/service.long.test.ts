import { afterEach, beforeEach, expect, test } from 'vitest';
import { Code } from '../../../src/base/errors.js';
import { type InstanceIn, registryService, type ServiceSettingsIn } from '../../../src/wire/proto/gen/quorate.js';
import { type Api, startApi } from '../../server/api-client.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const { getService, putService, register, deregister, setStatus, listInstances } = registryService;
const name = { namespace: 'prod', name: 'compute' };

const put = (settings: ServiceSettingsIn = {}, request: object = {}) =>
  api.client.call(putService, { settings: { ...name, ...settings }, ...request });
const get = () => api.client.call(getService, name);
const add = (id: string, change: InstanceIn = {}) =>
  api.client.call(register, {
    instance: { namespace: 'prod', service: 'compute', id, address: '10.0.0.1', port: 1, ...change },
    ttlMs: 5_000,
  });

const byDefault = { off: false, percent: 50, atLeast: 3, windowMs: 30_000, holdMs: 600_000 };

test('an unknown service has default settings and no instances', async () => {
  expect(await get()).toMatchObject({
    settings: { ...name, guard: byDefault, policy: 'weighted_round_robin', checks: [], version: 0 },
    statuses: {},
    healths: {},
    ended: 0,
    guardingSinceMs: 0,
  });
});

test('settings are returned with their version and with defaults for omitted fields', async () => {
  const checks = [{ http: { path: '/up' }, fall: 1 }];
  expect((await put({ guard: { percent: 20 }, policy: 'least_request', checks }, { ifVersion: 0 })).version).toBe(1);
  expect((await get()).settings).toMatchObject({
    ...name,
    guard: { ...byDefault, percent: 20 },
    policy: 'least_request',
    checks: [{ kind: 'http', http: { path: '/up' }, port: 0, intervalMs: 10_000, timeoutMs: 2_000, rise: 2, fall: 1 }],
    version: 1,
  });
  expect(await api.client.failure(putService, { settings: name, ifVersion: 0 })).toMatchObject({
    code: Code.FAILED_PRECONDITION,
    reason: 'VERSION_MISMATCH',
    metadata: { namespace: 'prod', name: 'compute', expected: '0', actual: '1' },
  });
  expect((await put({}, { ifVersion: 1 })).version).toBe(2);
  expect((await get()).settings).toMatchObject({ guard: byDefault, checks: [], version: 2 });
});

test('a retry with the same request ID changes the settings once', async () => {
  await put({}, { requestId: 'r1' });
  expect((await put({}, { requestId: 'r1' })).version).toBe(1);
});

test('a service reports counts by status and health, ended instances, and when self-preservation began', async () => {
  await put({ checks: [{ tcp: {} }], guard: { atLeast: 2 } });
  for (const id of ['a', 'b', 'c']) await add(id);
  await api.client.call(setStatus, { namespace: 'prod', service: 'compute', id: 'a', status: 2, reason: 'deploy' });
  expect(await get()).toMatchObject({ statuses: { DRAINING: 1, UP: 2 }, healths: { UNCHECKED: 3 }, ended: 0 });
  // Self-preservation makes an instance suspect only if it was in service.
  await put({ guard: { atLeast: 2 } });
  for (const id of ['b', 'c']) await add(id);
  api.replica.advance(5_001);
  const held = await get();
  expect([held.statuses, held.healths, held.ended]).toEqual([{ UP: 2 }, { SUSPECT: 2 }, 0]);
  expect(held.guardingSinceMs).toBeGreaterThan(0);
  await put({ guard: { off: true } });
  expect(await get()).toMatchObject({ statuses: {}, healths: {}, guardingSinceMs: 0 });
  await put();
  await add('d');
  api.replica.advance(5_001);
  expect(await get()).toMatchObject({ statuses: {}, ended: 1 });
});

test('incrementally maintained counts match a full recount', async () => {
  const services = ['compute', 'compute2'];
  const ids = ['a', 'b', 'c', 'd', 'e'];
  const pick = <T>(list: readonly T[], turn: number): T => list[turn % list.length] as T;
  for (let turn = 0; turn < 150; turn++) {
    const ref = { namespace: 'prod', service: pick(services, turn * 7), id: pick(ids, turn * 11 + (turn >> 3)) };
    if (turn % 3 > 0) await add(ref.id, { service: ref.service });
    else if (turn % 2 > 0) await api.client.failure(deregister, ref).catch(() => undefined);
    else await api.client.call(setStatus, { ...ref, status: pick([1, 2, 3, 4] as const, turn) }).catch(() => undefined);
    if (turn % 40 === 39) api.replica.advance(3_000);
    for (const service of services) {
      const { instances, header } = await api.client.call(listInstances, { namespace: 'prod', service });
      const found = await api.client.call(getService, { namespace: 'prod', name: service });
      const count = (status: number) => instances.filter((instance) => instance.status === status).length;
      const expected = { UP: count(1), DRAINING: count(2), DOWN: count(3), STARTING: count(4) };
      expect({ UP: 0, DRAINING: 0, DOWN: 0, STARTING: 0, ...found.statuses }).toEqual(expected);
      expect(found.header?.revision).toBe(header?.revision);
    }
  }
  // The internal watch that maintains the counts is not counted as a client watch.
  expect(api.replica.hub.size).toBe(0);
});

test('a status is returned with its reason and time', async () => {
  await add('a');
  const before = Date.now();
  const ref = { namespace: 'prod', service: 'compute', id: 'a' };
  await api.client.call(setStatus, { ...ref, status: 4, reason: 'warming up' });
  const { instances } = await api.client.call(listInstances, { namespace: 'prod', service: 'compute' });
  expect(instances[0]).toMatchObject({ status: 4, statusReason: 'warming up', health: 1 });
  expect(instances[0]?.statusChangedAtMs).toBeGreaterThanOrEqual(before);
  expect(await api.client.failure(setStatus, { ...ref, status: 4, reason: 'x'.repeat(257) })).toMatchObject({
    reason: 'INVALID_FIELD',
    metadata: { field: 'reason' },
  });
});

test.each<[string, ServiceSettingsIn]>([
  ['settings.namespace', { namespace: 'a b' }],
  ['settings.name', { name: '' }],
  ['settings.guard.percent', { guard: { percent: 101 } }],
  ['settings.guard.at_least', { guard: { atLeast: 10_001 } }],
  ['settings.guard.window_ms', { guard: { windowMs: 999 } }],
  ['settings.guard.hold_ms', { guard: { holdMs: 86_400_001 } }],
  ['settings.policy', { policy: 'best' }],
  ['settings.checks[0]', { checks: [{}] }],
])('an invalid %s is rejected', async (field, settings) => {
  expect(await api.client.failure(putService, { settings: { ...name, ...settings } })).toMatchObject({
    code: Code.INVALID_ARGUMENT,
    metadata: { field },
  });
});
