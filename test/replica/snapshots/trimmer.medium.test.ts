/** Tests Raft log retention. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { MemoryCluster, type TestMember } from '../harness.js';

const value = Buffer.alloc(1_000);
const keptEntries = 40;
const bounds = { trimBytes: 2 * value.length, trimPoints: 4, untruncatedLogBytes: 20 * value.length };
let cluster: MemoryCluster;

afterEach(() => {
  for (const member of cluster.members) expect(member.fatal).toBeUndefined();
});

async function start(): Promise<TestMember> {
  cluster = await MemoryCluster.start({ keepLogBytes: keptEntries * value.length, bounds });
  return present(cluster.leader, 'there is a leader');
}

async function write(member: TestMember, entries: number): Promise<void> {
  for (let n = 0; n < entries; n++) {
    member.put('key', value);
    await cluster.tick();
  }
}

const firstOf = (member: TestMember) => member.running.status().firstIndex;
const lengthOf = (member: TestMember) => member.running.status().lastIndex - firstOf(member) + 1;

describe('the log', () => {
  it('is not trimmed while it is small', async () => {
    const leader = await start();
    await write(leader, 15);
    expect(cluster.members.map(firstOf)).toEqual([1, 1, 1]);
    await write(leader, 10);
    for (const member of cluster.members) expect(firstOf(member)).toBeGreaterThan(15);
  });

  it('stays short after the first trim while all members keep up', async () => {
    const leader = await start();
    await write(leader, 2 * keptEntries);
    for (const member of cluster.members) expect(lengthOf(member)).toBeLessThan(10);
  });

  it('retains the entries that a member is missing, even on a follower that later becomes leader', async () => {
    const leader = await start();
    await write(leader, 2 * keptEntries);
    const [away, other] = cluster.followers as [TestMember, TestMember];
    await away.stop();
    await write(leader, keptEntries - 15);
    await leader.crash();
    await away.start();
    const staged = vi.spyOn(present(away.store, 'it runs'), 'stageSnapshot');
    await cluster.until('it has caught up', () => away.versionOf('key') === 3 * keptEntries - 15);
    expect(cluster.leader).toBe(other);
    expect(staged).not.toHaveBeenCalled();
  });

  it('does not exceed the retention limit for a member that stays down', async () => {
    const leader = await start();
    await write(leader, 2 * keptEntries);
    const [away] = cluster.followers as [TestMember];
    await away.stop();
    await write(leader, 3 * keptEntries);
    expect(lengthOf(leader)).toBeGreaterThan(keptEntries - 5);
    expect(lengthOf(leader)).toBeLessThan(keptEntries + 15);
    await away.start();
    await cluster.until('it has caught up', () => away.versionOf('key') === 5 * keptEntries);
  });
});
