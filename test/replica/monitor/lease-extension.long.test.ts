/** Which leases outlive their TTL while one member cannot keep up with new connections, and for how long. */
import { afterEach, expect, test } from 'vitest';
import { present } from '../../../src/base/assert.js';
import type { LeaseId } from '../../../src/base/ids.js';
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

/** Grants the lease through the busy member, which then restarts. Returns the time of the grant. */
async function restartAfterGrant(): Promise<number> {
  await start();
  await grantThrough(busy);
  const grantedAt = cluster.now;
  await busy.stop();
  await busy.start();
  await cluster.tick(5);
  return grantedAt;
}

const exists = () => leader.running.machine.leaseTimes(id) !== undefined;
const alarmed = () => cluster.members.filter(({ running }) => running.alarms.some(({ kind }) => kind === 'overload'));

/** Lets time pass while the busy member has yet to serve the connections that arrived since `sinceMs`. */
async function lag(ms: number, sinceMs: () => number): Promise<void> {
  for (const end = cluster.now + ms; cluster.now < end; await cluster.tick(1)) busy.running.reportOverload(sinceMs());
}

/** Lets time pass until this long after `fromMs`. */
const idleUntil = (fromMs: number, ms: number) => cluster.tick(Math.ceil((fromMs + ms - cluster.now) / tickMs));

test('redials of a restarted member raise no alarm, and a lease that is due after them expires on time', async () => {
  const grantedAt = await restartAfterGrant();
  await lag(200, () => grantedAt);
  expect(alarmed()).toEqual([]);
  await idleUntil(grantedAt, ttlMs + 3 * tickMs);
  expect(exists()).toBe(false);
});

test('a renewal that waits behind redials keeps its lease, and makes a later wait an overload', async () => {
  const grantedAt = await restartAfterGrant();
  await lag(3 * ttlMs, () => grantedAt);
  expect([exists(), alarmed()]).toEqual([true, []]);
  await renewThrough(busy);
  await lag(1_000, () => cluster.now - 500);
  expect([exists(), alarmed().length]).toEqual([true, 3]);
});

test('a lease that is granted in the middle of the redials waits for them too', async () => {
  await start();
  const sinceMs = cluster.now;
  await cluster.tick(1);
  await grantThrough(busy);
  await lag(2 * ttlMs, () => sinceMs);
  expect([exists(), alarmed()]).toEqual([true, []]);
  await idleUntil(cluster.now, 3_000);
  expect(exists()).toBe(false);
});

test('a dead lease expires once the connections from before its deadline are served, although more arrive', async () => {
  const grantedAt = await restartAfterGrant();
  await lag(grantedAt + ttlMs + 1_000 - cluster.now, () => cluster.now - 1_000);
  expect(exists()).toBe(true);
  await lag(3_000, () => cluster.now - 1_000);
  expect([exists(), alarmed()]).toEqual([false, []]);
});

test('redials do not delay the expiry of a lease whose member has been serving', async () => {
  await start();
  await grantThrough(healthy);
  const grantedAt = cluster.now;
  await lag(ttlMs + 3 * tickMs, () => grantedAt);
  expect(exists()).toBe(false);
});

test('a lease waits for 10 s for a member that falls silent before it has served its connections', async () => {
  const grantedAt = await restartAfterGrant();
  await lag(200, () => grantedAt);
  const silentAt = cluster.now;
  cluster.isolate(busy);
  await idleUntil(silentAt, 9_000);
  expect(exists()).toBe(true);
  await idleUntil(silentAt, 11_000);
  expect(exists()).toBe(false);
});

test('an extended lease is extended again while its owner may wait at a restarted member', async () => {
  await start();
  await grantThrough(healthy);
  await busy.stop();
  await busy.start();
  for (const end = cluster.now + 1.5 * ttlMs; cluster.now < end; await cluster.tick(1))
    healthy.running.reportOverload();
  const sinceMs = cluster.now;
  await lag(4 * ttlMs, () => sinceMs);
  expect(exists()).toBe(true);
});

test('connections that wait at several members are an overload, because their clients are served nowhere', async () => {
  const grantedAt = await restartAfterGrant();
  healthy.running.reportOverload(grantedAt);
  await cluster.tick(1);
  await lag(200, () => grantedAt);
  expect(alarmed()).toHaveLength(3);
});

test('connections that have waited for 15 s are an overload, whatever they carry', async () => {
  await restartAfterGrant();
  await lag(200, () => cluster.now - 15_000);
  expect(alarmed()).toHaveLength(3);
});
