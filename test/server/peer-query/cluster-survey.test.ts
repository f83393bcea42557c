/** A status query that times out is no evidence that a member is down, or that the quorum is lost. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { findConditions } from '../../../src/base/conditions/table.js';
import { ClusterSurvey, type Survey } from '../../../src/server/peer-query/cluster-survey.js';
import { encodeJson } from '../../../src/server/peer-query/queries.js';
import { electionTicks, MemoryCluster, type TestMember } from '../../replica/harness.js';

let cluster: MemoryCluster;
let leader: TestMember;

beforeEach(async () => {
  cluster = await MemoryCluster.start();
  leader = await cluster.elected();
  await cluster.converged();
});
afterEach(() => cluster.stop());

/** The other members never answer a status query. */
function answerQueries(...members: TestMember[]): void {
  for (const { running } of members)
    running.peerQueries.handler = async () => encodeJson({ report: running.status(), alarms: [], subscribersTags: {} });
}

async function surveyBy({ running }: TestMember) {
  let survey: Survey | undefined;
  const read = new ClusterSurvey(running, 'shop').read();
  void read.then((result) => (survey = result));
  await cluster.until('the survey ends', () => survey !== undefined);
  const { cluster: facts, isLed } = await read;
  const kinds = findConditions({ cluster: { ...facts, hasQuorum: isLed } }, 0).map(({ kind }) => kind);
  return { ...facts, kinds, states: facts.members.map(({ state }) => state) };
}

test('members that work but answer late are neither down nor a lost quorum', async () => {
  for (const member of cluster.members)
    expect(await surveyBy(member)).toMatchObject({
      kinds: [],
      hasQuorum: true,
      canLose: 1,
      leader: leader.running.memberName,
      states: ['unknown', 'unknown', 'unknown'],
    });
});

test('members that are silent are down, although their connections are open', async () => {
  answerQueries(...cluster.members);
  cluster.isolate(leader);
  await cluster.tick(6 * electionTicks);
  expect(await surveyBy(leader)).toMatchObject({
    hasQuorum: false,
    kinds: ['no-quorum', 'member-down', 'member-down'],
  });
});

test('members that have exited are down at once', async () => {
  for (const follower of cluster.followers) await follower.crash();
  expect((await surveyBy(leader)).kinds).toEqual(['no-quorum', 'member-down', 'member-down']);
});

test('late members with stalled disks are no quorum', async () => {
  const { followers } = cluster;
  for (const follower of followers) follower.stuckAt = () => true;
  await cluster.until('both have stalled', () => followers.every(({ id }) => leader.running.hasStalledDisk(id)));
  expect(await surveyBy(leader)).toMatchObject({ hasQuorum: false, kinds: ['no-quorum', 'alarm', 'alarm'] });
  for (const follower of followers) await follower.unstick();
});

test('a member that has stepped aside, and so has no leader, sees the quorum of the others', async () => {
  await cluster.stop();
  cluster = await MemoryCluster.start({ comparesClocks: true });
  await cluster.converged();
  answerQueries(...cluster.members);
  const [aside = leader] = cluster.followers;
  aside.clockAheadMs = 86_400_000;
  await cluster.until('it has no leader', () => aside.running.status().leader === undefined, 1_000);
  const { hasQuorum, kinds } = await surveyBy(aside);
  expect([hasQuorum, kinds.includes('no-quorum')]).toEqual([false, false]);
});
