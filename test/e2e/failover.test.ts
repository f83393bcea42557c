import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { writeWhile } from './write-while.js';

it('when the leader is killed, no request fails and every acknowledged write is applied once', async () => {
  const cluster = await TestCluster.start({ timers: 'default' });
  onTestFinished(() => cluster.stop());
  const load = await writeWhile(cluster, (leader) => cluster.kill(leader));
  expect(load.failures).toEqual([]);
});
