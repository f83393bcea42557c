import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { ApiClient, type WireError } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';

it('an overwrite loop hits its quota, which survives a leader failure and a restart, and recovers by itself', async () => {
  const cluster = await TestCluster.start({ limits: { tenantHistoryMs: 2_000 } });
  onTestFinished(() => cluster.stop());
  const { quotas } = cluster.client();
  const max = 250_000;
  await quotas.set({ scope: 'prefix', name: '/loop/' }, { bytes: max });
  const leader = await cluster.leader();
  const [survivor = ''] = cluster.others(leader);
  const etcd = new ApiClient(Number(cluster.member(survivor).client.split(':').at(-1)));
  onTestFinished(() => etcd.close());
  const put = (key: string) =>
    etcd.call(kvService.put, { key: Buffer.from(key), value: Buffer.alloc(100_000) }).then(
      () => 'ok',
      ({ text }: WireError) => text,
    );

  await until('the loop is rejected', async () => (await put('/loop/k')).includes('key prefix "/loop/"') || undefined);
  expect(await put('/other/k')).toBe('ok');
  await cluster.kill(leader);
  await until('the history is compacted', async () => (await put('/loop/k')) === 'ok' || undefined);

  cluster.boot(leader);
  const [restarted] = await until('it has caught up', () =>
    cluster
      .pinned(leader)
      .quotas.list()
      .catch(() => undefined),
  );
  expect(restarted?.limits).toEqual({ bytes: max });
  expect(restarted?.used.bytes).toBeLessThanOrEqual(max);
  expect(restarted?.used.bytes).toBeGreaterThan(100_000);
});

it('a team that rewrites a key inside its quota loses only its own history, also after a restart and a restore', async () => {
  const options = { members: 1, logLevel: 'warn', limits: { tenantHistoryMs: 500 } };
  const [cluster, restored] = [
    await TestCluster.start(options),
    await TestCluster.prepare({ ...options, cluster: 'copy' }),
  ];
  onTestFinished(async () => void (await Promise.all([cluster.stop(), restored.stop()])));
  const etcdOf = ({ endpoints: [address = ''] }: TestCluster) => {
    const client = new ApiClient(Number(address.split(':').at(-1)));
    onTestFinished(() => client.close());
    return client;
  };
  const etcd = etcdOf(cluster);
  const put = (key: string) => etcd.call(kvService.put, { key: Buffer.from(key), value: Buffer.alloc(1_000) });
  await cluster.client().quotas.set({ scope: 'prefix', name: '/loop/' }, { bytes: 100 * 1_024 });
  await put('/loop/k');
  const revision = (await put('/other/k')).header?.revision;
  await put('/other/k');
  const readOld = (client: ApiClient, key: string) =>
    client.call(kvService.range, { key: Buffer.from(key), revision }).then(
      ({ kvs }) => `${kvs.length} key`,
      ({ text }: WireError) => text,
    );
  const compacted = 'etcdserver: mvcc: required revision has been compacted';
  const expectOnlyLoopCompacted = async (of: TestCluster) => {
    const client = etcdOf(of);
    expect([await readOld(client, '/loop/k'), await readOld(client, '/other/k')]).toEqual([compacted, '1 key']);
  };

  for (let i = 0; i < 60; i++) await put('/loop/k');
  await until('the loop is compacted', async () => (await readOld(etcd, '/loop/k')) === compacted || undefined);
  await expectOnlyLoopCompacted(cluster);
  await until(
    'it is logged',
    () => /compacted the history of key prefix .*\/loop\//.test(cluster.output('n1')) || undefined,
  );

  const file = path.join(cluster.directory, 'backup');
  expect(await quorate(cluster, 'snapshot', 'save', file)).toMatchObject({ code: 0 });
  await cluster.kill('n1');
  cluster.boot('n1');
  await cluster.leader();
  await expectOnlyLoopCompacted(cluster);

  expect(
    await quorate(restored, 'snapshot', 'restore', file, '--settings', restored.settingsPath, '--name', 'n1'),
  ).toMatchObject({ code: 0 });
  restored.boot('n1');
  await restored.leader();
  expect(await readOld(etcdOf(restored), '/loop/k')).toBe(compacted);
});
