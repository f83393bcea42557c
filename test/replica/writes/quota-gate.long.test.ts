/** Tests quota admission with in-flight commands, large commands and large records. */
import { afterEach, describe, expect, test } from 'vitest';
import type { Command } from '../../../src/core/machine/commands/all.js';
import {
  bulk,
  del,
  deregister,
  document,
  keepAlive,
  publish,
  put,
  register,
  txn,
} from '../../core/machine/builders.js';
import { MemoryCluster, type RecordedResponse, type TestMember } from '../harness.js';

const quota = 400_000;

let cluster: MemoryCluster;
afterEach(async () => {
  const failures = cluster.members.map(({ fatal }) => fatal);
  await cluster.stop();
  expect(failures).toEqual([undefined, undefined, undefined]);
});

async function start(quotas: readonly number[] = [quota, quota, quota]): Promise<TestMember> {
  cluster = await MemoryCluster.start({ quotas });
  await cluster.tick();
  return cluster.member(1);
}

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const instance = (id: string, bytes: number) => register(id, { metadata: { text: 'x'.repeat(bytes) } }, '', 3_600_000);
const share = (member: TestMember): number => member.running.space.usedBytes / quota;

async function outcomesOf(responses: readonly RecordedResponse[]): Promise<(string | undefined)[]> {
  await cluster.until('all callers are answered', () => responses.every(({ status }) => status !== undefined));
  await cluster.converged();
  expect(responses.filter(({ calls }) => calls !== 1)).toEqual([]);
  return responses.map(({ status }) => status);
}

/** Submits all commands at once. */
const pipeline = (member: TestMember, ...commands: Command[]) =>
  outcomesOf(commands.map((command) => member.submit(command)));

const workloads: Record<string, (writer: string) => Command[]> = {
  puts: (writer) => times(3_000, (i) => put(`${writer}${i}`, '')),
  txns: (writer) =>
    times(300, (i) =>
      txn(
        [],
        times(10, (k) => put(`${writer}${i}/${k}`, '')),
      ),
    ),
  'bulk packets': (writer) =>
    times(60, (i) =>
      bulk(
        writer,
        1 + 20 * i,
        times(20, (k) => publish([document(`prod/${writer}${i}/${k}`, 'v')])),
      ),
    ),
  'large instances': (writer) => times(60, (i) => instance(`${writer}${i}`, 16_000)),
};

describe.each(Object.entries(workloads))('pipelined %s stop near the quota', (_name, commandsOf) => {
  test.each([1, 3])('through %i members', async (count) => {
    const first = await start();
    const writers = cluster.members.slice(0, count);
    await outcomesOf(writers.flatMap((member, i) => commandsOf(`w${i}-`).map((command) => member.submit(command))));
    expect(share(first)).toBeGreaterThan(0.93);
    expect(share(first)).toBeLessThan(count === 1 ? 1.02 : 1.15);
  });
});

test('a bulk packet is cut where the quota is reached, and its deletions are still applied', async () => {
  const member = await start();
  await pipeline(member, put('old', ''));
  const response = member.submit(bulk('s', 1, [...times(500, (i) => put(`${i}`.padEnd(1_000, 'k'), '')), del('old')]));
  await outcomesOf([response]);
  expect(response.outcome?.result).toMatchObject({
    refusals: times(192, (i) => ({ position: 308 + i, error: { reason: 'NO_SPACE' } })),
  });
  expect(member.get('old')).toBeUndefined();
});

test('pipelined writes that fit are all accepted, in order', async () => {
  const member = await start();
  const commands = times(1_200, (i) => [put(`k${i}`, ''), keepAlive('a')]).flat();
  const responses = commands.map((command) => member.submit(command));
  expect(new Set(await outcomesOf(responses))).toEqual(new Set(['OK']));
  const revisions = responses.map(({ outcome }) => outcome?.revision ?? 0);
  expect(revisions).toEqual(revisions.toSorted((a, b) => a - b));
  expect(share(member)).toBeGreaterThan(0.9);
});

test('rejects a command that alone would exceed the quota, and accepts the others', async () => {
  const member = await start();
  const long = 'k'.repeat(quota);
  const commands = [put('a', ''), put(long, ''), txn([], [del('a'), put(long, '')]), put('b', '')];
  expect(await pipeline(member, ...commands)).toEqual(['OK', 'NO_SPACE', 'NO_SPACE', 'OK']);
  expect(member.running.alarms).toEqual([]);
});

test('a full cluster still accepts a large publication of existing documents', async () => {
  const member = await start();
  const publication = publish(times(128, (i) => document(`prod/${i}`, 'v')));
  await pipeline(member, publication, ...times(1_200, (i) => put(`k${i}`, '')));
  expect(member.running.isFull).toBe(true);
  expect(await pipeline(member, publication)).toEqual(['OK']);
});

test('a command that waits at the gate times out or is canceled without being applied', async () => {
  await start();
  const leader = await cluster.elected();
  cluster.isolate(leader);
  const large = (name: string) => put(name.padEnd(50_000, 'k'), '');
  leader.submit(large('a'));
  const canceled = leader.submit(large('b'));
  const late = leader.submit(large('c'), 100);
  await cluster.settle();
  expect(leader.running.load().writesInFlight).toBe(1);
  canceled.waiting?.cancel();
  await cluster.until('it times out', () => late.status === 'NO_QUORUM');
  cluster.heal();
  expect(await pipeline(leader, put('d', ''))).toEqual(['OK']);
  expect([canceled.calls, leader.running.machine.status().keys]).toEqual([0, 2]);
});

test('large records cannot be smuggled into a full cluster by overwriting small ones', async () => {
  const member = await start();
  await pipeline(member, ...times(200, (i) => instance(`i${i}`, 10)));
  expect(member.running.isFull).toBe(true);
  const before = share(member);
  expect(new Set(await pipeline(member, ...times(100, (i) => instance(`i${i}`, 100_000))))).toEqual(
    new Set(['NO_SPACE']),
  );
  expect(share(member)).toBe(before);
  for (let bytes = 10_000; bytes < 50_000; bytes += 5_000)
    await pipeline(member, ...times(100, (i) => instance(`i${i}`, bytes)));
  expect(share(member)).toBeLessThan(1.3);
});

test('large records that fill the quota block only other large records, even after a restart', async () => {
  const member = await start();
  expect(await pipeline(member, ...times(20, (i) => instance(`i${i}`, 30_000)))).toContain('NO_SPACE');
  await member.stop();
  await member.start();
  await cluster.elected();
  expect(await pipeline(member, instance('more', 30_000), instance('i0', 30_100), put('key', ''))).toEqual([
    'NO_SPACE',
    'OK',
    'OK',
  ]);
  await pipeline(member, deregister('i1'));
  expect(await pipeline(member, instance('more', 30_000))).toEqual(['OK']);
});

test('data over the quota from an earlier version blocks no writes and may grow by 25% of the quota', async () => {
  // Without a quota, the members admit large records as version 0.2.0 did.
  const member = await start([]);
  await pipeline(member, ...times(50, (i) => instance(`i${i}`, 16_000)));
  for (const each of cluster.members) {
    await each.stop();
    each.quotaBytes = quota;
    await each.start();
    await cluster.elected();
  }
  const inherited = share(member);
  expect(inherited).toBeGreaterThan(2);
  const writes = [put('key', ''), instance('small', 1_000), instance('i0', 16_000), instance('new', 16_000)];
  expect(await pipeline(member, ...writes)).toEqual(['OK', 'OK', 'OK', 'OK']);
  expect(member.running.alarms).toEqual([]);
  expect(await pipeline(member, ...times(20, (i) => instance(`more${i}`, 16_000)))).toContain('NO_SPACE');
  expect(share(member)).toBeLessThan(inherited + 0.26);
});
