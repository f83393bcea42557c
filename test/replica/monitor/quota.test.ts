/** Data that come to what a member can hold: growth is refused before it enters the log, whoever is asked, and room that is made counts at once. */
import { afterEach, expect, test } from 'vitest';
import { type MemberId, NO_LEASE } from '../../../src/base/ids.js';
import { del, text } from '../../core/machine/words.js';
import { electionMs, type Options, TestCluster, type TestMember } from '../harness.js';

const quota = 20_000;

let cluster: TestCluster;
afterEach(async () => {
  const failures = cluster.members.map(({ fatal }) => fatal);
  await cluster.stop();
  expect(failures).toEqual([undefined, undefined, undefined]);
});

async function start(options: Options): Promise<readonly [TestMember, TestMember, TestMember]> {
  cluster = await TestCluster.start({ retentionMs: 3_600_000, ...options });
  return cluster.members as [TestMember, TestMember, TestMember];
}

async function said(answer: { readonly said: string | undefined }): Promise<string | undefined> {
  await cluster.until('the caller is answered', () => answer.said !== undefined);
  return answer.said;
}

/** Puts new keys until one is refused; says how many were taken. */
async function fill(member: TestMember, prefix = 'key'): Promise<number> {
  for (let i = 0; ; i++) {
    const answer = await said(member.put(`${prefix}${i}`));
    if (answer === 'NO_SPACE') return i;
    expect(answer).toBe('OK');
    // The next one knows of this one, whichever member applied it.
    await cluster.even();
  }
}

const alarms = (member: TestMember) => member.running.alarms.map((alarm) => `${alarm.kind} ${alarm.member}`);

test('the smallest quota of all members counts, and nothing of what is refused enters the log', async () => {
  const [first, second, third] = await start({ quotas: [10 * quota, undefined, quota] });
  const taken = await fill(first);
  expect(taken).toBeGreaterThan(40);
  expect(taken).toBeLessThan(quota / 300);
  const { lastIndex } = first.running.status();
  for (const member of cluster.members) {
    expect(await said(member.put('more'))).toBe('NO_SPACE');
    expect(alarms(member)).toEqual(['nospace 3']);
    expect(member.running.space).toMatchObject({ quotaBytes: quota, member: 3 });
  }
  expect(first.running.status().lastIndex).toBe(lastIndex);
  // What is there may still change, and be read.
  expect(await said(second.put('key0', 'other'))).toBe('OK');
  expect(await said(third.read('key0'))).toBe('OK');
  expect(text(third.get('key0')?.value ?? Buffer.of())).toBe('other');
});

test('deletions are taken, and make room at once, again and again', async () => {
  const [first, second] = await start({ quotas: [quota, quota, quota] });
  const taken = await fill(first);
  for (const prefix of ['a', 'b', 'c', 'd']) {
    expect(await said(second.submit(del('\0', '\0')))).toBe('OK');
    await cluster.until('there is room again', () => cluster.members.every((member) => alarms(member).length === 0));
    // Of the deleted keys some may be in memory still: the leader compacts them when their room is needed.
    for (let i = 0; i < taken; i++)
      await cluster.until('it is taken', () => first.put(`${prefix}${i}`).said !== 'NO_SPACE');
    await cluster.even();
  }
  expect(first.running.machine.compactedRevision).toBeGreaterThan(0);
});

test('without automatic compaction versions are taken up to a quarter more, and then a compaction is needed', async () => {
  const [first] = await start({ quotas: [quota, quota, quota], retentionMs: undefined });
  await fill(first);
  let answer: string | undefined;
  for (let i = 0; i < 200 && answer !== 'NO_SPACE'; i++) answer = await said(first.put('key0'));
  expect(answer).toBe('NO_SPACE');
  const { machine } = first.running;
  expect(machine.memoryBytes).toBeLessThan(quota * 1.3);
  await cluster.tick(300);
  expect(await said(first.put('key0'))).toBe('NO_SPACE');
  expect(await said(first.submit({ kind: 'compact', revision: machine.revision }))).toBe('OK');
  await cluster.until('there is room for versions', () => first.running.machine.historyBytes === 0);
  expect(await said(first.put('key0'))).toBe('OK');
  expect(await said(first.submit(del('key0')))).toBe('OK');
});

test('a repeat of what was taken while there was room gets its first answer, also from another member', async () => {
  const [first, second] = await start({ quotas: [quota, quota, quota] });
  const grant = { kind: 'leaseGrant', id: NO_LEASE, ttlMs: 3_600_000 } as const;
  const before = first.submit(grant, 60_000, 'r1');
  expect(await said(before)).toBe('OK');
  await fill(first);
  for (const member of [first, second]) {
    const again = member.submit(grant, 60_000, 'r1');
    expect(await said(again)).toBe('OK');
    expect(again.outcome).toEqual(before.outcome);
    expect(await said(member.submit(grant, 60_000, 'r2'))).toBe('NO_SPACE');
  }
});

test('a member that is away counts with what it has told, and not once it is removed', async () => {
  const [first, second, third] = await start({ quotas: [undefined, undefined, quota] });
  await third.crash();
  await cluster.elected();
  await fill(first);
  expect(alarms(second)).toEqual(['nospace 3']);
  const removed = second.running.changeMembership({ kind: 'remove', id: 3 as MemberId }, cluster.now + 20 * electionMs);
  await cluster.during(Promise.race([removed, cluster.tick(100)]));
  await removed;
  await cluster.until('it does not count', () => !first.running.isFull && !second.running.isFull);
  expect(await said(first.put('more'))).toBe('OK');
});

test('a member with a larger quota than before frees the others', async () => {
  const [first, second, third] = await start({ quotas: [undefined, undefined, quota] });
  await fill(first);
  await third.stop();
  third.quotaBytes = 2 * quota;
  await third.start();
  await cluster.elected();
  expect(await said(second.put('more'))).toBe('OK');
});
