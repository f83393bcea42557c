import { expect, it, onTestFinished } from 'vitest';
import { Client } from '../protocols/zookeeper/client.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';

it('doctor names the limit when its address has used up its connections', async () => {
  const cluster = await TestCluster.prepare({ members: 1, settings: 'limits: { connectionsPerAddress: 2 }' });
  onTestFinished(() => cluster.stop());
  cluster.boot('n1');
  for (let i = 0; i < 2; i++) await Client.openWithRetry(cluster.member('n1').client, { timeoutMs: 120_000 });
  const { code, output } = await quorate(cluster, 'doctor', '--settings', cluster.settingsPath);
  expect(code).toBe(4);
  expect(output).toContain('limits.connectionsPerAddress');
  expect(output).not.toMatch(/stop the process|start the member/);
});
