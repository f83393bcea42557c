/** Members of 0.8.0 do not compare histories, so this version must protect itself from another cluster of theirs. */

import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { untilSucceeds } from '../../support/until.js';
import { expectEqual } from '../checks.js';
import type { Play } from '../group.js';
import { MixedCluster, membersOnFreePorts } from '../mixed-cluster.js';

export async function histories({ versions, checks }: Play): Promise<void> {
  const directory = path.join(versions.work, 'histories');
  const members = await membersOnFreePorts(4);
  const cluster = new MixedCluster(versions, directory, members, { retention: { compaction: 'off', log: '1MiB' } });
  const file = (name: string) => path.join(directory, name);
  const settings = JSON.parse(readFileSync(file('cluster.yml'), 'utf8'));
  const listing = (count: number) => {
    writeFileSync(file(`${count}.yml`), JSON.stringify({ ...settings, members: members.slice(0, count) }));
    return ['--settings', file(`${count}.yml`)];
  };
  const put = (name: string, key: string) =>
    cluster.raw(name).callWithRetry('etcdserverpb.KV/Put', { key: Buffer.from(key) });
  const untilLogged = (name: string, text: string) =>
    untilSucceeds(`${name} logs "${text}"`, async () => readFileSync(file(`${name}.log`), 'utf8').includes(text));

  cluster.start('n1', 'old', listing(1));
  await cluster.ready('n1');
  await put('n1', 'mine');

  await checks.check('an empty member does not bootstrap beside an old one that does not know it', async () => {
    cluster.start('n4', 'new');
    await untilLogged('n4', 'n4 has no data, and does not start a new cluster, because n1 already belongs');
  });
  await Promise.all([cluster.stop('n1'), cluster.stop('n4')]);

  await checks.check('an upgraded member rejects the Raft snapshot of another, old cluster', async () => {
    for (const name of ['n2', 'n3']) cluster.start(name, 'old', listing(3));
    await cluster.ready('n2');
    await cluster.overflowLog(['n2', 'n3'], 20);
    // Their term must be the higher one, or n1 would ignore them.
    for (let round = 0; round < 3; round++) {
      for (const name of ['n2', 'n3']) await cluster.stop(name);
      for (const name of ['n2', 'n3']) cluster.start(name, 'old', listing(3));
      await put('n2', 'theirs');
    }
    cluster.start('n1', 'new', listing(3));
    await untilLogged('n1', 'rejected a Raft snapshot');
    for (const name of ['n2', 'n3']) await cluster.stop(name);
    const range = { key: Buffer.from('a'), range_end: Buffer.from('z') };
    const { kvs } = await cluster.raw('n1').callWithRetry<{ kvs: { key: Buffer }[] }>('etcdserverpb.KV/Range', range);
    expectEqual(kvs.map(({ key }) => `${key}`).join(), 'mine', "n1's keys");
  });
  await cluster.down();
}
