import { once } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { NO_LEASE } from '../../../../src/base/ids.js';
import { instanceKey } from '../../../../src/core/model/registry-keys.js';
import { registryService } from '../../../../src/wire/proto/gen/quorate.js';
import { deregister, register } from '../../../support/registered.js';
import { api, compute, http, replica, users, withMember } from './member.js';

withMember();

const i1 = { ...compute, id: 'i1' };
const list = () => http.call('GET /services/{namespace}/{service}/instances', compute);
const details = () => http.call('GET /services/{namespace}/{service}/instances/{id}', i1);
const setStatus = (status: 'UP' | 'DOWN') =>
  http.call('PUT /services/{namespace}/{service}/instances/{id}/status', {
    ...i1,
    status,
    reason: 'disk',
    author: 'ann',
  });

function setHealth(instance: string, health: 'PASSING' | 'FAILING'): void {
  const lease = replica.machine.leaseOf(instanceKey('prod', 'compute', instance)) ?? NO_LEASE;
  replica.apply({
    kind: 'setHealth',
    ...compute,
    instance,
    health,
    reason: health === 'FAILING' ? '503' : '',
    atMs: Date.now(),
    lease,
  });
}

async function subscribe(subscriber: string, services = ['compute'], metadata = new Metadata()): Promise<void> {
  const stream = api.client.bidi(registryService.watch, metadata).on('error', () => {});
  await once(stream.end({ namespace: 'prod', services, subscriber }), 'data');
}

it('routes to passing instances, and to all if most are failing', async () => {
  for (const port of [1, 2, 3]) {
    register(replica, { id: `i${port}`, port, zone: 'a', checks: [{ tcp: {} }] });
    setHealth(`i${port}`, 'PASSING');
    if (port === 1) setHealth('i1', 'FAILING');
  }
  expect(await list()).toMatchObject({
    summary: {
      called: 2,
      states: { usable: 2, failing: 1 },
      failOpen: false,
      zones: ['a'],
      problem: { id: 'i1', reason: '503' },
    },
    instances: [{ state: 'failing', called: false }, { called: true }, { called: true }],
  });
  setHealth('i2', 'FAILING');
  expect((await list()).summary).toMatchObject({ called: 3, failOpen: true });
  expect((await http.call('GET /changes', {})).changes).toMatchObject([
    { what: 'health', count: 2, ids: ['i1', 'i2'] },
  ]);
});

it('reports the newer instance that replaces one at the same address', async () => {
  register(replica);
  register(replica, { id: 'i0' });
  expect((await details()).instance).toMatchObject({ state: 'replaced', called: false, replacedBy: 'i0' });
  await http.call('DELETE /services/{namespace}/{service}/instances/{id}', { ...compute, id: 'i0' });
  expect((await details()).instance).toMatchObject({ state: 'usable', called: true });
});

it('keeps an instance out of service across a re-registration', async () => {
  register(replica);
  await setStatus('DOWN');
  expect(await details()).toMatchObject({
    lease: { ttlMs: 60_000 },
    history: [{ what: 'status', by: 'ann' }, { what: 'registered' }],
  });
  register(replica);
  expect((await details()).instance).toMatchObject({ state: 'outOfService', reason: 'disk', ownStatus: 'UP' });
  expect(await setStatus('UP')).toMatchObject({ status: 'UP' });
});

it('accepts the settings that it returns, and lists a service that has only settings', async () => {
  const route = '/services/{namespace}/{service}/settings';
  await http.call(`PUT ${route}`, { ...compute, checks: [{ kind: 'http', path: '/ready' }] });
  const { version, ...settings } = await http.call(`GET ${route}`, compute);
  expect(settings.checks).toMatchObject([{ kind: 'http', path: '/ready', rise: 2 }]);
  const again = () => http.call(`PUT ${route}`, { ...compute, ...settings, ifVersion: version });
  await again();
  expect(await http.call(`GET ${route}`, compute)).toEqual({ ...settings, version: 2 });
  await expect(again()).rejects.toMatchObject({ status: 412, reason: 'VERSION_MISMATCH' });
  expect((await http.call('GET /services', {})).services).toMatchObject([{ ...compute, instances: 0 }]);
});

it('returns all instances and reflects every change, and serves stale reads without a quorum', async () => {
  for (let port = 1; port <= 500; port++) register(replica, { id: `i${port}`, port });
  expect((await list()).instances).toHaveLength(500);
  deregister(replica);
  await expect(details()).rejects.toMatchObject({ status: 404, reason: 'INSTANCE_NOT_FOUND' });
  replica.quorum = false;
  expect((await http.call('GET /services', { stale: true })).services).toMatchObject([{ instances: 499 }]);
});

it('lists the subscribers that have not acknowledged a drain yet', async () => {
  const route = '/services/{namespace}/{service}/instances/{id}/drain';
  register(replica);
  await Promise.all([subscribe('web-1'), subscribe('')]);
  const { revision, ...begun } = await http.call(`POST ${route}`, { ...i1, waitMs: 1 });
  expect(begun).toMatchObject({ done: false, subscribers: 1, missing: ['web-1'] });
  expect(await http.call('GET /subscribers/services/{namespace}/{service}', compute)).toMatchObject({
    subscribers: [
      { name: 'web-1', current: false, address: '127.0.0.1' },
      { name: '', current: true },
    ],
    silent: ['n2', 'n3'],
  });
  await api.client.call(registryService.acknowledge, { subscriber: 'web-1', revision });
  expect(await http.call(`GET ${route}`, i1)).toMatchObject({ done: true, missing: [] });
  await api.client.call(registryService.acknowledge, { subscriber: 'web-1', ...(await setStatus('UP')) });
  expect(await http.call(`GET ${route}`, i1)).toMatchObject({ done: false, missing: [] });
});

it('counts subscribers of a whole namespace, and of a service without instances', async () => {
  register(replica);
  await Promise.all([subscribe('all', []), subscribe('one', ['gone'])]);
  expect((await http.call('GET /subscribers/services', {})).services).toMatchObject([
    { service: 'compute', subscribers: 1 },
    { service: 'gone', subscribers: 2 },
  ]);
});

it("does not let a user acknowledge for another user's subscriber", async () => {
  users.enable();
  const [owner, other] = [1, 2].map(() => Metadata.fromHttp2Headers({ token: users.with('service read *').secret }));
  await subscribe('web-1', ['compute'], owner);
  const leave = (as?: Metadata) =>
    api.client.call(registryService.acknowledge, { subscriber: 'web-1', leaving: true }, {}, as);
  expect([(await leave(other)).known, (await leave(owner)).known]).toEqual([false, true]);
});
