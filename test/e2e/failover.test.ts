/** What Quorate is for, in one test: real processes, real disks, and a client with no Quorate library. */
import { expect, it, onTestFinished } from 'vitest';
import { present } from '../../src/base/assert.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';
import { Workload } from '../support/workload.js';
import { PlainClient } from './plain-client.js';

it('loses no write, watch event or lease when the leader is killed, or when all members restart', async () => {
  // Three members start, and elect a leader.
  const cluster = await TestCluster.start({ members: 3, timers: 'default' });
  onTestFinished(() => cluster.stop());
  const leader = await cluster.leader();
  const followers = cluster.others(leader);
  const connectTo = (name: string) => {
    const client = new PlainClient(cluster.member(name).client);
    onTestFinished(() => client.close());
    return client;
  };

  // A plain grpc-js client connects to the leader. It registers an instance, and watches a namespace that is still empty.
  let client = connectTo(leader);
  const service = { namespace: 'shop', service: 'cart' };
  const instance = { ...service, id: 'cart-1' };
  const ttlMs = 600_000;
  const { lease } = await client.register({ instance: { ...instance, address: '127.0.0.1', port: 8080 }, ttlMs });
  const namespace = 'load.appended';
  const watch = client.watch({ namespace });
  await until('the watch has started', () => watch.messages.length > 0);
  expect(watch.messages[0]?.snapshot).toMatchObject({ documents: [] });

  // Fifty writers use the followers. Half of them create documents in that namespace, and half increment counters.
  const writers = new Workload(
    followers.map((name) => cluster.client(name)),
    50,
    'load',
    60_000,
  );
  onTestFinished(() => writers.stop());
  await until('writes succeed', () => writers.acknowledged > 150);
  await until('the watch reports them', () => watch.messages.some(({ changes }) => changes));

  // The leader is killed with writes in flight. The followers elect another, and the writers only notice a delay.
  await cluster.kill(leader);
  const beforeFailover = writers.acknowledged;
  await until('writes succeed again', () => writers.acknowledged > beforeFailover + 150);
  await writers.stop();
  expect(writers.failures).toEqual([]);
  // Every acknowledged write was applied exactly once.
  expect(await writers.violations(cluster.client(...followers))).toEqual([]);

  // The client's stream broke with the leader. It resumes on another member, after the last revision that it received.
  await until('the watch has failed', () => watch.error);
  client = connectTo(present(followers[0], 'there are two followers'));
  const resumed = client.watch({ namespace, afterRevision: watch.messages.at(-1)?.header?.revision });

  // Together, the two streams report every document once, and the second needs no snapshot.
  const reported = () =>
    [...watch.messages, ...resumed.messages].flatMap(({ changes }) => changes?.documents ?? []).map(({ key }) => key);
  const created = writers.created.map((name) => name.slice(`${namespace}/`.length));
  await expect.poll(() => reported().sort()).toEqual(created.sort());
  expect(resumed.messages.filter(({ snapshot }) => snapshot)).toEqual([]);

  // The lease belongs to the cluster, not to the member that granted it, so the client renews it here.
  expect(await client.keepAlive({ lease, instance })).toMatchObject({ ttlMs });

  // The other two members are killed too, and all three restart from their disks.
  await Promise.all(followers.map((name) => cluster.kill(name)));
  for (const name of [leader, ...followers]) cluster.boot(name);
  await cluster.leader();

  // Even the old leader, which missed half of the writes, now has all of them, and the instance with its lease.
  expect(await writers.violations(cluster.pinned(leader))).toEqual([]);
  client = connectTo(leader);
  expect(await client.listInstances(service)).toMatchObject({ instances: [{ id: 'cart-1', port: 8080, lease }] });
  expect(await client.keepAlive({ lease, instance })).toMatchObject({ ttlMs });
});
