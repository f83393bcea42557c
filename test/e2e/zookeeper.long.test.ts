import { expect, onTestFailed, onTestFinished, test } from 'vitest';
import { Mode } from '../protocols/zookeeper/calls.js';
import { Client, monitor } from '../protocols/zookeeper/client.js';
import { solrProblems } from '../protocols/zookeeper/solr-status.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

test('a killed leader ends no session, moves no lock, and loses or reorders no write', async () => {
  // On a busy host the election may take so long that the follower would disconnect its client.
  const cluster = await TestCluster.start({ limits: { keepAliveDeadlineMs: 60_000 } });
  onTestFinished(() => cluster.stop());
  onTestFailed(() => console.error(cluster.started.map((name) => cluster.output(name)).join('\n')));
  const leader = await cluster.leader();
  const [atLeader = '', atFollower = ''] = [leader, ...cluster.others(leader)].map(
    (name) => cluster.member(name).client,
  );
  const open = (address: string) => Client.openWithRetry(address, { timeoutMs: 120_000 });
  const [holder, rival] = [await open(atLeader), await open(atFollower)];
  await holder.must('create', '/queue');
  const lock = await holder.must('create2', '/lock', { mode: Mode.ephemeral });
  await rival.must('sync');
  await rival.must('exists', '/lock', { watch: true });

  const creates = Array.from({ length: 2_000 }, () => rival.must('create', '/queue/', { mode: Mode.sequential }));
  const [created] = await Promise.all([Promise.all(creates), creates[0]?.then(() => cluster.kill(leader))]);
  expect(created.map(({ path }) => Number(path?.slice(-10)))).toEqual([...creates.keys()]);

  // The member loads the session and the tree from its disk.
  cluster.boot(leader);
  const back = await Client.openWithRetry(atLeader, holder.terms, holder.zxid);
  await back.send({ op: 'setWatches', since: holder.zxid, lists: [['/lock'], [], ['/queue']] });
  expect(back.events).toEqual(['children /queue']);
  expect((await back.must('exists', '/lock')).stat).toEqual(lock.stat);
  expect(await back.must('exists', '/queue')).toEqual(await rival.must('exists', '/queue'));
  expect(await rival.takeEvents()).toEqual([]);
  await back.wire.close();
  expect(await rival.takeEvents()).toEqual(['deleted /lock']);
});

test("Solr's status page is green, also with a learner, and mntr follows a follower's death", async () => {
  const cluster = await TestCluster.start();
  onTestFinished(() => cluster.stop());
  const voters = cluster.endpoints;
  const leader = await cluster.leader();
  const leaderReports = (figures: Record<string, string>) =>
    expect.poll(() => monitor(cluster.member(leader).client), { timeout: 60_000 }).toMatchObject(figures);
  await expect.poll(() => solrProblems(voters), { timeout: 60_000 }).toEqual([]);

  const learner = await cluster.prepareJoiner('n4');
  cluster.boot('n4', { flags: ['--stay-learner'] });
  await leaderReports({
    learners: '3',
    followers: '2',
    synced_followers: '2',
    synced_observers: '1',
    quorum_size: '3',
  });
  await until(
    'it serves',
    async () => (await monitor(learner.client).catch(() => undefined))?.server_state === 'observer',
  );
  expect(await solrProblems(voters)).toEqual([]);

  await cluster.kill(cluster.others(leader)[0] ?? '');
  await leaderReports({ learners: '2', followers: '1', synced_followers: '1', synced_observers: '1' });
});
