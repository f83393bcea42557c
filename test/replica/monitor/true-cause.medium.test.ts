/** A late write is blamed on the disk only for the disk's own time. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { electionTicks, MemoryCluster, type TestMember, tickMs } from '../harness.js';
import { FakeCpu } from './fake-cpu.js';

let cluster: MemoryCluster;
let leader: TestMember;

beforeEach(async () => {
  cluster = new MemoryCluster();
  for (const member of cluster.members) {
    member.cpu = new FakeCpu();
    await member.start();
  }
  leader = await cluster.elected();
  await cluster.converged();
});
afterEach(async () => {
  for (const member of cluster.running) await member.unstick();
  await cluster.stop();
});

async function starve(member: TestMember, seconds: number): Promise<void> {
  for (let ms = 0; ms < 1_000 * seconds; ms += tickMs) {
    if (member.cpu instanceof FakeCpu) member.cpu.wait(0.9 * tickMs);
    await cluster.tick();
  }
}

async function holdWrite(): Promise<void> {
  leader.stuckAt = () => true;
  leader.put('a');
  await cluster.until('the write is in flight', () => leader.isStuck);
}

test('writes without an fsync do not count as syncs', async () => {
  const { sync } = leader.running.load().stages;
  const [before, kinds] = [sync.count, [] as boolean[]];
  leader.stuckAt = (synced) => kinds.push(synced) < 0;
  leader.put('a');
  await cluster.tick(5);
  expect([kinds, sync.count - before]).toEqual([[true, false], 1]);
});

test('an idle member notices a slow disk', async () => {
  const [member = leader] = cluster.followers;
  await member.stop();
  member.cpu = undefined;
  await member.start();
  member.stuckAt = (synced) => synced;
  for (let syncs = 0; syncs < 8; syncs++) {
    await cluster.until('it syncs', () => member.isStuck);
    await cluster.tick(400 / tickMs);
    await member.finishWrite();
  }
  expect(member.running.load().recentSyncMs).toBe(400);
});

test('a leader with CPU time blames its disk', async () => {
  await holdWrite();
  await cluster.tick(3 * electionTicks);
  expect(leader.warnings).toEqual([
    expect.stringContaining('the disk is stalled'),
    expect.stringContaining('slow disk'),
  ]);
});

test('a starved leader hands over and names the CPU, and still detects a real stall in the end', async () => {
  await starve(leader, 2);
  await holdWrite();
  await starve(leader, 30);
  expect(cluster.leader).not.toBe(leader);
  expect(leader.warnings).toContain('this member is short of CPU time; transferring leadership');
  expect(leader.warnings.join()).not.toContain('disk');
  expect(leader.running.hasStalledDisk()).toBe(false);
  await starve(leader, 75);
  expect(leader.running.hasStalledDisk()).toBe(true);
});

test('a pause of the process is not a slow disk', async () => {
  await holdWrite();
  cluster.now += 3_000;
  await cluster.tick();
  expect(leader.warnings).toEqual([expect.stringContaining('paused or busy')]);
});
