/** The early campaign at startup. These tests let no election timer expire, unless they say so. */
import { afterEach, expect, it } from 'vitest';
import { electionTicks, MemoryCluster, type TestMember } from '../harness.js';

let cluster: MemoryCluster;
afterEach(() => cluster.stop());

const beforeAnyTimeout = () => cluster.tick(electionTicks - 1);

async function write(member: TestMember): Promise<void> {
  const response = member.put('x');
  await cluster.until('the write is acknowledged', () => response.status === 'OK');
}

it.each(['123', '132', '213', '231', '312', '321'])(
  'members that start and restart in the order %s elect a leader at once, in one term',
  async (order) => {
    cluster = new MemoryCluster();
    for (const term of [1, 2]) {
      // The leader goes last, or the others would replace it.
      for (const member of cluster.followers) await member.crash();
      for (const member of cluster.running) await member.crash();
      for (const id of order) await cluster.member(Number(id)).start();
      await beforeAnyTimeout();
      expect(cluster.leader?.running.status().term).toBe(term);
    }
  },
);

it('the longest log wins at once after a restart', async () => {
  cluster = await MemoryCluster.start();
  await cluster.member(1).crash();
  await write(await cluster.elected());
  for (const member of cluster.running) await member.crash();
  for (const member of cluster.members) await member.start();
  await beforeAnyTimeout();
  expect(cluster.member(1).versionOf('x')).toBe(1);
});

it('a majority waits for its timers while a member is missing', async () => {
  cluster = new MemoryCluster();
  for (const id of [1, 2]) await cluster.member(id).start();
  await beforeAnyTimeout();
  expect(cluster.running.map(({ running }) => running.status().role)).toEqual(['follower', 'follower']);
  await cluster.elected();
});

it('two empty members do not found a new cluster before the third reaches them', async () => {
  cluster = await MemoryCluster.start();
  await write(cluster.member(3));
  for (const member of cluster.members) await member.crash();
  const empty = [cluster.member(1), cluster.member(2)];
  for (const member of empty) {
    member.loseData();
    await member.start();
  }
  await beforeAnyTimeout();
  await cluster.member(3).start();
  await beforeAnyTimeout();
  expect(empty.map(({ running }) => running.status().recovering)).toEqual([true, true]);
  expect(cluster.leader).toBeUndefined();
});

it('followers that restart together keep their leader', async () => {
  cluster = await MemoryCluster.start();
  await cluster.converged();
  const { followers } = cluster;
  const { leader, term } = (await cluster.elected()).running.status();
  for (const member of followers) await member.crash();
  for (const member of followers) await member.start();
  await beforeAnyTimeout();
  for (const { running } of cluster.members) expect(running.status()).toMatchObject({ leader, term });
});
