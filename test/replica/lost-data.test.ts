/**
 * Members that lose the end of their log recover from the others. If too many do, they halt until an operator accepts
 * the loss.
 */
import { afterEach, expect, it } from 'vitest';
import { MemoryCluster, type TestMember } from './harness.js';

let cluster: MemoryCluster;
afterEach(() => cluster.stop());

/** Writes `count` keys, each in its own log entry. */
async function write(member: TestMember, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const response = member.put(`x/${i}`);
    await cluster.until('the write is acknowledged', () => response.status === 'OK');
  }
}

it('a member that lost data serves no reads until it has recovered from the others', async () => {
  cluster = await MemoryCluster.start();
  const [lost, other] = cluster.followers as [TestMember, TestMember];
  await write(other, 12);
  await cluster.converged();
  await lost.crash();
  lost.loseLastWrites(10);
  cluster.isolate(lost);
  await lost.start();
  expect(lost.running.status().recovering).toBe(true);
  expect(lost.running.isBehind).toBe(true);
  const read = lost.read('x/11');
  await cluster.until('the caller is sent elsewhere', () => read.status === 'MEMBER_STARTING');
  await cluster.tick(200);
  expect(lost.unrecoverable).toBeUndefined();
  cluster.heal();
  await cluster.until('the member has recovered', () => !lost.running.isBehind);
  await cluster.converged();
  expect(lost.versionOf('x/11')).toBe(1);
});

it('if all members lose data they halt, and continue from the longest log once the loss is accepted', async () => {
  cluster = await MemoryCluster.start();
  await write(cluster.member(1), 30);
  await cluster.converged();
  const { members } = cluster;
  for (const member of members) await member.crash();
  for (const [i, member] of members.entries()) member.loseLastWrites([25, 12, 20][i] ?? 0);
  for (const member of members) await member.start();
  await cluster.until('all give up', () => members.every(({ unrecoverable }) => unrecoverable?.length === 2));
  expect(cluster.leader).toBeUndefined();
  for (const member of members) {
    await member.stop();
    // A later start detects no new loss, but must remember the earlier one.
    await member.start();
    expect(member.running.status().recovering).toBe(true);
    await member.stop();
    await member.acceptLoss();
  }
  for (const member of members) await member.start();
  const maxIndex = Math.max(...members.map((member) => member.running.status().lastIndex));
  const leader = await cluster.elected();
  expect(leader.id).toBe(2);
  await cluster.converged();
  expect(leader.running.status().lastIndex).toBeGreaterThan(maxIndex);
  const left = members.map((member) => Array.from({ length: 30 }, (_, i) => member.versionOf(`x/${i}`)).join(''));
  expect(left[0]).toMatch(/^1{5,29}0+$/);
  expect(new Set(left).size).toBe(1);
  await write(cluster.member(3), 1);
});
