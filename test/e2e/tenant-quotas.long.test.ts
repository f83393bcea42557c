import { expect, it, onTestFinished } from 'vitest';
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { ApiClient, type WireError } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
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
