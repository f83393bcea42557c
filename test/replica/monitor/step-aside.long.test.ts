/** A member that runs out of disk space or memory limits the cluster only if the quorum needs it. */
import { afterEach, expect, test } from 'vitest';
import { del } from '../../core/machine/builders.js';
import { MemoryCluster, type Options, type RecordedResponse, type TestMember } from '../harness.js';

const MiB = 2 ** 20;
/** The reserve is 256 MiB. */
const [full, low, roomy] = [200 * MiB, 500 * MiB, 2_048 * MiB];

let cluster: MemoryCluster;
let leader: TestMember;
let healthy: TestMember;
let sick: TestMember;

afterEach(async () => {
  const failures = cluster.members.map(({ fatal }) => fatal);
  await cluster.stop();
  expect(failures).toEqual([undefined, undefined, undefined]);
});

async function start(options: Options = {}): Promise<void> {
  cluster = await MemoryCluster.start({ retentionMs: 3_600_000, ...options });
  leader = await cluster.elected();
  [healthy, sick] = cluster.followers as [TestMember, TestMember];
  for (const value of ['old', 'new']) expect(await statusOf(healthy.put('a', value))).toBe('OK');
}

async function statusOf(response: RecordedResponse): Promise<string | undefined> {
  await cluster.until('the request completes', () => response.status !== undefined);
  return response.status;
}

const aside = ({ running }: TestMember) =>
  running.alarms.flatMap(({ kind, member }) => (kind === 'aside' ? member : []));
const untilAside = (...members: TestMember[]) =>
  cluster.until(`${members.length} members have stepped aside`, () =>
    cluster.running.every((each) => aside(each).join() === members.map(({ id }) => id).join()),
  );

test.each([
  ['a follower', () => sick],
  ['the leader', () => leader],
])('%s with a full disk steps aside without costing a write or any history, and returns', async (_name, pick) => {
  await start();
  const member = pick();
  member.disk.freeBytes = full;
  const responses: RecordedResponse[] = [];
  for (let i = 0; i < 40; i++) {
    responses.push(healthy.put(`k${i}`));
    await cluster.tick();
  }
  expect(responses.map(({ status }) => status)).toEqual(responses.map(() => 'OK'));
  await untilAside(member);
  expect([member.versionOf('k39'), healthy.running.machine.compactedRevision]).toEqual([0, 0]);
  expect(cluster.leader?.running.followers()).toHaveLength(1);

  member.disk.freeBytes = roomy;
  await untilAside();
  expect(member.versionOf('k39')).toBe(1);
  expect(await statusOf(member.put('b'))).toBe('OK');
});

test('a member that restarts with a full disk steps aside again, and compacts nothing', async () => {
  await start();
  await sick.stop();
  sick.disk.freeBytes = full;
  await sick.start();
  await untilAside(sick);
  expect(healthy.running.machine.compactedRevision).toBe(0);
});

test.each([
  ['killed', () => leader.crash()],
  ['cut off', () => cluster.isolate(leader)],
])(
  'a full member returns when the leader is %s, and writes are limited until it can leave again',
  async (_name, fail) => {
    await start();
    sick.disk.freeBytes = full;
    await untilAside(sick);
    expect(await statusOf(healthy.put('b'))).toBe('OK');
    await fail();
    expect(await statusOf(healthy.submit(del('a')))).toBe('OK');
    await cluster.until('writes are limited', () => healthy.running.isFull);
    expect(await statusOf(healthy.put('c'))).toBe('NO_SPACE');

    cluster.heal();
    if (!leader.replica) await leader.start();
    await untilAside(sick);
    expect(await statusOf(healthy.put('c'))).toBe('OK');
  },
);

test('a full member returns when the other voters cannot reach each other', async () => {
  await start();
  sick.disk.freeBytes = full;
  await untilAside(sick);
  cluster.passes = ({ from, to }) => from === sick.id || to === sick.id;
  await cluster.tick(20);
  expect(await statusOf(sick.submit(del('a')))).toBe('OK');
});

test.each([0, 40])('two disks that fill %i ticks apart keep the quorum and limit writes', async (ticks) => {
  await start();
  sick.disk.freeBytes = full;
  await cluster.tick(ticks);
  healthy.disk.freeBytes = full;
  await cluster.tick(60);
  expect([await statusOf(leader.put('b')), await statusOf(leader.submit(del('a')))]).toEqual(['NO_SPACE', 'OK']);
  expect(leader.running.machine.compactedRevision).toBeGreaterThan(0);
});

test('a low disk costs history only once the quorum depends on it', async () => {
  await start();
  sick.disk.freeBytes = low;
  const large = Buffer.alloc(MiB);
  for (let i = 0; i < 17; i++) await statusOf(healthy.put('a', large));
  await cluster.tick(40);
  expect(leader.running.machine.compactedRevision).toBe(0);
  await healthy.crash();
  await cluster.until('history is compacted', () => leader.running.machine.compactedRevision > 0);
});

test('a member that the data itself has filled applies later deletes, which free its disk', async () => {
  await start();
  for (const key of ['b', 'c']) await statusOf(healthy.put(key, Buffer.alloc(MiB)));
  sick.disk.freeBytes = full;
  await untilAside(sick);
  await cluster.tick(5);
  await statusOf(healthy.submit(del('b', 'd')));
  await statusOf(healthy.submit({ kind: 'compact', revision: healthy.running.machine.revision }));
  const rewrites = sick.disk.compactions;
  await cluster.until(
    'it has rewritten its tables',
    () => sick.versionOf('b') === 0 && sick.disk.compactions > rewrites,
  );
  expect([aside(leader), leader.running.isFull]).toEqual([[sick.id], false]);
});

test('a member with a small memory quota steps aside, and returns once the data fits again', async () => {
  await start({ quotas: [200_000, 200_000, 5_000] });
  const [writer, small] = [cluster.member(1), cluster.member(3)];
  for (let i = 0; i < 40; i++) expect(await statusOf(writer.put(`k${i}`))).toBe('OK');
  await untilAside(small);
  expect(writer.running.alarms[0]?.message).toContain('the data exceeds its memory quota');
  expect(writer.running.machine.compactedRevision).toBe(0);
  await statusOf(writer.submit(del('k', 'l')));
  // A compaction keeps the tombstones of its own revision.
  await statusOf(writer.put('a'));
  await statusOf(writer.submit({ kind: 'compact', revision: writer.running.machine.revision }));
  await untilAside();
});

test('nearly equal memory quotas keep all members in a full cluster', async () => {
  await start({ quotas: [5_200, 5_200, 5_000] });
  for (let i = 0; (await statusOf(leader.put(`k${i}`))) === 'OK'; ) i++;
  await cluster.tick(40);
  expect(aside(leader)).toEqual([]);
});
