import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

it('a scheduled change survives its leader, and is published once a majority of clocks reach its time', async () => {
  const cluster = await TestCluster.start();
  onTestFinished(() => cluster.stop());
  const { config } = cluster.client();
  const { id } = await config.proposals.propose([{ name: 'prod/banner', put: 'sale' }], { at: '+1h' });
  const first = await cluster.leader();
  const [second = ''] = cluster.others(first);
  await Promise.all([cluster.kill(first), cluster.kill(second)]);
  for (const name of [first, second]) cluster.boot(name, { clockAheadMs: 3_600_000 });
  await cluster.leader();
  await until('it is published', () => config.get('prod/banner'));
  expect(await config.history('prod/banner')).toMatchObject([{ version: 1, comment: `proposal ${id}` }]);
});
