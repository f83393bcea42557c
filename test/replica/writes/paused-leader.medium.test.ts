/** A leader that is paused for less than an election timeout stays the leader, and must expire no renewed lease. */
import { afterEach, expect, it } from 'vitest';
import type { LeaseId } from '../../../src/base/ids.js';
import { MemoryCluster, put, type RecordedResponse, type TestMember, tickMs } from '../harness.js';

const id = 'a' as LeaseId;
let cluster: MemoryCluster;
afterEach(() => cluster.stop());

async function start(electionMs: number, ttlMs: number) {
  cluster = await MemoryCluster.start({ electionTicks: electionMs / tickMs });
  const leader = await cluster.elected();
  const follower = cluster.followers[0] as TestMember;
  leader.submit({ kind: 'leaseGrant', id, ttlMs });
  leader.submit({ ...put('key'), lease: id });
  await cluster.settle();
  let [sentAt, last] = [cluster.now, undefined as RecordedResponse | undefined];
  /** Like our clients: after a third of the TTL, and one at a time. */
  const renew = () => {
    if (cluster.now - sentAt < ttlMs / 3 || last?.calls === 0) return;
    [sentAt, last] = [cluster.now, follower.submit({ kind: 'leaseKeepAlive', ids: [id] })];
  };
  const run = async (ms: number) => {
    for (let tick = 0; tick < ms / tickMs; tick++) {
      renew();
      await cluster.tick();
    }
  };
  return { leader, renew, run, isAlive: () => follower.versionOf('key') > 0 };
}

const timers = [1_000, 5_000, 20_000].flatMap((electionMs) =>
  [1_000, 2_000, 5_000].map((ttlMs) => [electionMs, ttlMs]),
);

it.each(timers)(
  'with an election timeout of %i ms, a pause does not expire a lease of %i ms',
  async (electionMs, ttlMs) => {
    const { leader, renew, run, isAlive } = await start(electionMs, ttlMs);
    // Each pause starts at another point between two keep-alives.
    for (const share of [0.3, 0.45, 0.6, 0.3]) {
      await run(share * ttlMs);
      await leader.pause((0.9 * electionMs) / tickMs, renew);
    }
    await run(ttlMs);
    expect([isAlive(), cluster.leader]).toEqual([true, leader]);
  },
);

it.each(timers)(
  'with an election timeout of %i ms, hung disks do not expire a lease of %i ms',
  async (electionMs, ttlMs) => {
    const { run, isAlive } = await start(electionMs, ttlMs);
    for (const share of [0.3, 0.45, 0.6]) {
      await run(share * ttlMs);
      for (const member of cluster.followers) member.stuckAt = () => true;
      await run(0.9 * electionMs);
      for (const member of cluster.followers) await member.unstick();
    }
    await run(ttlMs);
    expect(isAlive()).toBe(true);
  },
);

it.each(timers)(
  'with an election timeout of %i ms, an abandoned lease of %i ms expires on time',
  async (electionMs, ttlMs) => {
    const { isAlive } = await start(electionMs, ttlMs);
    await cluster.tick(ttlMs / tickMs - 1);
    expect(isAlive()).toBe(true);
    await cluster.tick(2);
    expect(isAlive()).toBe(false);
  },
);

it.each([200, 900, 4_000])('a leader that runs only once in %i ms still expires leases', async (gapMs) => {
  const { leader, isAlive } = await start(5_000, 5_000);
  const startedAt = cluster.now;
  while (isAlive() && cluster.now - startedAt < 60_000) await leader.pause(gapMs / tickMs);
  // Five steps of a third leave 660 ms, which three of the shortest cover.
  expect(cluster.now - startedAt).toBeLessThanOrEqual(5_000 + 8 * gapMs);
});

it('with slow commits, leases that keep expiring do not delay the expiry of another', async () => {
  const [ttlMs, commitMs] = [10_000, 600];
  const { leader, isAlive } = await start(1_000, ttlMs);
  // Each of these expires a second after the previous one.
  for (let at = 0; at < 10; at++) {
    leader.submit({ kind: 'leaseGrant', id: `b${at}` as LeaseId, ttlMs });
    await cluster.tick(900 / tickMs);
  }
  leader.submit({ kind: 'leaseKeepAlive', ids: [id] });
  await cluster.settle();
  const abandonedAt = cluster.now;
  for (const member of cluster.members) member.stuckAt = (synced) => synced;
  while (isAlive() && cluster.now - abandonedAt < 60_000) {
    await cluster.tick(commitMs / tickMs);
    for (const member of cluster.members) await member.finishWrite();
  }
  expect(cluster.now - abandonedAt).toBeGreaterThanOrEqual(ttlMs);
  expect(cluster.now - abandonedAt).toBeLessThanOrEqual(ttlMs + 5 * commitMs);
});
