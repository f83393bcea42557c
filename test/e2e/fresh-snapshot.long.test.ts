/** A backup taken right after a write must contain that write. */
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { writeSnapshot } from '../../src/member/backup/write.js';
import { TestCluster } from '../support/cluster.js';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start();
});
afterAll(() => cluster.stop());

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

it('a backup from the last surviving member contains the latest write', async () => {
  const leader = await cluster.leader();
  const { revision } = await cluster.pinned(leader).config.put('last/word', 'of all');
  await Promise.all(cluster.others(leader).map((name) => cluster.kill(name)));
  expect(await revisionSavedAt(leader)).toBeGreaterThanOrEqual(revision);
});
