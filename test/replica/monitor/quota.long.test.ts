/**
 * At the memory quota, every member rejects growing writes before they enter the log, and freed space is usable
 * immediately.
 */
import { afterEach, expect, test } from 'vitest';
import { NO_LEASE } from '../../../src/base/ids.js';
import { del, text } from '../../core/machine/builders.js';
import { MemoryCluster, type Options, type TestMember } from '../harness.js';

const quota = 20_000;

let cluster: MemoryCluster;
afterEach(async () => {
  const failures = cluster.members.map(({ fatal }) => fatal);
  await cluster.stop();
  expect(failures).toEqual([undefined, undefined, undefined]);
});

async function start(options: Options): Promise<readonly [TestMember, TestMember, TestMember]> {
  cluster = await MemoryCluster.start({ retentionMs: 3_600_000, ...options });
  return cluster.members as [TestMember, TestMember, TestMember];
}

async function statusOf(response: { readonly status: string | undefined }): Promise<string | undefined> {
  await cluster.until('the request completes', () => response.status !== undefined);
  return response.status;
}

/** Puts new keys until one is rejected, and returns the number accepted. */
async function fill(member: TestMember, prefix = 'key'): Promise<number> {
  for (let i = 0; ; i++) {
    const response = await statusOf(member.put(`${prefix}${i}`));
    if (response === 'NO_SPACE') return i;
    expect(response).toBe('OK');
    // Wait for all members to apply this put, so that the next admission check includes it.
    await cluster.converged();
  }
}

const alarms = (member: TestMember) => member.running.alarms.map((alarm) => `${alarm.kind} ${alarm.member}`);

test('the smallest quota that the quorum needs applies, and rejected writes do not enter the log', async () => {
  const [first, second, third] = await start({ quotas: [undefined, quota, quota] });
  const taken = await fill(first, '/jobs/');
  expect(taken).toBeGreaterThan(40);
  expect(taken).toBeLessThan(quota / 300);
  const { lastIndex } = first.running.status();
  for (const member of cluster.members) {
    expect(await statusOf(member.put('more'))).toBe('NO_SPACE');
    expect(alarms(member)).toEqual(['nospace 2']);
    expect(member.running.space).toMatchObject({ quotaBytes: quota, member: 2 });
  }
  expect(first.running.status().lastIndex).toBe(lastIndex);
  expect(first.running.alarms[0]?.message).toContain('The largest consumer is key prefix "/jobs/"');
  // Existing keys can still be updated and read.
  expect(await statusOf(second.put('/jobs/0', 'other'))).toBe('OK');
  expect(await statusOf(third.read('/jobs/0'))).toBe('OK');
  expect(text(third.get('/jobs/0')?.value ?? Buffer.of())).toBe('other');
});

test('accepts deletions and reuses the freed space immediately, repeatedly', async () => {
  const [first, second] = await start({ quotas: [quota, quota, quota] });
  const taken = await fill(first);
  for (const prefix of ['a', 'b', 'c', 'd']) {
    expect(await statusOf(second.submit(del('\0', '\0')))).toBe('OK');
    await cluster.until('there is room again', () => cluster.members.every((member) => alarms(member).length === 0));
    // Some deleted keys may still be in memory. The leader compacts them when it needs the space.
    for (let i = 0; i < taken; i++)
      await cluster.until('the put is accepted', () => first.put(`${prefix}${i}`).status !== 'NO_SPACE');
    await cluster.converged();
  }
  expect(first.running.machine.compactedRevision).toBeGreaterThan(0);
});

test('without automatic compaction, old versions may exceed the quota by 25% before a compaction is required', async () => {
  const [first] = await start({ quotas: [quota, quota, quota], retentionMs: undefined });
  await fill(first);
  let response: string | undefined;
  for (let i = 0; i < 200 && response !== 'NO_SPACE'; i++) response = await statusOf(first.put('key0'));
  expect(response).toBe('NO_SPACE');
  const { machine } = first.running;
  expect(machine.memoryBytes).toBeLessThan(quota * 1.3);
  await cluster.tick(300);
  expect(await statusOf(first.put('key0'))).toBe('NO_SPACE');
  expect(await statusOf(first.submit({ kind: 'compact', revision: machine.revision }))).toBe('OK');
  await cluster.until('there is room for versions', () => first.running.machine.historyBytes === 0);
  expect(await statusOf(first.put('key0'))).toBe('OK');
  expect(await statusOf(first.submit(del('key0')))).toBe('OK');
});

test('a retry of an accepted request returns its original result on any member of a full cluster', async () => {
  const [first, second] = await start({ quotas: [quota, quota, quota] });
  const grant = { kind: 'leaseGrant', id: NO_LEASE, ttlMs: 3_600_000 } as const;
  const before = first.submit(grant, 60_000, 'r1');
  expect(await statusOf(before)).toBe('OK');
  await fill(first);
  for (const member of [first, second]) {
    const again = member.submit(grant, 60_000, 'r1');
    expect(await statusOf(again)).toBe('OK');
    expect(again.outcome).toEqual(before.outcome);
    expect(await statusOf(member.submit(grant, 60_000, 'r2'))).toBe('NO_SPACE');
  }
});

test('the quota of an unreachable member does not apply', async () => {
  const [first, , third] = await start({ quotas: [2 * quota, 2 * quota, quota] });
  await cluster.converged();
  await third.crash();
  await cluster.elected();
  await cluster.tick();
  expect(first.running.space.quotaBytes).toBe(2 * quota);
});

test('a small quota applies while the quorum needs its member, and raising it unblocks the cluster', async () => {
  const [first, second, third] = await start({ quotas: [undefined, undefined, quota] });
  await second.crash();
  await cluster.elected();
  await fill(first);
  expect(alarms(first)).toEqual(['nospace 3']);
  await third.stop();
  third.quotaBytes = 2 * quota;
  await third.start();
  await cluster.elected();
  expect(await statusOf(first.put('more'))).toBe('OK');
});
