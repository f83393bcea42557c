import { expect, it, onTestFinished } from 'vitest';
import { NO_LEASE } from '../../../../src/base/ids.js';
import { startApi } from '../../../server/api-client.js';
import { AuditFixture } from '../../../server/audit/fixture.js';
import { HttpApi } from '../../../support/http-api.js';
import { compute, http, replica, users, withMember } from './member.js';

withMember();

const path = '/services/{namespace}/{service}/instances/{id}';
const name = { ...compute, id: 'c1' };
const instance = { ...name, address: '127.0.0.1', port: 8080 };

function program() {
  const own = http.as(users.with('service register prod/compute').secret);
  return {
    own,
    register: async () => ({ ...name, lease: (await own.call(`PUT ${path}`, instance)).lease }),
    list: async () => (await own.call('GET /services/{namespace}/{service}', compute)).instances,
  };
}

it('takes an instance from registration to exit with only the register permission', async () => {
  users.enable();
  const { own, register, list } = program();
  const held = await register();
  for (let beat = 0; beat < 3; beat++) {
    replica.advance(6_000);
    expect(await own.call(`POST ${path}/renew`, held)).toEqual({ ttlMs: 10_000 });
  }
  const details = { ports: { admin: 9 }, weight: 5, zone: 'a', version: '2', metadata: { tier: 'web' } };
  expect(await own.call(`PUT ${path}`, { ...instance, ...held, ...details })).toMatchObject({ lease: held.lease });
  expect(await list()).toMatchObject([{ id: 'c1', usable: true, ...details }]);
  for (const status of ['DOWN', 'UP'] as const)
    expect(await own.call(`PUT ${path}/status`, { ...held, status })).toMatchObject({ status });
  await own.call(`POST ${path}/drain`, { ...held, waitMs: 1 });
  expect(await list()).toMatchObject([{ status: 'DRAINING', usable: false }]);
  await own.call(`DELETE ${path}`, held);
  expect(await list()).toEqual([]);
  await register();
  expect(await list()).toMatchObject([{ status: 'UP' }]);
});

it("shows a synced instance's origin", async () => {
  const origin = { kind: 'kubernetes', name: 'eu1', id: 'u1' };
  const json = Buffer.from(JSON.stringify({ ...instance, origin }));
  replica.apply({ kind: 'register', ...compute, instance: 'c1', json, lease: NO_LEASE, ttlMs: 10_000 });
  expect((await http.call(`GET ${path}`, name)).instance.origin).toEqual(origin);
});

it('responds to a renewal with 404 when the instance must register again', async () => {
  const { own, register } = program();
  for (const end of [() => replica.advance(11_000), () => own.call(`DELETE ${path}`, name)]) {
    const held = await register();
    await end();
    await expect(own.call(`POST ${path}/renew`, held)).rejects.toMatchObject({ status: 404 });
  }
  const other = { ...(await register()), id: 'other' };
  await expect(own.call(`POST ${path}/renew`, other)).rejects.toMatchObject({ reason: 'INSTANCE_NOT_FOUND' });
});

it('keeps a replaced process from changing its successor', async () => {
  const { own, register, list } = program();
  const old = await register();
  await own.call(`PUT ${path}`, { ...instance, port: 8081 });
  for (const route of [`POST ${path}/renew`, `POST ${path}/drain`, `DELETE ${path}`] as const)
    await expect(own.call(route, old)).rejects.toMatchObject({ reason: 'LEASE_MISMATCH' });
  expect(await list()).toMatchObject([{ usable: true }]);
});

it("keeps an operator's override when the instance reports UP", async () => {
  const { own, register } = program();
  const held = await register();
  await http.call(`PUT ${path}/status`, { ...name, status: 'DOWN' });
  expect(await own.call(`PUT ${path}/status`, { ...held, status: 'UP' })).toMatchObject({ status: 'DOWN' });
});

it('rejects invalid requests and changes nothing', async () => {
  const { own, register } = program();
  const held = await register();
  const { revision } = replica.machine;
  const invalid = { status: 400, reason: expect.stringMatching(/^INVALID_/) };
  for (const bad of [
    { port: 65_536 },
    { port: 2 ** 32 + 80 },
    { address: '' },
    { ttlMs: 0 },
    { ...held, ttlMs: 5_000 },
  ])
    await expect(own.call(`PUT ${path}`, { ...instance, ...bad })).rejects.toMatchObject(invalid);
  for (const bad of [{ lease: '' }, { lease: 'xyz' }, { lease: '0' }, { author: 'ann' }])
    await expect(own.call(`POST ${path}/drain`, { ...held, ...bad })).rejects.toMatchObject(invalid);
  expect(replica.machine.revision).toBe(revision);
});

it("audits changes and an attempt to renew another team's lease, but no ordinary renewal", async () => {
  const log = new AuditFixture();
  log.users.enable();
  const api = await startApi(undefined, { audit: log.audit }, log.replica);
  onTestFinished(() => api.stop());
  const teamOf = (service: string) =>
    new HttpApi(`127.0.0.1:${api.server.port}`).as(log.users.with(`service register prod/${service}`).secret);
  const [own, other] = [teamOf('compute'), teamOf('other')];
  const held = { ...name, lease: (await own.call(`PUT ${path}`, instance)).lease };
  await own.call(`POST ${path}/renew`, held);
  await expect(other.call(`POST ${path}/renew`, { ...held, service: 'other' })).rejects.toMatchObject({
    reason: 'LEASE_NOT_FOUND',
  });
  await own.call(`POST ${path}/drain`, { ...held, waitMs: 1 });
  await own.call(`DELETE ${path}`, held);
  expect(await log.summaries()).toEqual([
    'user1: service register prod/compute c1 ok',
    expect.stringMatching(/^user2: lease renew .*PERMISSION_DENIED/),
    'user1: service status prod/compute c1 DRAINING ok',
    'user1: service deregister prod/compute c1 ok',
  ]);
});

it('keeps an instance in service until its last worker has drained', async () => {
  const { own, register, list } = program();
  const [older, newer] = [await register(), await register()];
  replica.advance(3_000);
  await own.call(`POST ${path}/renew`, older);
  expect(await own.call(`POST ${path}/drain`, newer)).toMatchObject({ done: true });
  await own.call(`DELETE ${path}`, newer);
  expect(await list()).toMatchObject([{ usable: true }]);
  await own.call(`POST ${path}/drain`, { ...older, waitMs: 1 });
  expect(await list()).toMatchObject([{ usable: false }]);
});
