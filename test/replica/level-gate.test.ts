/**
 * No member serves below its minimum feature level. These tests play three releases, each of whose minimum is the level
 * of the one before it, as a member of the previous release cannot be built from this code.
 */
import { afterEach, expect, it } from 'vitest';
import { FIRST_LEVEL, MIN_LEVEL } from '../../src/base/levels.js';
import { leaseRevoke } from '../../src/core/machine/commands/lease-revoke.js';
import { revoke } from '../core/machine/builders.js';
import { electionMs, electionTicks, MemoryCluster, type TestMember } from './harness.js';

const [oldLevel, newLevel] = [MIN_LEVEL, MIN_LEVEL + 1];
const oldest = { minLevel: oldLevel, knownLevel: oldLevel };
const previous = { minLevel: oldLevel, knownLevel: newLevel };
const current = { minLevel: newLevel, knownLevel: newLevel };

let cluster: MemoryCluster;
afterEach(async () => {
  const failures = cluster.members.flatMap(({ fatal }) => fatal ?? []);
  await cluster.stop();
  delete leaseRevoke.level;
  expect(failures).toEqual([]);
});

const levelOf = (member: TestMember) => member.running.machine.level;

async function restart(member: TestMember, release: typeof current): Promise<void> {
  if (member.replica) await member.stop();
  await Object.assign(member, release).start();
}

/** Starts a read, whose result is the error's reason and message, or else the feature level that it sees. */
function startRead(member: TestMember, barrier: 'readBarrier' | 'readBarrierAtAnyLevel' = 'readBarrier') {
  const reading: { result?: string | number } = {};
  member.running[barrier](cluster.now + 10 * electionMs, (error) => {
    reading.result = error ? `${error.reason}: ${error.message}` : levelOf(member);
  });
  return reading;
}

async function resultOf(reading: ReturnType<typeof startRead>) {
  await cluster.until('the read has a result', () => reading.result !== undefined);
  return reading.result;
}

const read = (...terms: Parameters<typeof startRead>) => resultOf(startRead(...terms));

async function write(member: TestMember, key = 'key') {
  const response = member.put(key);
  await cluster.until('the write has an outcome', () => response.calls > 0);
  return response.status;
}

/** Leaves the stopped members with data at the old level. */
async function stopOldCluster(): Promise<[TestMember, TestMember, TestMember]> {
  cluster = await MemoryCluster.start(oldest);
  await write(cluster.member(1), 'old');
  await cluster.converged();
  for (const member of cluster.members) await member.stop();
  return [cluster.member(1), cluster.member(2), cluster.member(3)];
}

/** Returns a current member under a leader of the previous release, whose cluster is still at the old level. */
async function holdMember(): Promise<TestMember> {
  const [n1, n2, n3] = await stopOldCluster();
  for (const member of [n1, n2]) await restart(member, previous);
  await cluster.elected();
  await restart(n3, current);
  return n3;
}

it('a new cluster is at the minimum level before its first read and write, although a member never connects', async () => {
  cluster = new MemoryCluster();
  const [n1, n2] = [cluster.member(1), cluster.member(2)];
  for (const member of [n1, n2]) await member.start();
  expect([levelOf(n1), n1.running.isBehind]).toEqual([FIRST_LEVEL, true]);
  const [first, second] = [startRead(n1), startRead(n2)];
  const writes = [n1, n2].map((member) => member.put('key'));
  expect([await resultOf(first), await resultOf(second)]).toEqual([MIN_LEVEL, MIN_LEVEL]);
  await cluster.until('the writes are applied', () => writes.every(({ status }) => status === 'OK'));
  expect(n1.running.eraId).not.toBe(0);
});

it('a majority raises the level of old data, and shuts out a member of an unsupported release', async () => {
  const [n1, n2, n3] = await stopOldCluster();
  await restart(n3, oldest);
  for (const member of [n1, n2]) await restart(member, current);
  expect(await read(n1)).toBe(newLevel);
  expect(await write(n2)).toBe('OK');
  expect([levelOf(n3), n3.running.status().leader, n3.store?.format]).toEqual([oldLevel, undefined, oldLevel]);
  await restart(n3, current);
  expect(await read(n3)).toBe(newLevel);
});

it('requests wait while the raise is not committed, however long that takes', async () => {
  const [n1, n2] = await stopOldCluster();
  cluster.passes = ({ message }) => {
    if (message?.kind !== 'appendRequest') return true;
    const raise = message.entries.findIndex(({ kind }) => kind === 'level');
    // The leader's first entry commits, so only the gate keeps the requests waiting.
    if (raise >= 0) Object.assign(message, { entries: message.entries.slice(0, raise) });
    return raise !== 0;
  };
  for (const member of [n1, n2]) await restart(member, current);
  await cluster.until('a leader is elected', () => cluster.leader !== undefined);
  const leader = cluster.leader as TestMember;
  expect(await read(leader, 'readBarrierAtAnyLevel')).toBe(oldLevel);
  const [reading, writing] = [startRead(leader), leader.put('key')];
  await cluster.tick(3 * electionTicks);
  expect([reading.result, writing.calls, leader.running.isCurrent]).toEqual([undefined, 0, false]);
  cluster.heal();
  expect(await resultOf(reading)).toBe(newLevel);
  await cluster.until('the write is applied', () => writing.status === 'OK');
});

it('a member without a quorum serves no old data, and leaves it usable by the old release', async () => {
  const [n1, n2] = await stopOldCluster();
  await restart(n1, current);
  expect(await read(n1)).toMatch(/^NO_QUORUM: .* start the other members with this version/);
  expect([n1.running.isBehind, n1.running.lacksData]).toEqual([true, false]);
  for (const member of [n1, n2]) await restart(member, oldest);
  expect(await write(n1)).toBe('OK');
});

it('a member under a leader of the previous release does no work, and names the remedy once', async () => {
  const held = await holdMember();
  const remedy = `the cluster is at feature level ${oldLevel}, but this member serves requests only from level ${newLevel} on: run "quorate cluster upgrade"`;
  expect(await read(held)).toBe(`MEMBER_STARTING: ${remedy}`);
  expect(await write(held, 'held')).toBe('MEMBER_STARTING');
  expect(await write(cluster.member(1))).toBe('OK');
  await cluster.converged();
  expect(held.running.machine.revision).toBe(cluster.member(1).running.machine.revision);
  expect(held.running.machine.originState(held.id)).toBeUndefined();
  expect([held.running.isCurrent, cluster.member(1).running.isActivePeer(held.id)]).toEqual([false, false]);
  expect(held.warnings.filter((warning) => warning === remedy)).toHaveLength(1);
});

it('an upgrade through a held member opens its gate, although it supports a later level than the others', async () => {
  const held = await holdMember();
  await restart(held, { ...current, knownLevel: newLevel + 1 });
  expect(await write(held)).toBe('MEMBER_STARTING');
  expect(await read(held, 'readBarrierAtAnyLevel')).toBe(oldLevel);
  expect(await cluster.during(held.running.raiseLevel(cluster.now + 10 * electionMs))).toBe(newLevel);
  expect([await write(held), await read(held)]).toEqual(['OK', newLevel]);
  expect([held.running.isCurrent, held.running.isBehind]).toEqual([true, false]);
});

it('a held member that becomes the leader raises the level', async () => {
  const held = await holdMember();
  expect(await write(held)).toBe('MEMBER_STARTING');
  await cluster.during(held.running.transferLeadership(held.id));
  await cluster.until('all are at the new level', () => cluster.members.every((each) => levelOf(each) === newLevel));
  expect(await write(held)).toBe('OK');
});

it('a command of a later level is rejected until the cluster has reached it', async () => {
  leaseRevoke.level = () => newLevel;
  const [n1, n2, n3] = await stopOldCluster();
  for (const member of [n1, n2, n3]) await restart(member, previous);
  const early = n1.submit(revoke('5'));
  expect([early.status, await write(n1)]).toEqual(['LEVEL_NOT_KNOWN', 'OK']);
  await cluster.during(n1.running.raiseLevel(cluster.now + 10 * electionMs));
  const late = n1.submit(revoke('5'));
  await cluster.until('it is applied', () => late.outcome !== undefined);
});

it('a command that this version does not know is skipped', async () => {
  cluster = await MemoryCluster.start({ size: 1 });
  const member = cluster.member(1);
  // An empty message in field 1000 of Command.
  member.running.submitPacked(Uint8Array.of(0xc2, 0x3e, 0), cluster.now + 60_000, () => {});
  expect([await write(member), member.running.machine.originState(member.id)?.lastSequence]).toEqual(['OK', 2]);
});
