/**
 * `npm run verify -- patroni [--etcd]`: the primary survives the death of the store's leader, and fails over when it is
 * killed.
 */
import assert from 'node:assert/strict';
import { onCluster } from '../../../../examples/on-cluster.js';
import { Databases } from '../../../../examples/patroni/databases.js';
import { until } from '../../../support/until.js';
import { leaderPid } from '../store.js';

/** As in examples/patroni/patroni.yml. */
const ttlSeconds = 20;
const pollMs = 250;
const databases = new Databases();
const insert = () => databases.query('insert into orders default values');
const count = async (url?: string) => Number(await databases.query('select count(*) from orders', url));

await onCluster(databases, async (store) => {
  const [primary, replica] = databases.servers;
  assert(primary && replica);
  await databases.query('create table orders (id serial)');

  process.kill(await leaderPid(store), 'SIGKILL');
  const leaseEnd = Date.now() / 1_000 + ttlSeconds;
  let rows = 0;
  const outlivesLease = async () => {
    await insert();
    rows++;
    const { role, timeline, dcs_last_seen } = await databases.until(primary, 'answers', () => true);
    assert.deepEqual({ role, timeline }, { role: 'primary', timeline: 1 });
    return dcs_last_seen > leaseEnd;
  };
  await until('the primary has renewed its lease', outlivesLease, 60_000, pollMs);
  console.log(`the store's leader is killed: the primary stays, and none of ${rows} inserts fails`);

  await until('the replica has all rows', async () => (await count(databases.urlOf(replica))) === rows);
  const crashedAt = performance.now();
  databases.crash(primary);
  await until('the replica takes writes', () => insert().catch(() => undefined), 120_000, pollMs);
  const seconds = ((performance.now() - crashedAt) / 1_000).toFixed(1);
  assert.equal(await count(databases.urlOf(replica)), rows + 1);
  console.log(`the primary is killed: the replica takes writes after ${seconds} s, and has all rows`);
});
