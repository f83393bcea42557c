/**
 * Measures puts, reads and elections when the three members of docs/operations/deploy.md are connected by slow links.
 * There is one caller, close to its member. Has the same prerequisites as `npm run verify -- deploy`.
 *
 *    npm run bench -- lossy-links [--seconds 2] [--rounds 1] [--election 1s] [--only '5 % loss']
 */

import { randomBytes } from 'node:crypto';
import { parseArgs } from 'node:util';
import type { Quality } from '../test/deploy/line.js';
import type { Members } from '../test/deploy/members.js';
import { hosts, Site } from '../test/deploy/site.js';
import { median } from '../test/support/median.js';
import { aligned } from './table.js';

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '2' },
    rounds: { type: 'string', default: '1' },
    election: { type: 'string' },
    only: { type: 'string', default: '' },
  },
});
const links: Readonly<Record<string, Quality | undefined>> = {
  'one switch': undefined,
  '60 ms': { roundTripMs: 60 },
  '60 ms, 1 % loss': { roundTripMs: 60, lossPercent: 1 },
  '60 ms, 5 % loss': { roundTripMs: 60, lossPercent: 5 },
  '60 ms, 10 Mbit/s': { roundTripMs: 60, megabits: 10 },
  '60 ms, 1 Mbit/s': { roundTripMs: 60, megabits: 1 },
};
const all = hosts(1, 2, 3);
const patient = { timeoutMs: 60_000 };
const site = new Site();

/** Returns the call's duration in milliseconds, or Infinity if it fails. */
async function timed(call: () => Promise<unknown>): Promise<number> {
  const begun = performance.now();
  try {
    await call();
    return Math.round(performance.now() - begun);
  } catch (error) {
    console.error(String(error));
    process.exitCode = 1;
    return Number.POSITIVE_INFINITY;
  }
}

const summary = (times: readonly number[]) =>
  `${Math.round(median(times))} (${times.reduce((a, b) => Math.max(a, b))})`;

async function repeated(call: () => Promise<unknown>): Promise<string> {
  await call();
  const times: number[] = [];
  const end = performance.now() + 1_000 * Number(values.seconds);
  while (performance.now() < end) times.push(await timed(call));
  return summary(times);
}

async function calls(members: Members): Promise<string[]> {
  const { leader, followers, term } = await members.settled(all);
  const [atLeader, atFollower] = [members.only(leader).config, members.only(followers[0] ?? '').config];
  const large = randomBytes(1024 * 1024);
  return [
    await repeated(() => atLeader.put('bench/small', 'x', patient)),
    await repeated(() => atFollower.put('bench/small', 'x', patient)),
    await repeated(() => atFollower.get('bench/small', patient)),
    String(await timed(() => atLeader.put('bench/large', large, patient))),
    String(await timed(() => atFollower.put('bench/large', large, patient))),
    String((await members.settled(all)).term - term),
  ];
}

/** Measures the latency of a put that starts when the leader is partitioned. */
async function failovers(members: Members): Promise<string> {
  const times: number[] = [];
  while (times.length < Number(values.rounds)) {
    const { leader, followers } = await members.settled(all);
    const { config } = members.only(followers[0] ?? '');
    await config.put('bench/small', 'x', patient);
    site.machines.cut(leader, 'all');
    times.push(await timed(() => config.put('bench/small', 'x', patient)));
    site.machines.heal();
  }
  return summary(times);
}

const rows = [
  [
    'link',
    'put, leader',
    'put, follower',
    'get, follower',
    '1 MiB, leader',
    '1 MiB, follower',
    'elections',
    'failover',
  ],
];
try {
  const members = await site.deploy();
  await members.settled(all);
  const setElection = `echo 'raft: { election: ${values.election} }' > /etc/quorate/settings.yml; systemctl restart quorate`;
  if (values.election) for (const host of all) await site.on(host, setElection);
  for (const [name, quality] of Object.entries(links).filter(([each]) => each.includes(values.only))) {
    console.error(`measuring: ${name}`);
    if (quality) await site.spread(all, quality);
    rows.push([name, ...(await calls(members)), await failovers(members)]);
    await site.heal();
  }
} finally {
  console.log(`milliseconds: median (maximum)\n${aligned(rows)}`);
  await site.remove();
}
