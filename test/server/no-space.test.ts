/** How each write path of the native and etcd APIs responds when the memory quota is exhausted. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Code } from '../../src/base/errors.js';
import {
  electionService,
  kvService,
  leaseService,
  lockService,
  maintenanceService,
} from '../../src/wire/proto/gen/etcd.js';
import { _etcdserverpb_AlarmRequest_AlarmAction as AlarmAction } from '../../src/wire/proto/gen/etcdserverpb/AlarmRequest.js';
import { BulkAction } from '../../src/wire/proto/gen/quorate/v1/BulkAction.js';
import { bulkService, clusterService, configService, registryService } from '../../src/wire/proto/gen/quorate.js';
import { put } from '../core/machine/builders.js';
import { type Api, collect, startApi } from './api-client.js';
import { get, post } from './http/http-client.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
  const { client, replica } = api;
  // Updates may exceed the quota by a share of it, which must have room for their entries in the change log.
  for (let i = 0; i < 100; i++) replica.apply(put(`filler${i}`, 'v'));
  await client.call(configService.put, document);
  await client.call(registryService.register, { instance, ttlMs: 60_000 });
  await client.call(leaseService.leaseGrant, { ID: '7', TTL: '60' });
  await client.call(kvService.put, { key, value: Buffer.from('old') });
  replica.quotaBytes = replica.machine.memoryBytes - 1;
});
afterEach(() => api.stop());

const key = Buffer.from('key');
const other = Buffer.from('other');
const document = { namespace: 'prod', key: 'url', value: Buffer.from('text') };
const instance = { namespace: 'prod', service: 'web', id: 'i1', address: '10.0.0.1', port: 80 };

describe('new data is rejected', () => {
  const own = { code: Code.RESOURCE_EXHAUSTED, reason: 'NO_SPACE' };
  test('by the native API', async () => {
    const { client } = api;
    expect(await client.failure(configService.put, { ...document, key: 'new' })).toMatchObject({
      ...own,
      text: expect.stringContaining('delete unneeded data'),
    });
    const changes = ['a', 'b'].map((name) => ({ namespace: 'prod', key: name, put: { value: other } }));
    expect(await client.failure(configService.publish, { changes, requestId: 'r' })).toMatchObject(own);
    const second = { ...instance, id: 'i2' };
    expect(await client.failure(registryService.register, { instance: second, ttlMs: 60_000 })).toMatchObject(own);
    const settings = { namespace: 'prod', name: 'api' };
    expect(await client.failure(registryService.putService, { settings })).toMatchObject(own);
  });

  test("by the etcd API, with etcd's error message", async () => {
    const { client } = api;
    const noSpace = { code: Code.RESOURCE_EXHAUSTED, text: 'etcdserver: mvcc: database space exceeded' };
    const put = { request: 'request_put', request_put: { key: other, value: other } } as const;
    expect(await client.failure(kvService.put, { key: other })).toMatchObject(noSpace);
    expect(await client.failure(kvService.txn, { success: [put] })).toMatchObject(noSpace);
    expect(await client.failure(leaseService.leaseGrant, { TTL: '60' })).toMatchObject(noSpace);
    // etcd's lock and election services return only the message, without the status code.
    const { text } = noSpace;
    expect(await client.failure(lockService.lock, { name: other, lease: '7' })).toMatchObject({ text });
    expect(await client.failure(electionService.campaign, { name: other, lease: '7' })).toMatchObject({ text });
    const json = await post(api.server.port, '/v3/kv/put', '{"key":"bmV3"}');
    expect(json).toMatchObject({ status: 429, text: expect.stringContaining('database space exceeded') });
  });

  test('by bulk writes, per operation', async () => {
    const stream = api.client.bidi(bulkService.write);
    const responses = collect(stream);
    stream.write({
      stream: 's',
      first: 1,
      operations: [
        { key: other, value: other },
        { key, value: other },
        { action: BulkAction.PUBLISH, namespace: 'prod', key: other, value: other },
        { action: BulkAction.DELETE, key },
      ],
    });
    stream.end();
    const { messages, error } = await responses;
    expect(error).toBeUndefined();
    expect(messages[0]?.refusals).toMatchObject([
      { number: 1, reason: 'NO_SPACE', code: Code.RESOURCE_EXHAUSTED },
      { number: 3, reason: 'NO_SPACE', code: Code.RESOURCE_EXHAUSTED },
    ]);
    expect((await api.client.call(kvService.range, { key })).kvs).toEqual([]);
  });
});

test('existing data can be updated, renewed and deleted, which frees space', async () => {
  const { client, replica } = api;
  await client.call(kvService.put, { key, value: Buffer.from('new') });
  const rename = [
    { request: 'request_delete_range', request_delete_range: { key } },
    { request: 'request_put', request_put: { key: other, value: other } },
  ] as const;
  await client.call(kvService.txn, { success: [...rename] });
  await client.call(configService.put, document);
  await client.call(registryService.register, { instance, ttlMs: 60_000 });
  await client.call(registryService.setStatus, { ...instance, status: 3 });
  await client.call(configService.delete, document);
  await client.call(clusterService.compact, {});
  expect(replica.isFull).toBe(true);
  await client.call(registryService.deregister, instance);
  await client.call(leaseService.leaseRevoke, { ID: '7' });
  expect(replica.isFull).toBe(false);
  await client.call(kvService.put, { key });
});

test('the alarm is reported by every API, clears automatically and does not block reads', async () => {
  const { client, replica, server } = api;
  const alarms = async (action: AlarmAction = AlarmAction.GET) =>
    (await client.call(maintenanceService.alarm, { action })).alarms;
  expect(await alarms()).toEqual([{ memberID: '1', alarm: 1 }]);
  expect(await alarms(AlarmAction.DEACTIVATE)).toEqual([]);
  expect(await alarms()).toHaveLength(1);
  expect((await client.call(maintenanceService.status, {})).errors).toEqual(['memberID:1 alarm:NOSPACE ']);
  const status = await client.call(clusterService.status, {});
  expect(status).toMatchObject({ quotaMember: 'n1', alarms: [{ kind: 'nospace', member: 'n1' }] });
  expect(status.dataBytes).toBeGreaterThan(status.quotaBytes);
  const metrics = (await get(server.port, '/metrics')).text;
  expect(metrics).toContain('quorate_alarm{kind="nospace",member="n1"} 1\n');
  expect(metrics).toContain(`quorate_quota_bytes ${status.quotaBytes}\n`);
  expect(metrics).toContain(`quorate_data_bytes ${status.dataBytes}\n`);
  for (const path of ['/readyz', '/health', '/livez']) expect((await get(server.port, path)).status).toBe(200);
  await client.call(configService.get, document);
  await client.call(registryService.deregister, instance);
  expect(replica.alarms).toEqual([]);
  expect(await alarms()).toEqual([]);
});
