/** Watches and open requests of every protocol, against `limits.watchMemory`. */
import type { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { CallMemory } from '../../../src/net/connections/call-memory.js';
import { FrameType } from '../../../src/net/grpc/frames.js';
import {
  kvService,
  leaseService,
  lockService,
  type WatchResponse,
  watchService,
} from '../../../src/wire/proto/gen/etcd.js';
import { registryService } from '../../../src/wire/proto/gen/quorate.js';
import { headers } from '../../net/grpc/raw-client.js';
import { until } from '../../support/until.js';
import { ApiClient, collect } from '../api-client.js';
import { get, post } from '../http/http-client.js';
import { head, KiB, limitedMember, MiB, Peer, rawGrpc } from './fixture.js';

const setting = 'limits.watchMemory';

function watchStream(client: ApiClient) {
  const stream = client.bidi(watchService.watch).on('error', () => {});
  const responses: WatchResponse[] = [];
  stream.on('data', (response: WatchResponse) => responses.push(response));
  const create = async (keys: readonly string[]): Promise<WatchResponse[]> => {
    const before = responses.length;
    for (const key of keys) stream.write({ create_request: { key: Buffer.from(key) } });
    await until('each has a response', () => responses.length >= before + keys.length);
    return responses.slice(before);
  };
  return { stream, responses, create };
}

const keys = (count: number, length = 0) => Array.from({ length: count }, (_, i) => `${i}`.padEnd(length, 'k'));

test("etcd watches beyond a connection's share are canceled, and the others continue", async () => {
  const { client, port, budgets, replica } = await limitedMember({ watchMemoryBytes: MiB });
  const { stream, responses, create } = watchStream(client);
  const created = await create(keys(1_000));
  expect(created.at(-1)).toMatchObject({
    created: true,
    canceled: true,
    cancel_reason: expect.stringContaining(setting),
  });
  expect(replica.hub.size).toBeGreaterThan(400);
  expect(budgets.calls.bytes).toBeLessThanOrEqual(MiB / 2);

  await client.call(kvService.put, { key: Buffer.from('0') });
  await until('the event has come', () => responses.at(-1)?.events.length === 1);
  const other = new ApiClient(port);
  expect(await watchStream(other).create(['a'])).toMatchObject([{ canceled: false }]);
  other.close();

  stream.write({ cancel_request: { watch_id: '100' } });
  await until('it is canceled', () => responses.at(-1)?.canceled);
  expect(await create(['100'])).toMatchObject([{ canceled: false }]);
  stream.cancel();
  await until('only the other connection holds anything', () => budgets.calls.bytes < 8 * KiB);
});

test('a watch is charged for its key', async () => {
  const { client, replica } = await limitedMember({ watchMemoryBytes: MiB });
  await watchStream(client).create(keys(5, 100 * KiB));
  expect(replica.hub.size).toBe(2);
});

test.each([
  ['etcd watch streams', watchService.watch.path, {}],
  ['keep-alive streams', leaseService.leaseKeepAlive.path, {}],
  ['health watches', '/grpc.health.v1.Health/Watch', {}],
  ['calls that never send their request', kvService.range.path, {}],
  ['calls with large headers', kvService.range.path, { padding: 'x'.repeat(8 * KiB) }],
])('%s are limited', async (_what, path, more) => {
  const { port, budgets, client } = await limitedMember({ watchMemoryBytes: 256 * KiB });
  const greedy = await rawGrpc(port);
  const count = 'padding' in more ? 20 : 200;
  greedy.send(...Array.from({ length: count }, (_, i) => headers(2 * i + 1, path, more)));
  expect(await greedy.trailers(2 * count - 1)).toMatchObject({
    status: '8',
    message: expect.stringContaining(setting),
  });
  expect(greedy.of(1, FrameType.RST_STREAM)).toEqual([]);
  await client.call(kvService.put, { key: Buffer.from('a') });
  greedy.close();
  await until('all is released', () => budgets.calls.bytes === 0);
});

test('a native watch is charged for each service', async () => {
  const { client, budgets } = await limitedMember({ watchMemoryBytes: 128 * KiB });
  const { error } = await collect(client.serverStream(registryService.watch, { namespace: 'a', services: keys(128) }));
  expect(error).toMatchObject({ reason: 'OVERLOADED', metadata: { limit: setting } });
  await until('all is released', () => budgets.calls.bytes === 0);
});

test.each([
  ['Consul blocking queries', head('GET /v1/kv/a?index=99')],
  ['long polls', head('GET /api/v1/config/a/b?wait=5m')],
  ['event streams', head('GET /api/v1/events')],
  ['JSON watch streams', head('POST /v3/watch', 'transfer-encoding: chunked')],
])('%s are limited, and short requests still work', async (_what, line) => {
  const { port, budgets } = await limitedMember({ watchMemoryBytes: 64 * KiB });
  const peers = Array.from({ length: 20 }, () => new Peer(port).send(line));
  const rejected = await until('one is rejected', () => peers.find(({ received }) => received.includes(setting)));
  expect(rejected.received).toMatch(/^HTTP\/1.1 429 /);
  expect((await get(port, '/readyz')).status).toBe(200);
  expect((await get(port, '/v1/kv/a')).status).toBe(404);
  for (const { socket } of peers) socket.destroy();
  await until('all is released', () => budgets.calls.bytes === 0);
});

test('a lock waiter that is rejected leaves no key behind', async () => {
  const { port, client } = await limitedMember({ watchMemoryBytes: 8 * KiB });
  const lease = async () => (await client.call(leaseService.leaseGrant, { TTL: '60' })).ID;
  await client.call(lockService.lock, { name: Buffer.from('a'), lease: await lease() });
  expect((await post(port, '/v3/lock/lock', { name: 'YQ==', lease: await lease() })).text).toContain(setting);
  const { count } = await client.call(kvService.range, { key: Buffer.from('a/'), range_end: Buffer.from('a0') });
  expect(count).toBe('1');
});

test('pipelined requests are queued, and too many close the connection', async () => {
  const { port, budgets, replica } = await limitedMember({ watchMemoryBytes: MiB });
  const modest = new Peer(port).send(head('GET /livez').repeat(100));
  await until('all responses have arrived', () => modest.received.match(/ 200 OK/g)?.length === 100);
  const greedy = new Peer(port).send(head('GET /api/v1/config/a/b?wait=5m').repeat(1_000));
  await until('it is closed', () => greedy.socket.destroyed);
  await until('all is released', () => budgets.calls.bytes === 0);
  expect(replica.hub.size).toBe(0);
});

test('one address may use three quarters of the budget, and some is reserved for short requests', () => {
  const memory = new CallMemory(3_200);
  const from = (remoteAddress: string) => memory.accountOf({ remoteAddress } as Socket);
  expect([1_401, 1_400, 701, 700].map((bytes) => from('a').tryReserve(bytes, true))).toEqual([
    false,
    true,
    false,
    true,
  ]);
  expect(from('b').tryReserve(700, true)).toBe(true);
  expect([true, false].map((isLongLived) => from('a').tryReserve(300, isLongLived))).toEqual([false, true]);
});
