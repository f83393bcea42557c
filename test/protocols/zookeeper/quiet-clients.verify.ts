/** Watch events for quiet clients with locks, on real members and in real time. */
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../../support/cluster.js';
import { until } from '../../support/until.js';
import { Mode } from './calls.js';
import { Client } from './client.js';

let cluster: TestCluster;
let leader: string;
let follower: string;
let rival: Client;

/** Opens a session at the follower that holds a lock and watches a node, and that never pings. */
async function openHolder(lock: string, watched: string, timeoutMs: number): Promise<Client> {
  const holder = await Client.openWithRetry(cluster.member(follower).client, { timeoutMs });
  onTestFinished(() => void holder.wire.socket.destroy());
  await holder.must('create', lock, { mode: Mode.ephemeral });
  await holder.must('addWatch', watched);
  return holder;
}

const isHeld = async (lock: string) => (await rival.code('exists', lock)) === 'ok';

beforeAll(async () => {
  cluster = await TestCluster.start();
  leader = await cluster.leader();
  follower = cluster.others(leader)[0] ?? '';
  rival = await Client.openWithRetry(cluster.member(leader).client, { timeoutMs: 300_000 });
});
afterAll(() => cluster?.stop());

test('a lock lasts as long as its holder trusts it, if the member is cut off right after an event', async () => {
  const holder = await openHolder('/cut-off', '/a', 9_000);
  await pause(7_000);
  await rival.must('create', '/a');
  await until('the event arrives', () => holder.events.length > 0, 60_000, 1);
  const eventAt = performance.now();
  await cluster.signal(follower, 'SIGSTOP');
  onTestFinished(async () => void (await cluster.signal(follower, 'SIGCONT')));
  await until('the lock is released', async () => !(await isHeld('/cut-off')));
  expect(performance.now() - eventAt).toBeGreaterThan(6_000);
});

test('a stream of events does not keep a silent holder alive', async () => {
  const holder = await openHolder('/silent', '/', 6_000);
  let lastEventAt = 0;
  holder.wire.onEvent = () => {
    lastEventAt = performance.now();
  };
  const isReleased = async () => (await rival.must('setData')) && !(await isHeld('/silent'));
  await until('the lock is released', isReleased, 60_000, 100);
  expect(lastEventAt).toBeGreaterThan(0);
  expect(performance.now() - lastEventAt).toBeGreaterThan(4_000);
});

test('2,000 quiet holders get an event for a few log entries', async () => {
  const holders: Client[] = [];
  while (holders.length < 2_000) {
    const locks = Array.from({ length: 200 }, (_, at) => `/many-${holders.length + at}`);
    holders.push(...(await Promise.all(locks.map((lock) => openHolder(lock, '/b', 60_000)))));
  }
  await pause(21_000);
  const lastIndex = async () => (await cluster.pinned(leader).cluster.status()).lastIndex;
  const before = await lastIndex();
  await rival.must('create', '/b');
  await until('all have the event', () => holders.every(({ events }) => events.length > 0));
  const entries = (await lastIndex()) - before;
  console.log(`${entries} log entries`);
  expect(entries).toBeLessThan(20);
});
