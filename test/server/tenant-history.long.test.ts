/** One tenant's writes cost that tenant, and every way past a quota ends somewhere. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { Code } from '../../src/base/errors.js';
import { connect } from '../../src/client/index.js';
import type { TenantHistory } from '../../src/core/machine/quotas/history-floors.js';
import { kvService, watchService } from '../../src/wire/proto/gen/etcd.js';
import { at, compact, del, key, put } from '../core/machine/builders.js';
import { startMember } from '../protocols/zookeeper/fixture.js';

const MiB = 2 ** 20;
const kB = (count: number): string => 'x'.repeat(count * 1_000);
const overQuota = { reason: 'QUOTA_EXCEEDED' };

async function start() {
  const member = await startMember();
  const client = connect({ endpoints: [member.address] });
  onTestFinished(() => client.close());
  const { replica } = member;
  const consul = async (path: string, body?: object) => {
    const response = await fetch(`http://${member.address}/v1/${path}`, { method: 'PUT', body: JSON.stringify(body) });
    await response.text();
    return response.status;
  };
  const bytesOf = (namespace: string) => replica.machine.usage.namespaces.get(namespace)?.bytes ?? 0;
  const versionsOf = (namespace: string, name: string) => replica.machine.documents.keptVersions(namespace, name);
  const compactNow = (tenant: TenantHistory) => {
    replica.apply({ kind: 'compact', revision: replica.machine.revision, tenant });
    return replica.machine.revision;
  };
  return { ...member, client, consul, bytesOf, versionsOf, compactNow };
}

describe('a tenant that is compacted alone', () => {
  test('gets the usual error from etcd reads and watches, while its neighbor reads on', async () => {
    const { replica, api, compactNow } = await start();
    for (let i = 0; i < 3; i++) for (const name of ['/a/k', '/a/gone', '/b/k']) replica.apply(put(name, String(i)));
    replica.apply(del('/a/gone'));
    replica.apply(put('/a/k', 'last'));
    const floor = compactNow({ scope: 'prefix', name: '/a/', part: 'data' });

    const old = (name: string, end = '') => ({ key: Buffer.from(name), range_end: Buffer.from(end), revision: '4' });
    const compacted = { code: Code.OUT_OF_RANGE, text: 'etcdserver: mvcc: required revision has been compacted' };
    for (const range of [old('/a/k'), old('/a/gone'), old('/', '0')]) {
      expect(await api.client.failure(kvService.range, range)).toMatchObject(compacted);
      expect(await api.client.failure(kvService.txn, { success: [{ request_range: range }] })).toMatchObject(compacted);
    }
    expect(String((await api.client.call(kvService.range, old('/b/', '/b0'))).kvs[0]?.value)).toBe('0');

    const firstResponse = async (name: string, end: string, from: number) => {
      const stream = api.client.bidi(watchService.watch).on('error', () => {});
      onTestFinished(() => stream.cancel());
      stream.write({ create_request: { ...old(name, end), start_revision: String(from), prev_kv: true } });
      for await (const response of stream) if (!response.created) return response;
    };
    const [neighbor, own, wide, fromFloor] = await Promise.all([
      firstResponse('/b/', '/b0', 2),
      firstResponse('/a/', '/a0', 2),
      firstResponse('/', '0', floor - 1),
      firstResponse('/a/', '/a0', floor),
    ]);
    expect(neighbor.events[0].kv.mod_revision).toBe('4');
    for (const each of [own, wide]) expect(each).toMatchObject({ canceled: true, compact_revision: String(floor) });
    expect(fromFloor.events).toMatchObject([{ kv: { value: Buffer.from('last') }, prev_kv: null }]);
  });

  test('resyncs its native watches, and keeps its document versions', async () => {
    const { client, replica, compactNow, versionsOf } = await start();
    const { revision: afterRevision } = await client.config.put('other/start', '');
    for (let i = 0; i < 3; i++)
      for (const name of ['prod/a/k', 'prod/b/k', 'prod/a']) await client.config.put(name, String(i));
    compactNow({ scope: 'namespace', name: 'prod/a/', part: 'data' });
    const first = async (prefix: string) => {
      const watch = client.config.watch({ namespace: 'prod', prefix, afterRevision });
      onTestFinished(() => void watch.return());
      return (await watch.next()).value;
    };
    expect(await first('a/')).toMatchObject({ kind: 'snapshot', resync: true });
    expect(await first('b/')).toMatchObject({ kind: 'changes' });
    expect(() => replica.machine.config('prod', 'a/k', at(afterRevision + 3))).toThrow('is compacted');
    expect(replica.machine.config('prod', 'a', at(afterRevision + 3))?.version).toBe(1);
    expect(versionsOf('prod', 'a/k')).toHaveLength(3);
  });

  test('covers no namespace as a raw prefix, and has no floor once the cluster is compacted', async () => {
    const { client, replica, compactNow } = await start();
    const { revision } = await client.config.put('prod/a', '1');
    await client.config.put('prod/a', '2');
    for (const part of ['data', 'services'] as const) compactNow({ scope: 'prefix', name: '', part });
    expect(replica.machine.config('prod', 'a', at(revision))?.version).toBe(1);
    expect(replica.machine.compactedIn(key('anything'))).toBe(revision + 1);
    replica.apply(compact(0));
    expect(replica.machine.floors.all()).toEqual([]);
  });
});

test('a flapping check costs the documents and new instances in its namespace nothing', async () => {
  const { client, consul, replica, bytesOf, versionsOf } = await start();
  await client.quotas.set({ scope: 'namespace', name: 'default' }, { bytes: MiB });
  const { revision } = await client.config.put('default/neighbor', 'first');
  for (let i = 0; i < 30; i++) await client.config.put('default/neighbor', String(i));
  await consul('agent/service/register', { Name: 'web', Check: { CheckID: 'c', TTL: '1m' } });
  for (let i = 0; i < 300; i++) {
    expect(await consul('agent/check/update/c', { Status: i % 2 ? 'passing' : 'critical', Output: kB(4) })).toBe(200);
    expect(bytesOf('default')).toBeLessThan(0.6 * MiB);
  }
  await client.config.put('default/neighbor', 'bad');
  await client.config.rollback('default/neighbor', 1);
  expect(versionsOf('default', 'neighbor')).toHaveLength(33);
  expect(replica.machine.config('default', 'neighbor', at(revision))?.version).toBe(1);
  expect(await consul('agent/service/register', { Name: 'db' })).toBe(200);
});

describe('documents on a layer in another namespace', () => {
  async function layered() {
    const member = await start();
    const { config, quotas } = member.client;
    await quotas.set({ scope: 'default-namespace' }, { bytes: MiB });
    const edit = (size: number, n = 0) => config.putJson('base/layer', { text: kB(size), n });
    await edit(10);
    for (let i = 0; i < 40; i++) await config.putJson(`app/d${i}`, { i }, { layers: ['base/layer'] });
    return { ...member, config, edit };
  }

  test('stay within their ceiling, keep what their owner wrote, and do not block the layer', async () => {
    const { config, edit, bytesOf, versionsOf } = await layered();
    for (let n = 1; n <= 12; n++) {
      await edit(10, n);
      expect(bytesOf('app')).toBeLessThan(2.5 * MiB);
    }
    expect(versionsOf('app', 'd7')).toEqual([1, 13]);
    expect((await config.get('app/d7'))?.json()).toMatchObject({ i: 7, n: 12 });
  });

  test('are charged when the layer grows', async () => {
    const { edit, bytesOf } = await layered();
    const before = bytesOf('app');
    await expect(edit(22)).rejects.toMatchObject({ ...overQuota, message: expect.stringContaining('"app"') });
    expect(bytesOf('app')).toBe(before);
  });

  test('keep the version that a proposal was made for', async () => {
    const { client, config, edit, versionsOf } = await layered();
    await edit(10, 1);
    await client.quotas.set({ scope: 'namespace', name: 'app' }, { bytes: 8 * MiB });
    await config.proposals.propose([{ name: 'app/d7', put: '{"i":0}', part: 'own' }], {
      at: new Date(Date.now() + 3_600_000),
    });
    await client.quotas.set({ scope: 'namespace', name: 'app' }, { bytes: MiB });
    for (const n of [2, 3]) await edit(10, n);
    expect([versionsOf('app', 'd7'), versionsOf('app', 'd8')]).toEqual([
      [1, 2, 4],
      [1, 4],
    ]);
  });
});

describe('at a full quota', () => {
  /** Repeats a request that is accepted at first, and returns how often it was. */
  async function untilRejected(max: number, request: (n: number) => Promise<number>): Promise<number> {
    for (let n = 0; n < max; n++) {
      const status = await request(n);
      if (status === 200) continue;
      expect([status, n > 0]).toEqual([403, true]);
      return n;
    }
    throw new Error(`all ${max} requests were accepted`);
  }

  test('check output is cut', async () => {
    const { client, consul, bytesOf } = await start();
    for (let i = 0; i < 100; i++)
      await consul('agent/service/register', { Name: `s${i}`, Check: { CheckID: `c${i}`, TTL: '1m' } });
    const bytes = Math.ceil(1.2 * bytesOf('default'));
    await client.quotas.set({ scope: 'namespace', name: 'default' }, { bytes });
    for (let i = 0; i < 100; i++)
      expect(await consul(`agent/check/update/c${i}`, { Status: 'warning', Output: kB(4) })).toBe(200);
    expect(bytesOf('default')).toBeLessThan(2 * bytes + 65_536);
  });

  test('instances cannot grow by small steps forever', async () => {
    const { client, replica } = await start();
    const register = (id: number, size: number) =>
      client.registry.grant(
        { namespace: 'prod', service: 'web', id: `i${id}`, address: 'h', port: 1, metadata: { a: 'x'.repeat(size) } },
        { ttlMs: 600_000 },
      );
    const all = (size: number) => Promise.all(Array.from({ length: 60 }, (_, id) => register(id, size)));
    await all(800);
    await client.quotas.set({ scope: 'namespace', name: 'prod' }, { bytes: 0 });
    const creep = async () => {
      for (let size = 850; size < 3_500; size += 50) await all(size);
    };
    await expect(creep()).rejects.toMatchObject(overQuota);
    expect(replica.machine.usage.namespaces.get('prod')?.liveBytes).toBeLessThan(120_000);
    await all(1);
  });

  test('Consul nodes and redefined checks cannot grow forever', async () => {
    const { client, consul } = await start();
    const node = (n: number, size: number) =>
      consul('catalog/register', { Node: `n${n}`, Address: '127.0.0.1', NodeMeta: { a: 'x'.repeat(size) } });
    const check = (n: number, Notes: string) =>
      consul('agent/check/register', { Name: `c${n}`, ServiceID: `s${n}`, TTL: '1m', Notes });
    for (let n = 0; n < 20; n++) {
      await consul('agent/service/register', { Name: `s${n}` });
      await check(n, '');
    }
    for (let n = 0; n < 150; n++) await node(n, 1);
    await client.quotas.set({ scope: 'prefix', name: '/quorate/consul/node/' }, { bytes: 0 });
    await client.quotas.set({ scope: 'default-namespace' }, { bytes: 0 });
    await untilRejected(150, (n) => node(n, 500));
    await untilRejected(20, (n) => check(n, kB(8)));
    expect(await consul('agent/check/pass/c19?note=fine')).toBe(200);
  });

  test('TTL checks that were registered as critical do not get any number of leases', async () => {
    const { client, consul } = await start();
    await client.quotas.set({ scope: 'anonymous' }, { leases: 0 });
    for (let s = 0; s < 30; s++) {
      const Checks = Array.from({ length: 10 }, (_, i) => ({ CheckID: `c${10 * s + i}`, TTL: '10m' }));
      expect(await consul('agent/service/register', { Name: `s${s}`, Checks })).toBe(200);
    }
    expect(await untilRejected(300, (n) => consul(`agent/check/pass/c${n}`))).toBe(256);
    expect(await consul('agent/check/warn/c0')).toBe(200);
  });

  test('a ZooKeeper client cannot restore any number of watches', async () => {
    const { client, open } = await start();
    await client.quotas.set({ scope: 'anonymous' }, { watches: 1 });
    const session = await open();
    const restore = (length: number) =>
      session.send({ op: 'setWatches', since: 0, lists: [[], Array.from({ length }, (_, i) => `/n${i}`), []] });
    await restore(200);
    await expect(restore(300)).rejects.toThrow();
  });
});
