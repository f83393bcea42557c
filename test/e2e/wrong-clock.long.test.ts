/**
 * A member checks tokens by the time that the majority agrees on. This needs real processes, because all members in one
 * process would share the clock in src/base/wall-clock.ts. test/replica/monitor has the rules in virtual time.
 */
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

const dayMs = 86_400_000;
const password = 'correct horse';

it("expires no token and no instance when the leader's clock jumps 100 days ahead", async () => {
  const cluster = await TestCluster.prepare();
  onTestFinished(() => cluster.stop());
  for (const { name } of cluster.members) cluster.boot(name, { clockAheadMs: 0 });
  const leader = await cluster.leader();
  const [other = '', third = ''] = cluster.others(leader);
  await cluster.client().auth.enable('root', password);
  const root = connect({ endpoints: [cluster.member(other).client], user: 'root', password });
  const { secret: token } = await root.auth.createToken('app', { ttlMs: 30 * dayMs });
  const app = connect({ endpoints: [leader, other].map((name) => cluster.member(name).client), token });
  const pinned = connect({ endpoints: [cluster.member(leader).client], token });
  onTestFinished(async () => void (await Promise.all([root, app, pinned].map((client) => client.close()))));
  await app.registry.register({ namespace: 'prod', service: 'api', id: 'one', address: '127.0.0.1', port: 1 });
  const aside = async () => (await root.cluster.status()).alarms.find(({ kind }) => kind === 'aside');

  await cluster.setClockAhead(leader, 100 * dayMs);
  const alarm = await until('the leader steps aside', async () => {
    await app.config.put('prod/during', 'the jump');
    return aside();
  });
  expect(alarm.message).toContain(`${leader} has stepped aside because its clock is wrong`);

  // Now the quorum needs the member, which serves by the time that it has learned from the others.
  await cluster.kill(third);
  await until('the member returns', async () => !(await aside()));
  await until('it serves clients', () => pinned.config.put('prod/through', 'it').catch(() => undefined));
  await root.cluster.transferLeadership(leader);
  await root.auth.createToken('second', { ttlMs: dayMs });
  await pinned.config.put('prod/while', 'it leads');
  expect((await root.auth.tokens()).map(({ name }) => name).sort()).toEqual(['app', 'second']);
  expect(await pinned.registry.listInstances('prod', 'api')).toHaveLength(1);
});
