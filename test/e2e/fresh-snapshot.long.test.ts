/** A backup taken right after a write must contain that write. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { writeSnapshot } from '../../src/member/backup/write.js';
import { maintenanceService } from '../../src/wire/proto/gen/etcd.js';
import { clusterService } from '../../src/wire/proto/gen/quorate.js';
import { Network } from '../chaos/network.js';
import { ApiClient, collect } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';

const network = new Network();
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.prepare({ detours: network.detours, limits: { snapshotBarrierMs: 200 } });
  for (const member of cluster.members) await network.add(member, cluster.directory);
  for (const { name } of cluster.members) cluster.boot(name);
  await cluster.leader();
});
afterAll(async () => {
  await cluster.stop();
  network.close();
});

const save = (file: string, name: string, ...flags: string[]) =>
  quorate(cluster, 'backup', 'save', file, '--json', '--endpoints', cluster.member(name).client, ...flags);

async function revisionSavedAt(name: string): Promise<number> {
  const metadata = { clusterId: 1, savedAt: new Date().toISOString(), version: 'test' };
  const file = path.join(cluster.directory, 'backup.snapshot');
  return (await writeSnapshot(file, cluster.pinned(name).cluster.snapshot(), metadata)).state.revision;
}

it('a backup from any member contains the latest write', async () => {
  const writer = cluster.pinned(await cluster.leader());
  for (let round = 0; round < 3; round++)
    for (const { name } of cluster.members) {
      const { revision } = await writer.config.put('last/word', `${round} ${name}`);
      expect(await revisionSavedAt(name)).toBeGreaterThanOrEqual(revision);
    }
});

it('a backup that reaches a cut-off member comes from another one, unless it may be stale', async () => {
  const leader = await cluster.leader();
  const [cutOff = ''] = cluster.others(leader);
  for (const other of cluster.others(cutOff)) {
    network.block(cutOff, other);
    network.block(other, cutOff);
  }
  const { revision } = await cluster.pinned(leader).config.put('last/word', 'unseen');
  const [current, stale] = await Promise.all([
    save('current', cutOff, '--timeout', '6s'),
    save('stale', cutOff, '--stale'),
  ]);
  expect(JSON.parse(current.output).revision).toBeGreaterThanOrEqual(revision);
  expect(JSON.parse(stale.output).revision).toBeLessThan(revision);
  network.heal(() => 1);
});

it('the last surviving member saves its data only if asked to, or for etcdctl and callers that ask for no confirmation', async () => {
  const survivor = await cluster.leader();
  const { revision } = await cluster.pinned(survivor).config.put('last/word', 'of all');
  await Promise.all(cluster.others(survivor).map((name) => cluster.kill(name)));
  const refused = await save('last', survivor, '--timeout', '3s');
  expect([refused.code, refused.errors]).toEqual([5, expect.stringMatching(/up to date.*--stale --endpoints ADDRESS/)]);
  expect(existsSync(path.join(cluster.directory, 'last'))).toBe(false);
  expect(JSON.parse((await save('last', survivor, '--stale')).output).revision).toBeGreaterThanOrEqual(revision);

  const client = new ApiClient(Number(cluster.member(survivor).client.split(':')[1]));
  const streams = await Promise.all([
    collect(client.serverStream(clusterService.snapshot, {})),
    collect(client.serverStream(maintenanceService.snapshot, {})),
  ]).finally(() => client.close());
  expect(streams.map(({ error, messages }) => error ?? messages.length > 0)).toEqual([true, true]);
});
