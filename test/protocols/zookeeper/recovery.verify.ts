/** The tree and its sessions must survive every way in which a member gets data other than from the log. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../../support/cluster.js';
import { quorate } from '../../support/command.js';
import { until } from '../../support/until.js';
import { Mode } from './calls.js';
import { Client } from './client.js';
import { curatorNode } from './curator-nodes.js';

const discovery = 'zookeeper: { discovery: [/services] }';

let cluster: TestCluster;
let owner: Client;
let expected: unknown[];

async function treeOf(client: Client, path = '/'): Promise<unknown[]> {
  const seen: unknown[] = await Promise.all(
    (['exists', 'getData', 'getAcl'] as const).map((op) => client.request(op, path)),
  );
  for (const name of (await client.request('getChildren', path)).names ?? [])
    seen.push(name, await treeOf(client, `${path === '/' ? '' : path}/${name}`));
  return seen;
}

async function expectAllAt(address = ''): Promise<void> {
  const back = await Client.openWithRetry(address, owner.terms, owner.zxid);
  expect(back.terms.id).toBe(owner.terms.id);
  expect(await treeOf(back)).toEqual(expected);
}

async function expectAllIn(file: string): Promise<void> {
  const restored = await TestCluster.prepare({ members: 1, cluster: 'restored', settings: discovery });
  onTestFinished(() => restored.stop());
  expect(await quorate(restored, 'snapshot', 'restore', `${cluster.directory}/${file}`)).toMatchObject({ code: 0 });
  restored.boot('n1');
  await expectAllAt(restored.endpoints[0]);
}

beforeAll(async () => {
  cluster = await TestCluster.start({
    timers: 'default',
    settings: `retention: { log: 1MiB }\n${discovery}`,
  });
  const { client: address } = cluster.member('n1');
  owner = await Client.openWithRetry(address, { timeoutMs: 300_000 });
  await cluster.kill('n3');
  await cluster.leader();
  const acl = [{ permissions: 15, scheme: 'ip', id: '127.0.0.0/8' }];
  await owner.must('create', '/app', { acl, data: null });
  await owner.must('create', '/app/lock-', { mode: Mode.ephemeralSequential });
  await owner.must('createTtl', '/app/é', { mode: Mode.ttl, ttlMs: 3_600_000 });
  await owner.must('setAcl', '/app/é', { acl });
  const service = JSON.stringify({ Name: 'web', ID: 'derived', Address: '10.0.0.8', Port: 80 });
  await fetch(`http://${address}/v1/agent/service/register`, { method: 'PUT', body: service });
  await until('the service has a znode', async () => (await owner.code('exists', '/services/web')) === 'ok');
  for (const id of ['registered', 'hidden'])
    await owner.must('create', `/services/web/${id}`, { data: curatorNode(), mode: Mode.ephemeral });
  await cluster.client('n1').registry.setStatus({ namespace: 'default', service: 'web', id: 'hidden' }, 'DRAINING');
  for (let round = 0; round < 100; round++) await owner.must('setData', '/', { data: 'x'.repeat(200_000) });
  await owner.must('setData', '/');
  expected = await treeOf(owner);
});
afterAll(() => cluster?.stop());

test('a member that catches up from a Raft snapshot has the tree and sessions', async () => {
  const leader = cluster.pinned(await cluster.leader());
  await until('the log is trimmed', async () => (await leader.cluster.status()).firstIndex > 1);
  cluster.boot('n3');
  await expectAllAt(cluster.member('n3').client);
  expect(cluster.output('n3')).toContain('installed a Raft snapshot');
  expect(await quorate(cluster, 'status', '--hash')).toMatchObject({ code: 0 });
});

test('a cluster restored from a backup has the tree and sessions', async () => {
  expect(await quorate(cluster, 'snapshot', 'save', 'saved')).toMatchObject({ code: 0 });
  await expectAllIn('saved');
});

test('a cluster rescued from a data directory has the tree and sessions', async () => {
  await cluster.kill('n1');
  expect(await quorate(cluster, 'data', 'rescue', 'data/n1', 'rescued')).toMatchObject({ code: 0 });
  await expectAllIn('rescued');
});
