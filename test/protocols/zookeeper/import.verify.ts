/** An import from a real ZooKeeper makes the revision jump. Storage and the other protocols must handle that. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { TestCluster } from '../../support/cluster.js';
import { quorate } from '../../support/command.js';
import { until } from '../../support/until.js';
import { Mode } from './calls.js';
import { Client, skipToEpoch } from './client.js';
import { missingZooKeeper, RealZooKeeper } from './real-zookeeper.js';

const siblings = ['/queue/z', '/queue/a', '/queue/m', '/queue/b'];
let cluster: TestCluster;
let expected: unknown[];
let lastZxid = 0;

const statsAt = (client: Client) => Promise.all(siblings.map((path) => client.must('exists', path)));

async function expectImportedAt(address = ''): Promise<void> {
  const client = await Client.openWithRetry(address);
  expect(await statsAt(client)).toEqual(expected);
  expect((await client.must('create2', '/queue/', { mode: Mode.sequential })).stat?.czxid).toBeGreaterThan(lastZxid);
  await client.wire.close();
}

async function expectImportedIn(file: string): Promise<void> {
  const restored = await TestCluster.prepare({ members: 1, cluster: 'restored' });
  onTestFinished(() => restored.stop());
  expect(await quorate(restored, 'snapshot', 'restore', `${cluster.directory}/${file}`)).toMatchObject({ code: 0 });
  restored.boot('n1');
  await expectImportedAt(restored.endpoints[0]);
}

async function fetchFrom(name: string, url: string, options?: RequestInit): Promise<Response> {
  const response = await fetch(`http://${cluster.member(name).client}${url}`, options);
  expect(response.status).toBe(200);
  return response;
}

describe.skipIf(missingZooKeeper)('after an import', () => {
  beforeAll(async () => {
    const settings = 'retention: { log: 1MiB }\napollo: { enabled: true }';
    cluster = await TestCluster.start({ timers: 'default', settings });
    await cluster.client().config.put('prod/app/application.properties', 'a=1');
    await cluster.kill('n3');
    await cluster.leader();
  });
  afterAll(() => cluster?.stop());

  test("nodes have ZooKeeper's stats, new zxids are higher, and a second run changes nothing", async () => {
    const real = await RealZooKeeper.start(1);
    onTestFinished(() => real.stop());
    const there = await Client.openWithRetry(real.endpoints[0] ?? '');
    for (const path of ['/queue', ...siblings]) await there.must('create', path);
    for (let round = 0; round < 50; round++) await there.must('setData', '/queue/a');
    expected = await statsAt(there);
    const importing = () => quorate(cluster, 'import', '--from-zookeeper', real.endpoints.join());
    expect(await importing()).toMatchObject({ code: 0, errors: '' });
    const here = await Client.openWithRetry(cluster.member('n1').client);
    await here.must('sync');
    const { zxid } = here;
    expect(await importing()).toMatchObject({ code: 0, errors: '' });
    await here.must('sync');
    expect(here.zxid).toBe(zxid);
    await there.must('setData', '/');
    lastZxid = there.zxid;
    await expectImportedAt(cluster.member('n2').client);
  });

  test('the other protocols work at the highest revision', async () => {
    const client = await Client.openWithRetry(cluster.member('n1').client);
    lastZxid = limits.importedZxid;
    expect(await skipToEpoch(client, lastZxid / 2 ** 32)).toBe('ok');
    const { config } = cluster.pinned('n1');
    const pollApollo = async (notificationId: number) => {
      const polled = encodeURIComponent(JSON.stringify([{ namespaceName: 'application', notificationId }]));
      const path = `/apollo/prod/notifications/v2?appId=app&cluster=default&notifications=${polled}`;
      const [notification] = (await (await fetchFrom('n1', path)).json()) as { notificationId: number }[];
      return notification?.notificationId ?? -1;
    };
    const before = await pollApollo(-1);
    const notified = pollApollo(before);
    const { revision } = await config.put('prod/app/application.properties', 'a=2');
    expect(revision).toBe(lastZxid + 1);

    const after = await notified;
    expect(after).not.toBe(before);
    expect(after).toBeGreaterThan(0);
    expect(after).toBeLessThan(2 ** 31);
    await fetchFrom('n1', '/v1/kv/a', { method: 'PUT', body: '1' });
    expect((await fetchFrom('n1', `/v1/kv/a?index=${revision}`)).headers.get('x-consul-index')).toBe(`${revision + 1}`);
    const etcd = await fetchFrom('n1', '/v3/kv/range', { method: 'POST', body: JSON.stringify({ key: btoa('a') }) });
    expect(await etcd.json()).toMatchObject({ kvs: [{ mod_revision: `${revision + 1}` }] });
  });

  test('a member catches up from a Raft snapshot, and another from its disk', async () => {
    const client = await Client.openWithRetry(cluster.member('n1').client);
    for (let round = 0; round < 100; round++) await client.must('setData', '/', { data: 'x'.repeat(200_000) });
    const leader = cluster.pinned(await cluster.leader());
    await until('the log is trimmed', async () => (await leader.cluster.status()).firstIndex > 1);
    cluster.boot('n3');
    await expectImportedAt(cluster.member('n3').client);
    expect(cluster.output('n3')).toContain('installed a Raft snapshot');
    await cluster.kill('n2');
    cluster.boot('n2');
    await expectImportedAt(cluster.member('n2').client);
    expect(await quorate(cluster, 'status', '--hash')).toMatchObject({ code: 0 });
  });

  test('a watch from before the gap reads across it from the disk', async () => {
    const create_request = { key: btoa('/queue/a'), range_end: btoa('b'), start_revision: 1 };
    const { body } = await fetchFrom('n2', '/v3/watch', {
      method: 'POST',
      body: JSON.stringify({ create_request }),
      signal: AbortSignal.timeout(60_000),
    });
    let received = '';
    for await (const chunk of body ?? []) {
      received += Buffer.from(chunk).toString();
      if (received.includes(`"key":"${btoa('a')}"`)) break;
    }
    const revisions = [...received.matchAll(/"mod_revision":"(\d+)"/g)].map(([, digits]) => Number(digits));
    expect([revisions[0], revisions.at(-1)]).toEqual([2, lastZxid + 2]);
  });

  test('a backup and a data directory keep the zxids, and the gaps are not taken for lost data', async () => {
    expect(await quorate(cluster, 'snapshot', 'save', 'saved')).toMatchObject({ code: 0 });
    await expectImportedIn('saved');
    await cluster.kill('n1');
    expect(await quorate(cluster, 'data', 'check', 'data/n1')).toMatchObject({ code: 0 });
    expect(await quorate(cluster, 'data', 'rescue', 'data/n1', 'rescued')).toMatchObject({ code: 0 });
    await expectImportedIn('rescued');
  });
});
