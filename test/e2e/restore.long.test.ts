/** Restores a backup at the same addresses while clients of the old cluster keep running. */

import { copyFile, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, type RunningCommand, start } from '../support/command.js';
import { saveBackup } from '../support/restore.js';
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
  const [lost] = (await client.changes.list()).changes;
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
  await expect(client.changes.get(lost?.id ?? 1)).rejects.toMatchObject({ reason: 'CHANGE_NOT_FOUND' });
  expect((await client.changes.list({ namespace: 'prod', since: new Date(1) })).changes).toMatchObject([
    { kind: 'document' },
    { summary: `Restored the cluster from a backup of revision ${revision}` },
    { revision },
  ]);
});

it('restores with the existing CA and join files, and keeps a surviving old member out', async () => {
  const cluster = await TestCluster.prepare({ tls: true });
  const running = new Map<string, RunningCommand>();
  const kill = async (name: string): Promise<void> => {
    running.get(name)?.signal('SIGKILL');
    await running.get(name)?.ended();
  };
  onTestFinished(async () => {
    await Promise.all([...running.keys()].map(kill));
    await cluster.stop();
  });
  const cli = async (...line: string[]): Promise<string> => {
    const { code, output, errors } = await quorate(cluster, ...line);
    expect(code, errors).toBe(0);
    return output;
  };
  const boot = (name: string) => running.set(name, start(cluster, 'member', '--join-file', `${name}.join`));
  const client = cluster.client();
  const untilVoters = (count: number) =>
    until(`there are ${count} voters`, async () => {
      const { members = [] } = (await client.cluster.members({ timeoutMs: 1_000 }).catch(() => undefined)) ?? {};
      return members.filter(({ learner }) => !learner).length === count;
    });
  for (const [at, { name, client, peer }] of cluster.members.entries()) {
    const [clientPort = '', peerPort = ''] = [client, peer].map((address) => address.split(':')[1]);
    await cli('invite', name, '127.0.0.1', '--client-port', clientPort, '--peer-port', peerPort);
    boot(name);
    await untilVoters(at + 1);
  }
  await client.config.put('prod/mode', 'saved');
  await cli('backup', 'save', 'backup', '--cacert', 'certs/ca.crt');
  await client.config.put('prod/mode', 'lost');
  const before = await client.cluster.status();

  for (const name of ['n1', 'n2']) await kill(name);
  for (const name of ['n1', 'n2']) await cluster.removeData(name);
  await cli('backup', 'restore', 'backup', '--join-file', 'n1.join');
  const survivor = running.get('n3');
  boot('n1');
  await until('n1 serves the backup', () =>
    cluster
      .pinned('n1')
      .config.get('prod/mode')
      .catch(() => undefined),
  );
  boot('n2');
  const ended = await survivor?.ended();
  expect(ended?.code).toBe(ExitCode.DATA);
  expect(`${ended?.output}${ended?.errors}`).toContain('is not part of the restored cluster');

  await cluster.removeData('n3');
  boot('n3');
  await untilVoters(3);
  expect((await client.config.get('prod/mode'))?.text()).toBe('saved');
  const after = await client.cluster.status();
  expect([after.clusterId, after.term > before.term]).toEqual([before.clusterId, true]);
});

it('keeps no replaced instances after an outage, even if one member stays down', async () => {
  const cluster = await TestCluster.start({ timers: 'default' });
  onTestFinished(() => cluster.stop());
  const { registry } = cluster.client('n1', 'n2');
  const instance = (id: string) => ({ namespace: 'prod', service: 'web', id, address: '127.0.0.1', port: 1 });
  // This waits for the cluster's feature level.
  await cluster.client().changes.list();
  for (const id of 'abcd') await registry.grant(instance(id), { ttlMs: 6_000 });
  const backup = path.join(cluster.directory, 'backup');
  await saveBackup(cluster, backup);
  for (const { name } of cluster.members) {
    await cluster.kill(name);
    await cluster.removeData(name);
  }
  expect(await quorate(cluster, 'backup', 'restore', backup)).toMatchObject({ code: 0 });
  for (const name of ['n1', 'n2']) cluster.boot(name);
  await cluster.leader();
  await registry.register(instance('new'), { ttlMs: 6_000 });
  await expect.poll(() => registry.listInstances('prod', 'web')).toMatchObject([{ id: 'new' }]);
});
