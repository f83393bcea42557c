/** A keep-alive that waits in a saturated member's listen backlog must not lose its lease, nor extend other leases. */
import { connect, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { leaseService } from '../../src/wire/proto/gen/etcd.js';
import { Client as ZooKeeper } from '../protocols/zookeeper/client.js';
import { ApiClient } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

const ttlMs = 3_000;
/** The member needs 25 ms for each. */
const waitingConnections = 60;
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

const portOf = (name: string) => Number(cluster.member(name).client.split(':')[1]);

/** Keeps a member's listen backlog filled, and returns a function that stops doing so. */
function saturate(name: string): () => void {
  const sockets = new Set<Socket>();
  const open = (): void => {
    const socket = connect(portOf(name), '127.0.0.1').resume().end();
    sockets.add(socket.on('error', () => {}).on('close', () => sockets.delete(socket) && open()));
  };
  for (let i = 0; i < waitingConnections; i++) open();
  return () => {
    for (const socket of sockets) socket.destroy();
    sockets.clear();
  };
}

it("extends the leases of an overloaded member's clients, while those of other members expire", async () => {
  const { registry, cluster: admin } = cluster.pinned('n1');
  const alarms = async () => (await admin.status()).alarms.map(({ kind, member }) => `${kind} ${member}`).join();
  const instances = async () => (await registry.listInstances('prod', 'compute')).length;
  const etcd = new ApiClient(portOf('n1'));
  onTestFinished(() => etcd.close());
  await cluster.pinned('n3').registry.grant(instance, { ttlMs });
  const relieve = saturate('n3');
  onTestFinished(relieve);
  await until('the alarm is raised', async () => (await alarms()) === 'overload n3');

  // These owners use a healthy member, and die. Their leases end later than the instance's, unless that is extended.
  await etcd.call(leaseService.leaseGrant, { TTL: '3' });
  const zookeeper = await ZooKeeper.open(cluster.member('n1').client, { timeoutMs: 4_000 });
  await zookeeper.must('ping');
  zookeeper.wire.socket.destroy();
  await until('their leases expire', async () => (await admin.status()).leases <= 1);
  expect([await instances(), await alarms()]).toEqual([1, 'overload n3']);

  relieve();
  await until('the extended lease expires', async () => (await instances()) === 0, 60_000);
  await until('the alarm clears', async () => (await alarms()) === '', 60_000);
});
