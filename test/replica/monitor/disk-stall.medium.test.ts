/** A member whose disk completes no writes is reported, and nothing counts on it until the disk responds again. */
import { afterEach, describe, expect, test } from 'vitest';
import type { MemberChangeRequest } from '../../../src/replica/types.js';
import { electionTicks, MemoryCluster, type TestMember, tickMs } from '../harness.js';

const ticksIn = (seconds: number): number => (1_000 * seconds) / tickMs;

let cluster: MemoryCluster;
let leader: TestMember;
let healthy: TestMember;
let sick: TestMember;

afterEach(async () => {
  const failures = cluster.members.map(({ fatal }) => fatal);
  await cluster.stop();
  expect(failures).toEqual([undefined, undefined, undefined]);
});

async function start(): Promise<void> {
  cluster = await MemoryCluster.start();
  leader = await cluster.elected();
  [sick, healthy] = cluster.followers as [TestMember, TestMember];
  await cluster.converged();
}

function hang(...members: TestMember[]): void {
  for (const member of members) member.stuckAt = () => true;
}

const stalled = ({ running }: TestMember): string =>
  running.alarms.flatMap(({ kind, member }) => (kind === 'diskstall' ? member : [])).join();
const untilStalled = (...members: TestMember[]) =>
  cluster.until(`all members report ${members.length} stalled disks`, () =>
    cluster.running.every((each) => stalled(each) === members.map(({ id }) => id).join()),
  );
const untilAside = (member: TestMember) =>
  cluster.until('it has stepped aside', () => member.running.hasSteppedAside(), ticksIn(25));
const untilHealthy = () =>
  cluster.until('no alarm is left', () => cluster.running.every(({ running }) => running.alarms.length === 0));

/** Returns 'OK' or the error. */
async function outcomeOf(request: Promise<unknown>): Promise<string> {
  let outcome = '';
  request.then(
    () => (outcome = 'OK'),
    (error: { reason: string; message: string }) => (outcome = `${error.reason}: ${error.message}`),
  );
  await cluster.until('the request completes', () => outcome !== '');
  return outcome;
}

const change = (wanted: MemberChangeRequest) => outcomeOf(leader.running.changeMembership(wanted, cluster.now + 5_000));

test.each([
  ['a follower under load', () => sick, true],
  ['an idle follower', () => sick, false],
  ['a leader under load', () => leader, true],
  ['an idle leader', () => leader, false],
])('%s raises the alarm, steps aside, and returns by itself', async (_name, pick, isLoaded) => {
  await start();
  const member = pick();
  hang(member);
  if (isLoaded) healthy.put('a');
  await untilStalled(member);
  await untilAside(member);
  await cluster.until('another member leads', () => ![undefined, member].includes(cluster.leader));
  const response = healthy.put('b');
  await cluster.until('the write is acknowledged', () => response.status === 'OK', 3);
  expect(healthy.running.isActivePeer(member.id)).toBe(false);

  await member.unstick();
  await untilHealthy();
  expect([member.running.hasSteppedAside(), member.versionOf('b')]).toEqual([false, 1]);
});

test('a member serves reads again as soon as the quorum needs it', async () => {
  await start();
  hang(sick);
  await untilAside(sick);
  await cluster.tick(2 * electionTicks);
  leader.put('a');
  await cluster.tick();
  await healthy.crash();
  await cluster.until('it is back in service', () => !sick.running.hasSteppedAside());
  const read = sick.read('a');
  await cluster.until('the read completes', () => read.status === 'OK');
  expect([read.seen, stalled(sick)]).toEqual([1, `${sick.id}`]);
});

test.each([
  ['under load', true],
  ['and only the leader has something to write', false],
])('if all disks hang %s, the leader stays and every member serves reads', async (_name, isLoaded) => {
  await start();
  const { term } = leader.running.status();
  hang(...cluster.members);
  if (!isLoaded) cluster.passes = ({ message }) => message?.kind !== 'appendRequest';
  leader.put('a');
  await cluster.settle();
  for (let tick = 0; tick < ticksIn(30); tick++) {
    await cluster.tick();
    expect(cluster.members.filter(({ running }) => running.hasSteppedAside())).toEqual([]);
  }
  await untilStalled(...cluster.members);
  const reads = cluster.members.map((member) => member.read('a'));
  await cluster.until('the reads complete', () => reads.every(({ status }) => status === 'OK'), 3);
  expect([cluster.leader, leader.running.status().term]).toEqual([leader, term]);

  cluster.heal();
  for (const member of cluster.members) await member.unstick();
  await untilHealthy();
});

describe('while an idle follower is stalled', () => {
  async function startStalled(): Promise<void> {
    await start();
    hang(sick);
    await untilStalled(sick);
  }

  test('another voter cannot be removed, but the stalled one can', async () => {
    await startStalled();
    expect(await change({ kind: 'remove', id: healthy.id })).toMatch(/^QUORUM_AT_RISK: .*bring n\d back/);
    expect(await change({ kind: 'remove', id: sick.id })).toBe('OK');
    await cluster.until('the alarm has cleared', () => stalled(leader) === '');
  });

  test('a change that could not commit without it is rejected, and never takes effect', async () => {
    await startStalled();
    await healthy.crash();
    const added = { name: 'n4', clientAddress: 'a:1', peerAddress: 'a:2', promote: false, replaces: undefined };
    expect(await change({ kind: 'add', ...added })).toMatch(/^QUORUM_AT_RISK: .*disk of n\d is stalled/);
    await sick.unstick();
    await cluster.converged();
    expect(leader.running.members).toHaveLength(3);
  });

  test('leadership is not transferred to it', async () => {
    await startStalled();
    expect(await outcomeOf(healthy.running.transferLeadership(sick.id))).toMatch(/^TRANSFER_FAILED: .*is stalled/);
    expect(await outcomeOf(leader.running.transferLeadership(undefined))).toBe('OK');
    expect(cluster.leader).toBe(healthy);
  });
});

describe('a slow disk', () => {
  /** Keeps the member's disk busy with syncs of this duration, and returns how often its alarm changed. */
  async function alarmChanges(member: TestMember, syncTicks: number, syncs: number): Promise<number> {
    member.stuckAt = (synced) => synced;
    let [changes, before] = [0, stalled(member)];
    for (let tick = 1; tick <= syncs * syncTicks; tick++) {
      if (tick % electionTicks === 1) leader.put('a');
      await cluster.tick();
      if (tick % syncTicks === 0) await member.finishWrite();
      if (stalled(member) !== before) changes++;
      before = stalled(member);
    }
    return changes;
  }

  test('raises no alarm with the slowest syncs that elections tolerate', async () => {
    await start();
    expect(await alarmChanges(sick, 5 * electionTicks, 12)).toBe(0);
  });

  test('keeps its alarm while each sync is about as slow as the limit, and loses it under load', async () => {
    await start();
    expect(await alarmChanges(sick, ticksIn(11), 3)).toBe(1);
    expect(await alarmChanges(sick, ticksIn(9), 2)).toBe(0);
    expect(await alarmChanges(sick, 3 * electionTicks, 3)).toBe(1);
  });
});

test('a process that was paused during a write does not blame its disk', async () => {
  await start();
  hang(sick);
  leader.put('a');
  await cluster.tick();
  cluster.now += 60_000;
  await cluster.tick(2);
  expect(stalled(sick)).toBe('');
});
