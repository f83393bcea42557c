/** A member's age, when it is current, and what its peers make of that. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { StatusReport } from '../../../src/wire/proto/gen/internal.js';
import type { Delivery } from '../../support/memory-transport.js';
import { MemoryCluster, type TestMember, tickMs } from '../harness.js';

const limitTicks = 3_000 / tickMs;
let cluster: MemoryCluster;
let leader: TestMember;
let member: TestMember;

beforeEach(async () => {
  cluster = await MemoryCluster.start();
  await cluster.until('all are current', () => cluster.members.every(({ running }) => running.isCurrent));
  leader = await cluster.elected();
  [member] = cluster.followers as [TestMember];
  await cluster.tick(2);
});
afterEach(() => cluster.stop());

const isEntries = ({ to, message, what }: Delivery) =>
  to === member.id && (message?.kind === 'appendRequest' || what === 'snapshot');

/** The member gets heartbeats and reports, but no entries. */
function withholdEntries(): void {
  cluster.passes = (delivery) => !isEntries(delivery);
}

async function write(key: string): Promise<void> {
  const response = leader.put(key);
  await cluster.until('the write is acknowledged', () => response.status === 'OK');
}

async function expectDuring(ticks: number, isCurrent: boolean): Promise<void> {
  for (let i = 0; i < ticks; i++) {
    expect(member.running.isCurrent, `tick ${i}`).toBe(isCurrent);
    await cluster.tick();
  }
}

async function expectToCatchUp(): Promise<void> {
  cluster.heal();
  await cluster.until('it is current', () => member.running.isCurrent);
  expect(member.versionOf('missed')).toBe(1);
  await cluster.until('the leader leaves work to it', () => leader.running.isActivePeer(member.id), 2);
}

it.each(['its data', 'no data'])('waits after a start with %s until it has what it missed', async (data) => {
  await member.stop();
  if (data === 'no data') member.loseData();
  await write('missed');
  withholdEntries();
  await member.start();
  await expectDuring(2 * limitTicks, false);
  expect(member.running.status().leader).toBe(leader.id);
  expect(leader.running.isActivePeer(member.id)).toBe(false);
  await expectToCatchUp();
});

it('ends 3 s into a partition, and a leader is not enough when that heals', async () => {
  cluster.isolate(member);
  await write('missed');
  await cluster.until('it has given up on the leader', () => member.running.status().leader === undefined);
  await expectDuring(limitTicks - 2, true);
  await cluster.tick(3);
  expect(member.running.isCurrent).toBe(false);
  withholdEntries();
  await expectDuring(limitTicks, false);
  expect(member.running.status().leader).toBe(leader.id);
  await expectToCatchUp();
});

it.each([
  ['follower', tickMs],
  ['follower', 250],
  ['leader', tickMs],
  ['leader', 250],
])('an isolated %s whose timer fires every %i ms is cut off after 2 s', async (role, timerMs) => {
  const isolated = role === 'leader' ? leader : member;
  const { recency } = isolated.running;
  cluster.isolate(isolated);
  isolated.timerMs = timerMs;
  await cluster.tick(1_850 / tickMs);
  expect([recency.staleMs, recency.isCutOff]).toEqual([0, false]);
  await cluster.tick(200 / tickMs);
  expect([recency.staleMs > 2_000, recency.isCutOff]).toEqual([true, true]);
});

it('a pause makes a member stale until its next read index, but not cut off', async () => {
  const { recency } = member.running;
  cluster.passes = ({ to, message }) => to !== member.id || message?.kind !== 'readIndexReply';
  cluster.now += 2_500;
  for (let i = 0; i < 10; i++) {
    expect([recency.staleMs >= 2_500, recency.isCutOff]).toEqual([true, false]);
    await cluster.tick();
  }
  cluster.heal();
  await cluster.until('it is fresh', () => recency.staleMs === 0, 1_000 / tickMs);
});

it('lasts through an election', async () => {
  await leader.crash();
  await expectDuring(3 * limitTicks, true);
  expect(cluster.leader).toBeDefined();
});

it('lasts while the member keeps lagging by a second', async () => {
  const held: { at: number; delivery: Delivery }[] = [];
  cluster.passes = (delivery) => !(isEntries(delivery) && held.push({ at: cluster.now, delivery }));
  for (let i = 0; i < 4 * limitTicks; i++) {
    leader.put('busy');
    while (held[0] && cluster.now - held[0].at >= 1_000) held.shift()?.delivery.run();
    await expectDuring(1, true);
  }
  expect(leader.versionOf('busy') - member.versionOf('busy')).toBeGreaterThan(15);
});

it('ends when replication has fallen far behind, although heartbeats arrive', async () => {
  withholdEntries();
  await write('missed');
  await cluster.until('it is not current', () => !member.running.isCurrent, limitTicks + 1_300 / tickMs);
  await cluster.until('the leader takes its work', () => !leader.running.isActivePeer(member.id), 2);
  await expectDuring(limitTicks, false);
  await expectToCatchUp();
});

it('ends with a pause of the process, before its next tick', async () => {
  cluster.now += 3_000;
  expect(member.running.isCurrent).toBe(false);
  await cluster.until('it is current', () => member.running.isCurrent, 2);
});

it('costs one request per second, and no heartbeat or entry, while the member keeps up', async () => {
  const sent: string[] = [];
  cluster.passes = ({ from, to, message }) => {
    if (message && (from === member.id || to === member.id)) sent.push(message.kind);
    return true;
  };
  const count = (kind: string) => sent.filter((each) => each === kind).length;
  await expectDuring(10_000 / tickMs, true);
  expect([count('readIndexRequest'), count('heartbeat'), count('appendRequest')]).toEqual([10, 100, 0]);
  expect(member.running.recency.ageMs).toBeLessThan(1_250);
});

it("needs no requests of its own beside its clients' reads", async () => {
  cluster.passes = ({ from, message }) => {
    if (from === member.id && message?.kind === 'readIndexRequest') expect(message.canWait).toBeUndefined();
    return true;
  };
  for (let i = 0; i < 6; i++) {
    member.read('key');
    await cluster.settle();
    expect(member.running.recency.ageMs).toBe(0);
    await cluster.tick(10);
  }
});

it('dates a late reply by its request', async () => {
  const replies: Delivery[] = [];
  cluster.passes = (delivery) =>
    !(delivery.to === member.id && delivery.message?.kind === 'readIndexReply' && replies.push(delivery));
  member.read('key');
  await cluster.settle();
  await cluster.tick(20_000 / tickMs);
  // Slow barriers alone are no reason to send clients away.
  expect(member.running).toMatchObject({ isCurrent: true, recency: { staleMs: 0, isCutOff: false } });
  expect(member.running.recency.ageMs).toBeGreaterThan(20_000);
  replies[0]?.run();
  expect(member.running.recency.ageMs).toBe(20_000);
});

it('gets 2 s to reconnect to a leader that it hears again after a partition', async () => {
  const others = cluster.members.filter((each) => each !== member);
  const endConnections = cluster.cut(others.map((other) => [member, other]));
  cluster.isolate(member);
  endConnections();
  await write('missed');
  await cluster.tick(2 * limitTicks);
  cluster.cut(others.map((other) => [member, other]));
  // Being disconnected closes the DNS port, although the old answers were still served during the partition.
  await cluster.tick(1_500 / tickMs);
  expect(member.running.recency.isCutOff).toBe(true);
  expect(member.running.status().lag?.isDisconnected).not.toBe(true);
  await cluster.tick(1_000 / tickMs);
  expect(member.running.status().lag).toEqual({ isDisconnected: true, missesCommits: true });
});

it('recovers when a read index that it waits for is given up in an accepted data loss', async () => {
  withholdEntries();
  for (let i = 0; i < 30; i++) await write(`lost/${i}`);
  await cluster.tick(limitTicks);
  const others = cluster.members.filter((each) => each !== member);
  for (const other of others) await other.crash();
  cluster.passes = () => true;
  for (const other of others) {
    other.loseLastWrites(25);
    await other.start();
    await other.stop();
    await other.acceptLoss();
  }
  await cluster.tick(limitTicks);
  for (const other of others) await other.start();
  await cluster.elected();
  await cluster.converged();
  expect(member.versionOf('lost/29')).toBe(0);
  await cluster.tick(limitTicks);
  expect(member.running.recency.staleMs).toBe(0);
  expect(member.running.isCurrent).toBe(true);
});

it('tells its peers to take over its checks, and that the quorum can still count on it', async () => {
  await member.stop();
  await write('missed');
  const reports: StatusReport[] = [];
  cluster.passes = (delivery) => {
    const { from, message } = delivery;
    if (from === member.id && message?.kind === 'statusReport') reports.push(StatusReport.decode(message.data));
    return !isEntries(delivery);
  };
  await member.start();
  await cluster.tick(limitTicks);
  expect(new Set(reports.map(({ active }) => active))).toEqual(new Set([false]));
  expect(leader.running.components.monitors.isFitToLead(member.id)).toBe(true);
});
