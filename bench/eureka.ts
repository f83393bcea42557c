/**
 * Measures the CPU cost of Eureka clients on three members: heartbeats every 30 s, spread over the members or all sent
 * to the leader, and then with a delta poll for each heartbeat.
 *
 *    npm run bench -- eureka [--instances 5000] [--seconds 20]
 */
import { parseArgs } from 'node:util';
import { until } from 'quorate/testing';
import { Rest } from '../test/protocols/eureka/rest.js';
import { TestCluster } from '../test/support/cluster.js';
import { steadyCost } from './steady-cost.js';

const { values } = parseArgs({
  options: { instances: { type: 'string', default: '5000' }, seconds: { type: 'string', default: '20' } },
});
const [count, seconds] = [Number(values.instances), Number(values.seconds)];
const everyMs = 30_000;
const atOnce = 50;
/** A long lease, because on a busy host the first instances would expire before the heartbeats start. */
const leaseInfo = { durationInSecs: 600 };
const appOf = (at: number) => `APP-${at % 250}`;
const idOf = (at: number) => `host-${at}:app:8080`;

// Shorten the delta window, or the deltas would contain all registrations for the whole run.
const cluster = await TestCluster.start({ timers: 'default', limits: { eurekaDeltaMs: 1_000 } });
try {
  const leader = await cluster.leader();
  const names = [leader, ...cluster.others(leader)];
  const pids = names.map((name) => cluster.pid(name));
  const member = (at: number) =>
    new Rest(`http://${cluster.member(names[at % names.length] ?? leader).client}/eureka/`);
  const heartbeat = (at: number, to = at) =>
    member(to).must(`PUT apps/${appOf(at)}/${idOf(at)}?status=UP&lastDirtyTimestamp=1000`);
  const checkLists = async () => {
    for (const at of names.keys()) {
      const { apps__hashcode: hash } = await until('the member has read the registry', () =>
        member(at)
          .applications()
          .catch(() => undefined),
      );
      if (hash !== `UP_${count}_`) throw new Error(`${names[at]} lists ${hash}`);
    }
  };

  const show = (title: string, shares: readonly number[]) =>
    console.log(title.padEnd(36) + shares.map((share) => `${(share * 100).toFixed(1)} %`.padStart(10)).join(''));
  console.log(`${`${count} instances, share of a core`.padEnd(36)}    leader  follower  follower`);
  show('before they register', await steadyCost(pids, async () => {}, 0, seconds / 2, 10));

  let next = 0;
  const register = async () => {
    for (let at = next++; at < count; at = next++)
      await member(at).register(appOf(at), idOf(at), { metadata: { zone: 'a' }, leaseInfo });
  };
  await Promise.all(Array.from({ length: atOnce }, register));
  await checkLists();

  next = 0;
  const row = async (title: string, call: (at: number) => Promise<unknown>, warmUpSeconds: number) => {
    const shares = await steadyCost(
      pids,
      async () => void (await call(next++ % count)),
      count / everyMs,
      seconds,
      warmUpSeconds,
    );
    show(title, shares);
  };
  await row('heartbeats, spread', heartbeat, 30);
  await row('heartbeats, all at the leader', (at) => heartbeat(at, 0), 15);
  await row(
    'heartbeats and deltas, spread',
    (at) => Promise.all([heartbeat(at), member(at).must('GET apps/delta')]),
    15,
  );
  await checkLists();
} finally {
  await cluster.stop();
}
