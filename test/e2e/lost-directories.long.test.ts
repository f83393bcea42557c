/** Members whose directories are lost must not take the place of the cluster that has the data. */
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { UpProcess } from '../cli/up/up-process.js';
import { TestCluster, type TestClusterOptions } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { fatalMessage, fatalMessageOf, runToEnd } from '../support/member-run.js';
import { until } from '../support/until.js';

const patiently = { timeoutMs: 60_000 };

async function clusterWithData(options: TestClusterOptions = {}): Promise<TestCluster> {
  const cluster = await TestCluster.start({ timers: 'quick', ...options });
  onTestFinished(() => cluster.stop());
  await cluster.client().config.put('prod/old', 'kept', patiently);
  for (const { name } of cluster.members) await cluster.pinned(name).config.get('prod/old', patiently);
  return cluster;
}

async function loseTwo(cluster: TestCluster): Promise<void> {
  await Promise.all(cluster.members.map(({ name }) => cluster.signal(name, 'SIGTERM')));
  for (const name of ['n1', 'n2']) await cluster.removeData(name);
}

function untilAwaited(cluster: TestCluster, name: string, awaited: string): Promise<unknown> {
  const advice = new RegExp(`waiting for ${awaited}, .*Start ${awaited}.*restore a backup.*list fewer members`);
  return until(`/readyz of ${name} names ${awaited}`, async () => {
    const response = await fetch(`http://${cluster.member(name).client}/readyz`).catch(() => undefined);
    return advice.test((await response?.text()) ?? '') && response?.status === 503;
  });
}

it('two empty members go on without the third after a restore, or with a shorter list', async () => {
  const cluster = await clusterWithData();
  const survivors = ['n1', 'n2'];
  const start = () => {
    for (const name of survivors) cluster.boot(name);
  };
  const stop = () => Promise.all(survivors.map((name) => cluster.signal(name, 'SIGTERM')));
  const old = () => cluster.client(...survivors).config.get('prod/old', patiently);
  expect(await quorate(cluster, 'backup', 'save', 'backup')).toMatchObject({ code: 0 });
  await loseTwo(cluster);
  start();
  for (const name of survivors) await untilAwaited(cluster, name, 'n3');
  // The guides log in from the start, and an empty member cannot check a password.
  writeFileSync(path.join(cluster.directory, 'password'), 'any password', { mode: 0o600 });
  const status = await quorate(cluster, 'status', '--user', 'root', '--password-file', 'password');
  expect(status).toMatchObject({ code: 5, errors: expect.stringContaining('waiting for n3, ') });
  expect(await quorate(cluster, 'status')).toMatchObject({ code: 5, errors: expect.stringContaining('start n3') });
  await stop();
  const directories = survivors.map((name) => cluster.dataDirectory(name));
  for (const directory of directories) renameSync(directory, `${directory}.waited`);

  for (const name of survivors)
    expect(await quorate(cluster, 'backup', 'restore', 'backup', '--name', name)).toMatchObject({ code: 0 });
  start();
  expect((await old())?.text()).toBe('kept');
  await stop();

  for (const name of survivors) await cluster.removeData(name);
  for (const directory of directories) renameSync(`${directory}.waited`, directory);
  writeFileSync(cluster.settingsPath, readFileSync(cluster.settingsPath, 'utf8').replace(/^.*"n3".*\n/m, ''));
  start();
  expect(await old()).toBeUndefined();
});

it('two empty members wait for the survivor, and a duplicate of that still exits with 65', async () => {
  const cluster = await clusterWithData();
  await loseTwo(cluster);
  const from = cluster.output('n1').length;
  for (const name of ['n1', 'n2']) cluster.boot(name);
  await until('n1 waits', () => /waiting for (n2 and )?n3, /.test(cluster.output('n1').slice(from)));
  await untilAwaited(cluster, 'n1', 'n3');
  await expect(cluster.client('n1', 'n2').config.put('prod/new', 'x', { timeoutMs: 2_000 })).rejects.toThrow();
  cluster.boot('n3');
  const message = await fatalMessageOf(cluster, 'n1', ExitCode.DATA, from);
  expect(message).toContain('n2 also lost data');
  expect(message).not.toContain('To start a new');
  expect(fatalMessage(await runToEnd(cluster.settingsPath, 'n3'), ExitCode.DATA)).toContain('in use by another');
});

it('status exits with 5 if the survivor denies access to it', async () => {
  const cluster = await clusterWithData();
  writeFileSync(path.join(cluster.directory, 'password'), 'a long enough password', { mode: 0o600 });
  expect(await quorate(cluster, 'auth', 'enable', 'root', '--yes', '--new-password-file', 'password')).toMatchObject({
    code: 0,
  });
  await until('n3 denies access', () =>
    cluster
      .pinned('n3')
      .cluster.status()
      .then(() => false, Boolean),
  );
  await loseTwo(cluster);
  // With `isNew`, members bootstrap beside a silent peer.
  for (const name of ['n1', 'n2']) cluster.boot(name, { isNew: true });
  await cluster.pinned('n1').config.put('prod/new', 'other', patiently);
  cluster.boot('n3');
  const { cluster: admin } = cluster.pinned('n1');
  await until('there is an alarm', async () => (await admin.status()).alarms.some(({ kind }) => kind === 'history'));
  const { code, output } = await quorate(cluster, 'status', '--timeout', '30s');
  expect([code, output]).toEqual([5, expect.stringContaining('access denied')]);
  expect(output).not.toContain('cluster upgrade');
});

it('the only listed member catches up under "quorate up" from the members that joined it', async () => {
  const cluster = await clusterWithData({ members: 1 });
  const { cluster: admin, config } = cluster.pinned('n1');
  for (const name of ['n2', 'n3']) await cluster.join(name);
  await until('all vote', async () => (await admin.members()).members.filter((each) => !each.learner).length === 3);
  await config.put('prod/old', 'changed', patiently);
  await cluster.signal('n1', 'SIGTERM');
  await cluster.removeData('n1');
  const up = new UpProcess(cluster.settingsPath);
  onTestFinished(() => up.stop());
  await up.ready();
  expect((await config.get('prod/old', patiently))?.text()).toBe('changed');
});

it('a leftover of a corrupt directory keeps a new cluster from starting, until it is moved as advised', async () => {
  const cluster = await TestCluster.prepare({ timers: 'quick' });
  onTestFinished(() => cluster.stop());
  const leftover = `${cluster.dataDirectory('n1')}.damaged`;
  mkdirSync(leftover, { recursive: true });
  writeFileSync(path.join(leftover, 'CURRENT'), 'unreadable');
  for (const name of ['n1', 'n2']) cluster.boot(name);
  for (const name of ['n1', 'n2'])
    expect(await fatalMessageOf(cluster, name, ExitCode.DATA, 0)).toMatch(
      /To start a new, empty cluster, move away every member's data directory, and any n1\.damaged/,
    );
  for (const { name } of cluster.members) await cluster.removeData(name);
  rmSync(leftover, { recursive: true });
  for (const { name } of cluster.members) cluster.boot(name);
  await cluster.leader();
});
