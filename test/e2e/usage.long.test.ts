import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';

it('limits watches on each member, sums them in the report, and names a dead member', async () => {
  const cluster = await TestCluster.start({ members: 3 });
  onTestFinished(() => cluster.stop());
  const client = connect({ endpoints: cluster.endpoints });
  onTestFinished(() => client.close());
  await client.quotas.set({ scope: 'anonymous' }, { watches: 1 });
  // A linearizable read makes n1 apply the quota.
  await fetch(`http://${cluster.member('n1').client}/api/v1/quotas`);
  const leaving = new AbortController();
  onTestFinished(() => leaving.abort());
  const events = (name: string) =>
    fetch(`http://${cluster.member(name).client}/api/v1/events`, { signal: leaving.signal });
  const streams = [await events('n1'), await events('n2'), await events('n3')];
  expect((await events('n1')).status).toBe(429);
  expect(streams.map(({ status }) => status)).toEqual([200, 200, 200]);
  const { owners, silentMembers } = await client.quotas.usage({ by: 'user' });
  expect([owners[0]?.totals.watches, owners[0]?.used.watches, silentMembers]).toEqual([3, 1, []]);

  await cluster.kill('n3');
  expect(await client.quotas.usage({ by: 'user' })).toMatchObject({
    owners: [{ totals: { watches: 2 } }],
    silentMembers: ['n3'],
  });
});
