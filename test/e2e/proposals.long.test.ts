import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { saveBackup } from '../support/restore.js';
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

it('a change that is restored after its time waits until it is resumed, while a revert runs', async () => {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  const { config } = cluster.client();
  const { id } = await config.proposals.propose([{ name: 'prod/banner', put: 'sale' }], { at: '+30m' });
  await config.proposals.propose([{ name: 'prod/debug', put: 'on' }], { until: '+45m' });
  const file = path.join(cluster.directory, 'backup.snapshot');
  await saveBackup(cluster, file);
  await config.proposals.withdraw(id);

  await cluster.kill('n1');
  await cluster.removeData('n1');
  expect((await quorate(cluster, 'backup', 'restore', file)).output).toContain(`proposal ${id} in prod`);
  cluster.boot('n1', { clockAheadMs: 3_600_000 });
  await cluster.leader();
  // The leader handles due proposals in the order of their times.
  await until('the temporary change is reverted', async () => (await config.get('prod/debug')) === undefined);
  expect(await config.proposals.get(id)).toMatchObject({ state: 'WAITING', held: true });
  expect(await quorate(cluster, 'config', 'resume', String(id))).toMatchObject({ code: 0 });
  await until('it is published', () => config.get('prod/banner'));
});
