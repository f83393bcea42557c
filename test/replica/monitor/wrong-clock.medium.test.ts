/** A wrong wall clock costs only the member that has it. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { MemoryCluster, type TestMember, tickMs } from '../harness.js';

const dayMs = 86_400_000;
let cluster: MemoryCluster;
let leader: TestMember;
let follower: TestMember;
let third: TestMember;

beforeEach(async () => {
  cluster = await MemoryCluster.start({ comparesClocks: true });
  leader = await cluster.elected();
  [follower, third] = cluster.followers as [TestMember, TestMember];
  await addToken(leader, 'old');
});
afterEach(async () => {
  const failures = cluster.members.map(({ fatal }) => fatal);
  await cluster.stop();
  expect(failures).toEqual([undefined, undefined, undefined]);
});

const trueTime = (): number => 1_700_000_000_000 + cluster.now;
const errorsInDays = () =>
  cluster.running.map(({ running }) => Math.abs(Math.round((running.wallMs() - trueTime()) / dayMs)));
const aside = () => cluster.running.filter(({ running }) => running.hasSteppedAside());
const untilAside = (...members: TestMember[]) =>
  cluster.until(`${members.length} members have stepped aside`, () =>
    cluster.running.every((each) => each.running.hasSteppedAside() === members.includes(each)),
  );

async function pass(ms: number): Promise<void> {
  for (let i = 0; i < ms / tickMs; i++) await cluster.tick();
}

/** Adds a token that lives for 30 days, which also deletes the expired ones. Returns how far off its entry's time is. */
async function addToken(through: TestMember, name: string): Promise<number> {
  const token = { user: 'ann', name, sha256: name, grants: [], expiresAtMs: trueTime() + 30 * dayMs };
  through.submit({ kind: 'changeAuth', change: { action: 'addUser', user: 'ann' } });
  const response = through.submit({ kind: 'changeAuth', change: { action: 'addToken', ...token } });
  await cluster.until('the token is added', () => response.status !== undefined);
  return Math.abs((through.running.machine.auth.tokens.get(name)?.createdAtMs ?? 0) - trueTime());
}

test.each([
  ['the leader', 100, () => leader],
  ['the leader', -100, () => leader],
  ['a follower', 100, () => follower],
])('%s steps aside when its clock jumps by %i days, and returns when it is corrected', async (_name, days, pick) => {
  const member = pick();
  member.clockAheadMs = days * dayMs;
  // This entry is stamped before any peer has been asked for the time.
  expect(await addToken(member, 'new')).toBeLessThan(1_000);
  expect(member.running.machine.auth.tokens.get('old')).toBeDefined();
  await untilAside(member);
  expect(await addToken(third, 'later')).toBeLessThan(5_000);
  expect(cluster.leader).not.toBe(member);
  expect(errorsInDays()).toEqual([0, 0, 0]);

  member.clockAheadMs = 0;
  await untilAside();
});

test('a member that starts with a wrong clock steps aside', async () => {
  await follower.stop();
  follower.clockAheadMs = 100 * dayMs;
  await follower.start();
  await cluster.tick();
  expect(errorsInDays()).toEqual([0, 0, 0]);
  await untilAside(follower);
});

test('a leader that the quorum needs keeps the time from before the jump', async () => {
  await third.crash();
  leader.clockAheadMs = 100 * dayMs;
  await pass(3 * limits.clockCheckMs);
  expect(await addToken(leader, 'new')).toBeLessThan(1_000);
  expect([aside(), errorsInDays()]).toEqual([[], [0, 0]]);
});

test('a jump of all clocks takes effect', async () => {
  for (const member of cluster.members) {
    member.clockAheadMs = 100 * dayMs;
    await pass(1_000);
  }
  await untilAside();
  await pass(limits.clockCheckMs);
  expect([aside(), errorsInDays()]).toEqual([[], [100, 100, 100]]);
});

test('a clock that hovers around the limit does not flap', async () => {
  follower.clockAheadMs = limits.clockSkewMs + 1_000;
  await untilAside(follower);
  follower.clockAheadMs = limits.clockSkewMs - 1_000;
  await pass(limits.clockCheckMs);
  expect(aside()).toEqual([follower]);
});
