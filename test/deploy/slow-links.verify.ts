/** Runs the cluster of docs/operations/deploy.md with partitions and slow links. */
import { randomBytes } from 'node:crypto';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { underLoad } from './load.js';
import type { Members } from './members.js';
import { desk, hosts, Site } from './site.js';

const all = hosts(1, 2, 3);
const site = new Site();
const { machines } = site;
const large = randomBytes(1024 * 1024);
const patient = { timeoutMs: 90_000 };
let members: Members;
let leader: string;
let followers: string[];
let follower: string;
let term: number;

beforeAll(async () => {
  members = await site.deploy();
});
beforeEach(async () => {
  ({ leader, followers, term } = await members.settled(all));
  follower = followers[0] ?? '';
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await site.logs());
  await site.heal();
});
afterAll(() => site.remove());

async function expectNoElection(): Promise<void> {
  expect(await members.settled(all)).toMatchObject({ leader, term });
}

async function expectNoRead(host: string): Promise<void> {
  await expect(members.only(host).config.get('prod/greeting', { timeoutMs: 3_000 })).rejects.toThrow();
}

const cuts: Readonly<Record<string, (host: string, other: string) => void>> = {
  'is partitioned': (host, other) => {
    machines.cut(host, other);
    machines.cut(other, host);
  },
  'cannot send': (host, other) => machines.cut(host, other),
  'cannot receive': (host, other) => machines.cut(other, host),
  'can open connections but not accept them': (host, other) => machines.cut(other, host, 7201),
  'can accept connections but not open them': (host, other) => machines.cut(host, other, 7201),
};

test.each(Object.entries(cuts))('a leader that %s is replaced, and its clients fail over', (_how, cut) =>
  underLoad(members.client([leader]), async (flowing) => {
    for (const other of followers) cut(leader, other);
    await Promise.all([flowing(), expectNoRead(leader)]);
    machines.heal();
    expect((await members.settled(all)).leader).not.toBe(leader);
  }),
);

test('a follower that reaches only the other follower causes no election', () =>
  underLoad(members.client([follower]), async (flowing) => {
    machines.cut(leader, follower);
    await Promise.all([flowing(), expectNoRead(follower)]);
    machines.heal();
    await expectNoElection();
  }));

test('no request fails with 60 ms latency and 5% loss, even when the leader restarts', async () => {
  await site.spread(all, { roundTripMs: 60, lossPercent: 5 });
  await underLoad(members.client(all), async () => {
    await site.on(leader, 'systemctl restart quorate');
    await members.settled(all);
  });
});

test('a value whose transfer takes many election timeouts causes no election', async () => {
  await site.spread(all, { roundTripMs: 60, megabits: 0.7 });
  // A connection that has measured the switch floods the thin link, and its lost packets stall it for over a second.
  for (const host of all) await machines.run(host, ['sh', '-c', 'ss --kill dport = :7201; ip tcp_metrics flush all']);
  await expectNoElection();
  for (const host of [leader, follower]) await members.only(host).config.put('prod/large', large, patient);
  await expectNoElection();
  for (const host of all) expect((await members.only(host).config.get('prod/large'))?.version).toBe(2);
});

test('the CLI and the client put and get a large value over a slow link', async () => {
  await site.spread([desk, leader], { roundTripMs: 60, megabits: 0.7 });
  for (const other of followers) await site.spread([desk, other], { roundTripMs: 60, megabits: 0.7 });
  const sums = await site.type(`head -c 750000 /dev/urandom | base64 > large
    quorate config put prod/far --file large --timeout 90s > /dev/null
    md5sum < large; quorate config get prod/far --timeout 90s | md5sum`);
  expect(sums).toMatch(/^(.+\n)\1$/);
  const program = `const { connect } = await import('./checkout/dist/lib/index.js');
    const client = connect({ endpoints: process.env.QUORATE_ENDPOINTS, timeoutMs: 90000 });
    await client.config.put('prod/far', 'x'.repeat(1e6));
    console.log((await client.config.get('prod/far')).text().length);
    await client.close();`;
  expect(await site.type(`node --input-type=module -e "${program}"`)).toBe('1000000\n');
});

async function catchUp(values: number, megabits: number): Promise<void> {
  await site.on(follower, 'systemctl stop quorate');
  const { config } = members.only(leader);
  for (let value = 0; value < values; value++) await config.put(`missed/${value}`, large);
  await site.spread([leader, follower], { roundTripMs: 60, megabits });
  await site.on(follower, 'systemctl start quorate');
  await underLoad(members.only(leader), expectNoElection);
}

test('a member catches up from the log over a slow link', () => catchUp(2, 1));

test('a member catches up from a Raft snapshot over a slow link', async () => {
  for (const host of all)
    await site.on(host, "echo 'retention: { log: 1MiB }' > /etc/quorate/settings.yml; systemctl restart quorate");
  ({ leader, followers, term } = await members.settled(all));
  follower = followers[0] ?? '';
  await catchUp(12, 10);
  const logs = await site.logs();
  // A leader that compacts its log just after the member has stopped tries once, and cannot connect.
  const refused = logs.match(/snapshot to n\d failed: connect ECONNREFUSED/g) ?? [];
  expect(logs.match(/sending a Raft snapshot/g)).toHaveLength(1 + refused.length);
});
