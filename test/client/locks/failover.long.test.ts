/** Locks on real members, with authentication enabled and etcd's protocol disabled. */
import { expect, it, onTestFinished } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { connect, type Lock } from '../../../src/client/index.js';
import { TestCluster } from '../../support/cluster.js';
import { until } from '../../support/until.js';

const name = 'prod/cron';

it('costs a holder and a waiter nothing when their member, the leader, is killed', async () => {
  const cluster = await TestCluster.start({ settings: 'etcd: { enabled: false }' });
  onTestFinished(() => cluster.stop());
  const leader = await cluster.leader();
  const admin = cluster.client();
  await admin.auth.addRole('cron', [`key readwrite ${name}/*`]);
  await admin.auth.addUser('cron', { password: 'cron password', roles: ['cron'] });
  await admin.auth.enable('root', 'root password');
  let waiters = 0;
  const log = { ...silentLog, info: (fields: object) => void ('lock' in fields && waiters++) };
  const endpoints = [leader, ...cluster.others(leader)].map((each) => cluster.member(each).client);
  const open = () => {
    const client = connect({ endpoints, user: 'cron', password: 'cron password', random: () => 0, log });
    onTestFinished(() => client.close());
    return client;
  };
  await expect(open().lock('prod/other')).rejects.toThrow('key readwrite prod/other/*');

  const held = await open().lock(name);
  let next: Lock | undefined;
  const waiting = open()
    .lock(name)
    .then((lock) => (next = lock));
  await until('the second client waits', () => waiters === 1);
  await cluster.kill(leader);
  const { expiresAt } = held;
  await until('another member renews the lease', () => held.expiresAt > expiresAt || held.signal.aborted, 60_000);
  expect([held.signal.aborted, next]).toEqual([false, undefined]);
  await held.release();
  expect((await waiting).token).toBe(held.token + 1);
});
