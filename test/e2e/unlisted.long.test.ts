import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { start } from '../support/command.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

it('a member that is not in the settings joins the listed members and becomes a voter', async () => {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  const [client, peer] = await freePorts(2);
  const addresses = [`--client=localhost:${client}`, `--peer=localhost:${peer}`, '--listen=127.0.0.1'];
  const member = start(cluster, 'member', '--name=n2', '--settings=cluster.yml', ...addresses);
  onTestFinished(async () => {
    member.signal('SIGKILL');
    await member.ended();
  });
  const asked = cluster.pinned('n1').cluster;
  const voter = await until('it votes', async () =>
    (await asked.members()).members.find(({ name, learner }) => name === 'n2' && !learner),
  );
  expect(voter.peerAddress).toBe(`localhost:${peer}`);
});
