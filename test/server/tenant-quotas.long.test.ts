/** Each protocol's response to a tenant quota. The rules are tested in test/core/machine/quotas. */

import { expect, onTestFinished, test } from 'vitest';
import { Code } from '../../src/base/errors.js';
import { connect } from '../../src/client/index.js';
import { kvService, leaseService } from '../../src/wire/proto/gen/etcd.js';
import { instance } from '../protocols/eureka/rest.js';
import { startMember as startNacos } from '../protocols/nacos/member.js';
import { startMember } from '../protocols/zookeeper/fixture.js';

async function start() {
  const member = await startMember();
  const client = connect({ endpoints: [member.address] });
  onTestFinished(() => client.close());
  const http = async (method: string, path: string, body?: object | string, token?: string) => {
    const response = await fetch(`http://${member.address}${path}`, {
      method,
      headers: { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) },
      body: typeof body === 'object' ? JSON.stringify(body) : body,
    });
    return { status: response.status, text: await response.text() };
  };
  return { ...member, client, http };
}

const forbidden = (text: string) => ({ status: 403, text: expect.stringContaining(text) });

test('the client and the HTTP API set, change, list and remove quotas', async () => {
  const { client, http } = await start();
  const prod = { scope: 'namespace', name: 'prod' } as const;
  await client.config.put({ namespace: 'prod', key: 'a' }, '1');
  await client.quotas.set(prod, { bytes: 2 ** 40, instances: 0 });
  await http('PUT', '/api/v1/quotas/namespace', { name: 'prod/', limits: { documents: 1 } });
  expect((await client.quotas.set(prod, { bytes: null })).limits).toEqual({ documents: 1, instances: 0 });
  expect(await client.quotas.list()).toMatchObject([{ ...prod, used: { documents: 1, instances: 0 } }]);
  await expect(client.config.put({ namespace: 'prod', key: 'b' }, '1')).rejects.toMatchObject({
    reason: 'QUOTA_EXCEEDED',
    message: expect.stringContaining('the documents quota of namespace "prod" is 1'),
  });

  for (const [scope, body] of [
    ['team', { name: 'a', limits: { bytes: 1 } }],
    ['prefix', { name: 'a', limits: { leases: 1 } }],
    ['prefix', { name: 'a/*', limits: { bytes: 1 } }],
    ['namespace', { name: '', limits: { bytes: 1 } }],
    ['anonymous', { name: 'a', limits: { leases: 1 } }],
    ['anonymous', { limits: { leases: -1 } }],
    ['anonymous', { unset: ['memory'] }],
    ['anonymous', {}],
  ] as const)
    expect((await http('PUT', `/api/v1/quotas/${scope}`, body)).status, JSON.stringify(body)).toBe(400);
  await client.quotas.remove(prod);
  await expect(client.quotas.remove(prod)).rejects.toMatchObject({ reason: 'QUOTA_NOT_FOUND' });
  expect(JSON.parse((await http('GET', '/api/v1/quotas')).text)).toEqual({ quotas: [] });
});

test('etcd clients get an error that is not NOSPACE', async () => {
  const { client, api, replica } = await start();
  await client.quotas.set({ scope: 'prefix', name: '/a/' }, { bytes: 1_200_000 });
  await client.quotas.set({ scope: 'anonymous' }, { leases: 0 });
  const put = { key: Buffer.from('/a/k'), value: Buffer.alloc(500_000) };
  for (let i = 0; i < 2; i++) await api.client.call(kvService.put, put);
  expect(await api.client.failure(kvService.put, put)).toMatchObject({
    code: Code.RESOURCE_EXHAUSTED,
    text: expect.stringMatching(/^etcdserver: quota exceeded: the bytes quota of key prefix "\/a\/" is 1.1 MiB/),
  });
  expect((await api.client.failure(leaseService.leaseGrant, { TTL: 5 })).text).toContain('leases quota of anonymous');
  expect(replica.alarms).toEqual([]);
});

test('Consul clients cannot add, but can maintain and remove', async () => {
  const { client, http, replica } = await start();
  const put = (path: string, body?: object | string) => http('PUT', `/v1/${path}`, body);
  const service = (Name: string) => ({ Name, Check: { CheckID: Name, TTL: '10s', Status: 'passing' } });
  await put('agent/service/register', service('web'));
  const { ID } = JSON.parse((await put('session/create', {})).text);
  await put(`kv/lock?acquire=${ID}`, 'me');
  await client.quotas.set({ scope: 'anonymous' }, { sessions: 1, leases: 0 });
  expect(await put('session/create', {})).toEqual(forbidden('sessions quota of anonymous callers is 1'));
  expect(await put('agent/service/register', service('db'))).toEqual(forbidden('leases quota'));
  await client.quotas.set({ scope: 'prefix', name: '' }, { bytes: 0 });
  await client.quotas.set({ scope: 'default-namespace' }, { bytes: 0, instances: 1 });
  const { revision } = replica.machine;
  expect(await put('kv/a', 'x')).toEqual(forbidden('bytes quota of key prefix ""'));
  expect(await put('txn', [{ KV: { Verb: 'set', Key: 'a', Value: 'eA==' } }])).toEqual(forbidden('bytes quota'));
  expect(await put('agent/service/register', { Name: 'db' })).toEqual(forbidden('instances quota'));
  expect(await put('catalog/register', { Node: 'n', Address: '10.0.0.1' })).toEqual(forbidden('bytes quota'));
  expect(await put('event/fire/e', 'x')).toEqual(forbidden('bytes quota'));
  expect(replica.machine.revision).toBe(revision);

  replica.advance(20_000);
  for (const [path, body] of [
    ['agent/check/pass/web?note=fine'],
    ['agent/service/register', service('web')],
    ['agent/service/maintenance/web?enable=true'],
    [`session/renew/${ID}`],
    [`kv/lock?release=${ID}`, 'me'],
    [`session/destroy/${ID}`],
    ['agent/service/deregister/web'],
  ] as const)
    expect(await put(path, body), path).toMatchObject({ status: 200 });
  expect((await http('DELETE', '/v1/kv/lock')).status).toBe(200);
});

test('an existing instance cannot grow or be rewritten far beyond a byte quota', async () => {
  const { client, replica } = await start();
  const data = { namespace: 'prod', service: 'web', id: 'a', address: 'h', port: 1 };
  const large = { metadata: { a: 'x'.repeat(10_000) } };
  const registration = await client.registry.register(data);
  await client.quotas.set({ scope: 'namespace', name: 'prod' }, { bytes: 12_000 });
  for (const port of [2, 3]) await registration.update({ ...large, port });
  await expect(registration.update({ port: 4 })).rejects.toMatchObject({ reason: 'QUOTA_EXCEEDED' });
  expect(registration.instance.port).toBe(3);
  expect(replica.machine.usage.namespaces.get('prod')?.bytes).toBeLessThan(24_000);

  await client.quotas.set({ scope: 'namespace', name: 'prod' }, { bytes: 0 });
  await registration.update({ metadata: {} });
  await registration.update({ address: 'a-longer-name' });
  await expect(registration.update({ metadata: { a: 'x'.repeat(1_000) } })).rejects.toThrow('bytes quota');
});

test('Consul checks that are added to an existing service count toward the quotas', async () => {
  const { client, http } = await start();
  const put = (path: string, body?: object) => http('PUT', `/v1/agent/${path}`, body);
  const addCheck = (Name: string) => put('check/register', { Name, ServiceID: 'web', TTL: '1m', Status: 'passing' });
  await put('service/register', { Name: 'web' });
  await client.quotas.set({ scope: 'anonymous' }, { leases: 1 });
  expect((await addCheck('a')).status).toBe(200);
  expect(await addCheck('b')).toEqual(forbidden('leases quota'));
  await client.quotas.set({ scope: 'default-namespace' }, { bytes: 0 });
  expect(await addCheck('b')).toEqual(forbidden('bytes quota'));
  expect(await put('service/register', { Name: 'web', Tags: ['x'.repeat(900)] })).toEqual(forbidden('bytes quota'));
  expect((await addCheck('a')).status).toBe(200);
  for (const path of [`check/warn/a?note=${'x'.repeat(900)}`, 'maintenance?enable=true', 'check/deregister/a'])
    expect((await put(path)).status, path).toBe(200);
});

test('Eureka clients cannot add an instance, but can renew, register again and cancel', async () => {
  const { client, http } = await start();
  const register = (id: string) => http('POST', '/eureka/apps/WEB', { instance: instance('WEB', id) });
  await client.quotas.set({ scope: 'namespace', name: 'default' }, { instances: 1 });
  await client.quotas.set({ scope: 'anonymous' }, { leases: 1 });
  expect((await register('a')).status).toBe(204);
  expect(await register('b')).toEqual(forbidden('instances quota of namespace "default"'));
  expect((await register('a')).status).toBe(204);
  for (const method of ['PUT', 'DELETE']) expect((await http(method, '/eureka/apps/WEB/a')).status).toBe(200);
});

test('Nacos clients get the status of a capacity limit', async () => {
  const { native, address } = await startNacos();
  const post = async (path: string) => {
    const response = await fetch(`http://${address}${path}`, { method: 'POST' });
    return { status: response.status, text: await response.text() };
  };
  await native.quotas.set({ scope: 'default-namespace' }, { documents: 0, instances: 0 });
  const overQuota = (resource: string) => ({ status: 429, text: expect.stringContaining(`${resource} quota`) });
  expect(await post('/nacos/v1/cs/configs?dataId=a&group=g&content=x')).toEqual(overQuota('documents'));
  for (const ephemeral of [true, false]) {
    const path = `/nacos/v1/ns/instance?serviceName=web&ip=127.0.0.1&port=1&ephemeral=${ephemeral}`;
    expect(await post(path)).toEqual(overQuota('instances'));
  }
});

test('ZooKeeper clients get QuotaExceeded, and the log names the quota', async () => {
  const { client, open, warnings } = await start();
  const session = await open();
  await session.must('create', '/a');
  await client.quotas.set({ scope: 'prefix', name: '/a' }, { bytes: 0 });
  await client.quotas.set({ scope: 'anonymous' }, { sessions: 1 });
  const codes = [session.code('create', '/a/b'), session.code('create', '/b'), session.code('delete', '/a')];
  expect(await Promise.all(codes)).toEqual(['quotaExceeded', 'ok', 'ok']);
  await expect(open()).rejects.toThrow();
  expect(warnings).toEqual([expect.stringContaining('key prefix "/a"'), expect.stringContaining('sessions quota')]);
});

test('a reader that grants leases in a loop leaves room for the instances of others', async () => {
  const { client, http, users, replica } = await start();
  await client.quotas.set({ scope: 'default-user' }, { leases: 10 });
  const [reader, team] = [users.enable().with('key read *'), users.with('service register default/*')];
  replica.quotaBytes = 20_000;
  const statuses: number[] = [];
  for (let i = 0; i < 60; i++)
    statuses.push((await http('POST', '/v3/lease/grant', { TTL: 60 }, reader.secret)).status);
  expect(statuses.filter((status) => status === 200)).toHaveLength(10);
  expect((await http('POST', '/eureka/apps/WEB', { instance: instance('WEB', 'a') }, team.secret)).status).toBe(204);
});
