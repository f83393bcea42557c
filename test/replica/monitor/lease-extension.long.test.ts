/** Which leases outlive their TTL while one member cannot keep up with new connections, and for how long. */
import { afterEach, expect, test } from 'vitest';
import { present } from '../../../src/base/assert.js';
import type { LeaseId } from '../../../src/base/ids.js';
import { since } from '../../../src/base/levels.js';
import { MemoryCluster, type Options, type TestMember, tickMs } from '../harness.js';

const ttlMs = 3_000;
const id = 'a1' as LeaseId;

let cluster: MemoryCluster;
let leader: TestMember;
let healthy: TestMember;
let busy: TestMember;

afterEach(() => cluster.stop());

async function start(options?: Options): Promise<void> {
  cluster = await MemoryCluster.start(options);
  leader = await cluster.elected();
  [healthy, busy] = cluster.followers as [TestMember, TestMember];
  await cluster.tick(5);
}

async function grantThrough(member: TestMember): Promise<void> {
  const granted = member.submit({ kind: 'leaseGrant', id, ttlMs });
  await cluster.until('the lease is granted', () => granted.status === 'OK');
}

async function renewThrough(member: TestMember): Promise<void> {
  const renewed = member.submit({ kind: 'leaseKeepAlive', ids: [id] });
  await cluster.until('the lease is renewed', () => renewed.status === 'OK');
}

/** Overloads the busy member for `forMs`, and returns after how many TTLs the lease has expired. */
async function ttlsLived(forMs = Number.POSITIVE_INFINITY): Promise<number> {
  const startedAt = cluster.now;
  const hasExpired = (): boolean => {
    if (cluster.now - startedAt < forMs) busy.running.reportOverload();
    return busy.running.machine.leaseTimes(id) === undefined;
  };
  await cluster.until('the lease expires', hasExpired, (12 * ttlMs) / tickMs);
  return Math.round((cluster.now - startedAt) / ttlMs);
}

test.each([
  ['a healthy follower', () => healthy, 1],
  ['the leader', () => leader, 1],
  ['the overloaded member', () => busy, 10],
])('a lease granted through %s', async (_name, member, ttls) => {
  await start();
  await grantThrough(member());
  expect(await ttlsLived()).toBe(ttls);
});

test('a lease expires on time once its owner has moved from the overloaded member to a healthy one', async () => {
  await start();
  await grantThrough(busy);
  await renewThrough(healthy);
  expect(await ttlsLived()).toBe(1);
});

test('after a short overload, the owner has one TTL to reconnect', async () => {
  await start();
  await grantThrough(busy);
  // The alarm lingers for another 2 s.
  expect(await ttlsLived(1_000)).toBe(2);
});

test.each([
  ['was killed', () => healthy.crash()],
  ['has restarted', () => healthy.crash().then(() => healthy.start())],
  [
    'was cut off for a while',
    async () => {
      cluster.isolate(healthy);
      await cluster.tick(12);
      cluster.heal();
    },
  ],
  ['was overloaded for a while', async () => healthy.running.reportOverload()],
])('a lease is extended if its member %s, because its owner may have moved', async (_name, disrupt) => {
  await start();
  await grantThrough(healthy);
  await disrupt();
  expect(await ttlsLived(2 * ttlMs)).toBeGreaterThan(3);
});

test('a lease that was renewed after its member restarted expires on time', async () => {
  await start();
  await grantThrough(healthy);
  await healthy.crash();
  await healthy.start();
  await cluster.tick(5);
  await renewThrough(healthy);
  expect(await ttlsLived()).toBe(1);
});

test('a restart of all members neither ends an extension nor resets its bound', async () => {
  await start();
  await grantThrough(busy);
  const grantedAt = leader.running.machine.clock;
  for (let ms = 0; ms < 5 * ttlMs; ms += 10 * tickMs) {
    busy.running.reportOverload();
    await cluster.tick(10);
  }
  for (const member of cluster.members) await member.stop();
  for (const member of cluster.members) await member.start();
  await ttlsLived();
  expect(Math.round((present(cluster.leader, 'a leader').running.machine.clock - grantedAt) / ttlMs)).toBe(10);
});

test('an older feature level slows cluster time instead', async () => {
  await start({ knownLevel: since.leaseExtension - 1 });
  await grantThrough(healthy);
  expect(await ttlsLived()).toBe(10);
});
