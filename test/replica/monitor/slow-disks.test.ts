/** Disks on which a write takes longer than an election timeout: a leader is deposed for its own, if others have better ones, and not for everybody's. */
import { afterEach, describe, expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { electionTicks, TestCluster, type TestMember } from '../harness.js';

let cluster: TestCluster;
afterEach(() => cluster.stop());

async function start(): Promise<TestMember> {
  cluster = await TestCluster.start();
  return present(cluster.leader, 'a leader');
}

/** Every synced write takes three election timeouts from now on. Lets so many of them pass, or as many as it takes. */
async function slowWrites(most: number, until: () => boolean = () => false): Promise<void> {
  for (const member of cluster.running) member.stuckAt = (synced) => synced;
  for (let writes = 0; writes < most && !until(); writes++) {
    await cluster.tick(3 * electionTicks);
    for (const member of cluster.running) await member.finishWrite();
  }
}

describe('a leader', () => {
  it.each([
    ['entries', (synced: boolean) => synced],
    ['state', (synced: boolean) => !synced],
  ])(
    'whose disk alone does not finish a write of %s hands over as soon as an election timeout has passed',
    async (_, stuckAt) => {
      const leader = await start();
      leader.stuckAt = stuckAt;
      leader.put('a');
      await cluster.until('the disk is stalled', () => leader.isStuck);
      await cluster.until('another one leads', () => cluster.leader !== leader, electionTicks + 3);
      const other = present(cluster.leader, 'a leader');
      const answer = other.put('b');
      await cluster.until('it answers', () => answer.said === 'OK', 3);
      await leader.unstick();
      await cluster.even();
    },
  );

  it('stays when all disks are slow, and answers everything', async () => {
    const leader = await start();
    const { term } = leader.running.status();
    for (let round = 0; round < 4; round++) {
      const answers = cluster.members.map((member) => member.put(`${round}/${member.id}`));
      await slowWrites(3, () => answers.every(({ calls }) => calls > 0));
      expect(answers.map(({ said }) => said)).toEqual(['OK', 'OK', 'OK']);
    }
    expect([cluster.leader, leader.running.status().term]).toEqual([leader, term]);
  });

  it('is found by one election when all disks are slow', async () => {
    const leader = await start();
    const { term } = leader.running.status();
    for (const member of cluster.running) member.stuckAt = (synced) => synced;
    await leader.crash();
    await slowWrites(6, () => cluster.leader !== undefined);
    expect(cluster.leader?.running.status().term).toBe(term + 1);
    const answer = present(cluster.leader, 'a leader').put('a');
    await slowWrites(4, () => answer.calls > 0);
    expect(answer.said).toBe('OK');
  });
});
