/** Restores a scheduled backup at the same address while a client of the old cluster is watching. */
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';

it("a watch does not confuse a restored cluster's revisions with those that it has seen", async () => {
  const cluster = await TestCluster.start({ members: 1, settings: 'snapshots: { directory: backups, every: 1s }' });
  onTestFinished(() => cluster.stop());
  const client = cluster.client();
  const { revision } = await client.config.put('prod/kept', 'x');
  const saved = new RegExp(`"file":"([^"]+)","revision":${revision},`);
  const file = await until('it is in a snapshot', () => saved.exec(cluster.output('n1'))?.[1]);
  await copyFile(file, path.join(cluster.directory, 'chosen'));
  const metrics = await (await fetch(`http://${cluster.endpoints[0]}/metrics`)).text();
  for (const name of ['snapshots_total{outcome="saved"}', 'snapshot_timestamp_seconds', 'snapshot_bytes'])
    expect(metrics).toMatch(new RegExp(`^quorate_${name} [1-9]`, 'm'));
  await client.config.put('prod/lost', 'x');
  const watch = client.config.watch({ namespace: 'prod' })[Symbol.asyncIterator]();
  expect((await watch.next()).value).toMatchObject({ items: [{ key: 'kept' }, { key: 'lost' }] });

  expect(await cluster.signal('n1', 'SIGTERM')).toBe(0);
  await cluster.removeData('n1');
  const settings = await readFile(cluster.settingsPath, 'utf8');
  await writeFile(cluster.settingsPath, settings.replace('cluster: test', 'cluster: restored'));
  expect(await quorate(cluster, 'snapshot', 'restore', 'chosen')).toMatchObject({ code: 0 });
  cluster.boot('n1');
  await cluster.leader();
  await client.config.put('other/takes-its-revision', 'x');
  await client.config.put('prod/kept', 'y');
  expect((await watch.next()).value).toMatchObject({ kind: 'snapshot', resync: true, items: [{ key: 'kept' }] });
});
