/** The quotas that each member applies by itself: watches, connections and writes per second. */
import { once } from 'node:events';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Code } from '../../../src/base/errors.js';
import { TokenBucket } from '../../../src/server/usage/token-bucket.js';
import { writeCostOf } from '../../../src/server/usage/write-cost.js';
import { kvService, watchService } from '../../../src/wire/proto/gen/etcd.js';
import { instance } from '../../protocols/eureka/rest.js';
import { NacosClient } from '../../protocols/nacos/client.js';
import { listen, named, publish } from '../../protocols/nacos/listening.js';
import { AdsClient } from '../../protocols/xds/ads-client.js';
import { until } from '../../support/until.js';
import { startAll } from './member.js';

const names = (resource: string, owner = 'anonymous callers') =>
  expect.stringContaining(`the ${resource} quota of ${owner} is`);
const key = Buffer.from('k');

describe('writes per second', () => {
  test('a bucket holds one second, and a large write is paid off', () => {
    const bucket = new TokenBucket();
    expect(bucket.available(10, 0)).toBe(10);
    bucket.take(30);
    expect([bucket.available(10, 1_000), bucket.msUntil(1, 10)]).toEqual([-10, 1_100]);
    expect(bucket.available(10, 60_000)).toBe(10);
    expect([bucket.available(5, 60_000), bucket.available(0, 70_000)]).toEqual([5, 0]);
  });

  test('every protocol rejects writes, and accepts deletes, keep-alives and deregistrations', async () => {
    const { client, api, connection, open, nacos, limit } = await startAll();
    const { send } = connection();
    const [session, nacosClient] = [await open(), await NacosClient.connect(nacos)];
    await session.must('create', '/z');
    await client.config.put('default/a', '1');
    const registration = await client.registry.register({
      namespace: 'n',
      service: 's',
      id: 'a',
      address: 'h',
      port: 1,
    });
    await send('POST', '/eureka/apps/WEB', { instance: instance('WEB', 'a') });
    await send('PUT', '/v1/agent/service/register', { Name: 'db', Check: { CheckID: 'db', TTL: '10s' } });
    const { ID } = JSON.parse((await send('PUT', '/v1/session/create', {})).text);
    await send('PUT', `/v1/kv/lock?acquire=${ID}`, 'me');
    await limit({ writesPerSecond: 0 });

    const text = names('writesPerSecond');
    await expect(client.config.put('default/a', '2')).rejects.toMatchObject({
      reason: 'QUOTA_EXCEEDED',
      message: text,
    });
    expect(await api.client.failure(kvService.put, { key })).toMatchObject({ code: Code.RESOURCE_EXHAUSTED, text });
    const nested = { failure: [{ request_txn: { success: [{ request_put: { key } }] } }] };
    expect(await api.client.failure(kvService.txn, nested)).toMatchObject({ text });
    expect(await send('POST', '/v3/lease/grant', { TTL: 5 })).toMatchObject({ status: 429, text });
    expect(await send('PUT', '/v1/kv/a', 'x')).toMatchObject({ status: 403, text });
    expect(await send('PUT', '/v1/session/create', {})).toMatchObject({ status: 403, text });
    expect(await send('POST', '/eureka/apps/WEB', { instance: instance('WEB', 'b') })).toMatchObject({ text });
    expect(await publish(nacosClient, named('a'), 'x')).toMatchObject({ errorCode: 429, message: text });
    const codes = [session.code('create', '/y'), session.code('delete', '/z'), session.code('create', '/x')];
    expect(await Promise.all(codes)).toEqual(['quotaExceeded', 'ok', 'quotaExceeded']);

    await api.client.call(kvService.txn, { success: [{ request_delete_range: { key } }] });
    await client.config.delete('default/a');
    await registration.setStatus('DRAINING');
    await registration.close();
    for (const [method, path] of [
      ['PUT', '/eureka/apps/WEB/a'],
      ['DELETE', '/eureka/apps/WEB/a'],
      ['PUT', '/v1/agent/check/pass/db'],
      ['PUT', '/v1/agent/check/fail/db'],
      ['PUT', '/v1/agent/service/deregister/db'],
      ['PUT', `/v1/session/renew/${ID}`],
      ['PUT', `/v1/kv/lock?release=${ID}`],
      ['PUT', `/v1/session/destroy/${ID}`],
      ['DELETE', '/v1/kv/lock'],
    ] as const)
      expect(await send(method, path), path).toMatchObject({ status: 200 });
    await client.quotas.remove({ scope: 'anonymous' });
    await api.client.call(kvService.put, { key });
  });

  test('revoking a token and deleting a schema are free', () => {
    const schema = { kind: 'putSchema', namespace: 'n', pattern: '*' } as const;
    expect([writeCostOf(schema), writeCostOf({ ...schema, text: '{}' })]).toEqual([0, 1]);
    expect(writeCostOf({ kind: 'changeAuth', change: { action: 'revokeToken', user: 'ann', name: 't' } })).toBe(0);
  });

  test('a txn pays for each put, and the error says when to retry', async () => {
    const { api, client, connection, limit } = await startAll();
    await limit({ writesPerSecond: 1 });
    const success = Array.from({ length: 100 }, (_, i) => ({ request_put: { key: Buffer.from(`k${i}`) } }));
    await api.client.call(kvService.txn, { success });
    const error = await client.config.put('default/a', '1').catch((thrown) => thrown);
    expect(Number(error.metadata.retryAfterMs)).toBeGreaterThan(60_000);
    const retryAfter = expect.stringMatching(/^\d{2,3}$/);
    expect(await connection().send('PUT', '/v1/kv/a', 'x')).toMatchObject({ status: 429, retryAfter });
    expect(await connection().send('PUT', '/api/v1/services/n/s/settings', {})).toMatchObject({
      status: 429,
      retryAfter,
    });
  });

  test('a bulk packet is limited by operation, and its deletes go through', async () => {
    const { client, replica, limit } = await startAll();
    await client.config.put('default/a', '1');
    await limit({ writesPerSecond: 5 });
    const reasons: string[] = [];
    const bulk = client.bulk({ onRefused: ({ error }) => reasons.push(error.reason) });
    for (let i = 0; i < 100; i++) void bulk.put(`k${i}`, 'v');
    void bulk.unpublish('default/a');
    await bulk.end();
    expect(new Set(reasons)).toEqual(new Set(['QUOTA_EXCEEDED']));
    expect(reasons.length).toBeGreaterThan(50);
    expect(replica.machine.usage.segments.other.keys).toBe(100 - reasons.length);
    expect(replica.machine.config('default', 'a')).toBeUndefined();
  });
});

describe('watches', () => {
  test("each of an etcd stream's watches counts until it or the stream ends", async () => {
    const { api, limit } = await startAll();
    await limit({ watches: 2 });
    const openStream = () => {
      const stream = api.client.bidi(watchService.watch).on('error', () => {});
      const ask = async (request: Parameters<typeof stream.write>[0]) => {
        stream.write(request);
        return (await once(stream, 'data'))[0];
      };
      return { stream, ask, create: async () => (await ask({ create_request: { key } })).cancel_reason };
    };
    const [first, second] = [openStream(), openStream()];
    expect([await first.create(), await first.create(), await first.create()]).toEqual(['', '', names('watches')]);
    await first.ask({ cancel_request: { watch_id: '0' } });
    expect([await second.create(), await second.create()]).toEqual(['', names('watches')]);
    first.stream.cancel();
    await until('the watch is released', async () => (await second.create()) === '');
    await limit({ watches: 3 });
    expect([await second.create(), await second.create()]).toEqual(['', names('watches')]);
  });

  test('long polls and event streams count while they wait', async () => {
    const { client, connection, nacos, limit } = await startAll();
    await client.config.put('default/a', '1');
    const { send } = connection();
    await send('PUT', '/v1/kv/a', 'x');
    await limit({ watches: 1 });
    const notifications = encodeURIComponent('[{"namespaceName":"application","notificationId":-1}]');
    const form = { 'content-type': 'application/x-www-form-urlencoded', 'long-pulling-timeout': '30000' };
    for (const [address, ...request] of [
      [undefined, 'GET', '/v1/kv/a?index=1000'],
      [undefined, 'GET', '/api/v1/events'],
      [undefined, 'GET', '/api/v1/config/default/missing?wait=30s'],
      [undefined, 'GET', `/apollo/default/notifications/v2?appId=shop&cluster=default&notifications=${notifications}`],
      [nacos, 'POST', '/nacos/v1/cs/configs/listener', 'Listening-Configs=b%02G%02%01', form],
    ] as const) {
      const both = [connection(undefined, address), connection(undefined, address)];
      const [method, path, body, headers] = request;
      const polls = both.map((each) => each.send(method, path, body, headers));
      expect(await Promise.race(polls), path).toMatchObject({ text: names('watches') });
      expect((await send('GET', '/v1/kv/a')).status).toBe(200);
      for (const each of both) each.close();
      await Promise.allSettled(polls);
      await until(
        'the watch is released',
        async () => (await send('GET', '/v1/kv/a?index=1000&wait=1ms')).status === 200,
      );
    }
  });

  test('native, ZooKeeper, Nacos and xDS watches share one quota', async () => {
    const { client, open, nacos, xds, limit, warnings } = await startAll();
    await limit({ watches: 3 });
    const [session, nacosClient, ads] = [await open(), await NacosClient.connect(nacos), new AdsClient(xds)];
    onTestFinished(() => ads.close());
    await session.code('exists', '/a', { watch: true });
    await listen(nacosClient, [named('a'), '']);
    await ads.request('endpoints', 'web.prod').accept();

    const text = names('watches');
    const watch = () => client.config.watch({ namespace: 'default' })[Symbol.asyncIterator]().next();
    await expect(watch()).rejects.toMatchObject({ reason: 'QUOTA_EXCEEDED', message: text });
    expect(await session.code('exists', '/b', { watch: true })).toBe('quotaExceeded');
    expect(await session.code('exists', '/a', { watch: true })).toBe('noNode');
    expect(await listen(nacosClient, [named('b'), ''])).toMatchObject({ message: text });
    expect(await listen(nacosClient, [named('a'), ''])).toEqual([]);
    const subscribe = { serviceName: 's', groupName: 'G', subscribe: true };
    expect((await nacosClient.request('SubscribeServiceRequest', subscribe)).body).toMatchObject({ message: text });
    expect(await ads.request('endpoints', 'web.prod', 'db.prod').settle()).toEqual([]);
    const ended = await new AdsClient(xds).request('endpoints', 'web.prod').ended;
    expect(ended).toMatchObject({ code: Code.RESOURCE_EXHAUSTED, details: text });
    expect(warnings.filter((each) => each.includes('quota'))).toEqual([text]);

    await session.must('create', '/a');
    nacosClient.cut();
    ads.close();
    for (const path of ['/b', '/c', '/d'])
      await until(
        'a watch is released',
        async () => (await session.code('exists', path, { watch: true })) === 'noNode',
      );
  });
});

describe('connections', () => {
  test('a connection over the quota can only delete and keep alive, and is closed when idle', async () => {
    const { client, users, connection } = await startAll();
    await client.quotas.set({ scope: 'default-user' }, { connections: 1 });
    const grants = ['key readwrite *', 'service register default/*'];
    const [ann, bob, admin] = [users.enable().with(...grants), users.with(...grants), users.with('admin')];
    const [first, second, third] = [connection(ann.secret), connection(ann.secret), connection(ann.secret)];
    expect((await first.send('POST', '/eureka/apps/WEB', { instance: instance('WEB', 'a') })).status).toBe(204);
    await first.send('PUT', '/v1/kv/a', 'x');
    const rejected = { status: 403, text: names('connections', `user "${ann.name}"`) };
    expect(await second.send('GET', '/v1/kv/a')).toMatchObject(rejected);
    expect(await second.send('PUT', '/v1/kv/b', 'x')).toMatchObject(rejected);
    for (const [method, path] of [
      ['PUT', '/eureka/apps/WEB/a'],
      ['DELETE', '/eureka/apps/WEB/a'],
      ['DELETE', '/v1/kv/a'],
    ] as const)
      expect((await second.send(method, path)).status, path).toBe(200);
    for (const { secret } of [bob, admin, admin])
      expect((await connection(secret).send('PUT', '/v1/kv/a', 'x')).status).toBe(200);

    expect(await third.send('GET', '/v1/kv/a')).toMatchObject(rejected);
    await until('the idle connection is closed', () => !third.isOpen());
    expect([first.isOpen(), second.isOpen()]).toEqual([true, true]);
    first.close();
    await until('the other one is admitted', async () => (await second.send('GET', '/v1/kv/a')).status === 200);
  });

  test('logging in does not use the quota of anonymous callers', async () => {
    const { client, users, open } = await startAll();
    await client.quotas.set({ scope: 'default-user' }, { connections: 1 });
    const [ann, bob] = [users.enable().with('key readwrite *'), users.with('key readwrite *')];
    const codes: string[] = [];
    for (const { secret } of [ann, bob, ann]) {
      const session = await open();
      await session.send({ op: 'auth', scheme: 'token', data: secret });
      codes.push(await session.code('exists', '/a'), await session.code('delete', '/a'));
    }
    expect(codes).toEqual(['noNode', 'noNode', 'noNode', 'noNode', 'quotaExceeded', 'noNode']);
  });
});
