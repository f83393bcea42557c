/** A keep-alive that waits in a saturated member's listen backlog must not lose its lease. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

const ttlMs = 3_000;
/** The member needs 25 ms for each, and so twice the TTL for all. */
const waitingConnections = 240;
const instance = { namespace: 'prod', service: 'compute', id: 'a', address: '127.0.0.1', port: 5_000 };

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.prepare();
  for (const name of ['n1', 'n2']) cluster.boot(name);
  await cluster.leader();
  cluster.boot('n3', { preload: new URL('../support/long-turns.mjs', import.meta.url) });
  await cluster.pinned('n3').config.put('prod/ready', 'yes', { timeoutMs: 60_000 });
});
afterAll(() => cluster.stop());

it('slows cluster time while a follower cannot keep up with new connections', async () => {
  const { registry, cluster: admin } = cluster.pinned('n1');
  const alarms = async () => (await admin.status()).alarms.map(({ kind, member }) => `${kind} ${member}`);
  const port = Number(cluster.member('n3').client.split(':')[1]);
  await registry.grant(instance, { ttlMs });
  const sockets = Array.from({ length: waitingConnections }, () => connect(port, '127.0.0.1').resume().end());
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
  });
  await Promise.all(sockets.map((socket) => once(socket, 'close')));
  expect(await registry.listInstances('prod', 'compute')).toHaveLength(1);
  expect(await alarms()).toEqual(['overload n3']);

  await until('the lease expires', async () => (await registry.listInstances('prod', 'compute')).length === 0, 60_000);
  await until('the alarm clears', async () => (await alarms()).length === 0, 60_000);
});
