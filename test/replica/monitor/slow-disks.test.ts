/**
 * Disk writes that take longer than an election timeout. A leader steps down if only its own disk is slow, but not if
 * all disks are.
 */
import { afterEach, describe, expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { electionTicks, MemoryCluster, type TestMember } from '../harness.js';

let cluster: MemoryCluster;
afterEach(() => cluster.stop());

async function start(): Promise<TestMember> {
  cluster = await MemoryCluster.start();
  return present(cluster.leader, 'a leader');
}

/**
 * Makes every synced write take three election timeouts, and completes up to `maxWrites` of them or until the condition
 * holds.
 */
async function slowWrites(maxWrites: number, until: () => boolean = () => false): Promise<void> {
  for (const member of cluster.running) member.stuckAt = (synced) => synced;
  for (let writes = 0; writes < maxWrites && !until(); writes++) {
    await cluster.tick(3 * electionTicks);
    for (const member of cluster.running) await member.finishWrite();
  }
}

/** Sends a write and a read through every member at once, in several rounds. All succeed, under the same leader. */
async function expectAllServed(rounds: number): Promise<void> {
  const leader = present(cluster.leader, 'a leader');
  const { term } = leader.running.status();
  for (let round = 0; round < rounds; round++) {
    const responses = cluster.running.flatMap((member) => [member.put(`${round}/${member.id}`), member.read('0/1')]);
    await slowWrites(3, () => responses.every(({ calls }) => calls > 0));
    expect(responses.map(({ status }) => status)).toEqual(responses.map(() => 'OK'));
  }
  expect([cluster.leader, leader.running.status().term]).toEqual([leader, term]);
}

describe('a leader', () => {
  it.each([
    ['entries', (synced: boolean) => synced],
    ['state', (synced: boolean) => !synced],
  ])('transfers leadership after an election timeout if only its disk stalls on writing %s', async (_, stuckAt) => {
    const leader = await start();
    leader.stuckAt = stuckAt;
    leader.put('a');
    await cluster.until('the disk is stalled', () => leader.isStuck);
    await cluster.until('another one leads', () => cluster.leader !== leader, electionTicks + 3);
    const other = present(cluster.leader, 'a leader');
    const response = other.put('b');
    await cluster.until('it answers', () => response.status === 'OK', 3);
    await leader.unstick();
    await cluster.converged();
  });

  it('keeps leadership and completes all writes and reads when all disks are slow', async () => {
    await start();
    await expectAllServed(4);
  });

  it('is elected in a single term when all disks are slow, and stays when the old one returns', async () => {
    const leader = await start();
    const { term } = leader.running.status();
    for (const member of cluster.running) member.stuckAt = (synced) => synced;
    await leader.crash();
    await slowWrites(6, () => cluster.leader !== undefined);
    expect(cluster.leader?.running.status().term).toBe(term + 1);
    const response = present(cluster.leader, 'a leader').put('a');
    await slowWrites(4, () => response.calls > 0);
    expect(response.status).toBe('OK');

    leader.stuckAt = () => false;
    await leader.start();
    await slowWrites(4);
    await expectAllServed(2);
    expect(cluster.leader?.running.status().term).toBe(term + 1);
  });
});
