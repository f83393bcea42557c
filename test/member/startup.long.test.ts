import { chmodSync, cpSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { MemberProcesses } from '../../src/testing/member-processes.js';
import { TestCluster } from '../support/cluster.js';

test('a sole founder that has lost its disk lets the members that joined it expose that', async () => {
  const cluster = await TestCluster.start({ members: 1, timers: 'patient' });
  onTestFinished(() => cluster.stop());
  const client = cluster.client();
  for (const name of ['n2', 'n3']) {
    await cluster.join(name);
    const voters = async () =>
      (await client.cluster.members()).members.filter(({ learner }) => !learner).map((each) => each.name);
    await expect.poll(voters).toContain(name);
  }
  // This write also commits the end of the joint configuration, in which n1 is still needed for a quorum.
  await client.config.put('prod/a', 'kept');
  await cluster.kill('n1');
  await cluster.removeData('n1');
  cluster.boot('n1');
  await expect.poll(() => cluster.output('n1')).toContain('empty data directory in an existing cluster');
  await expect.poll(async () => (await cluster.pinned('n1').config.get('prod/a'))?.text()).toBe('kept');
});

test('a member takes access to an existing data directory from other users, and starts even if it cannot', async () => {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  const directory = cluster.dataDirectory('n1');
  const modeAfterStartWith = async (mode: number) => {
    await cluster.kill('n1');
    chmodSync(directory, mode);
    cluster.boot('n1');
    await cluster.client().config.put('prod/a', '1', { timeoutMs: 60_000 });
    return statSync(directory).mode & 0o7777;
  };
  expect(await modeAfterStartWith(0o755)).toBe(0o700);
  expect(cluster.output('n1')).not.toContain('accessible to other users');
  // Unlike another owner, the sticky bit also stops a test that runs as root.
  expect(await modeAfterStartWith(0o1777)).toBe(0o1777);
  await expect.poll(() => cluster.output('n1')).toContain('accessible to other users');
});

test('a member reuses its code cache, repairs it, and starts without it', async () => {
  const cluster = await TestCluster.prepare({ members: 1 });
  const processes = new MemberProcesses();
  onTestFinished(() => processes.killAll().then(() => cluster.stop()));
  const copied = (...names: string[]) => path.join(cluster.directory, ...names);
  for (const name of ['package.json', 'dist/bin']) cpSync(packageFile(name), copied(name), { recursive: true });
  for (const name of ['node_modules', 'proto']) symlinkSync(packageFile(name), copied(name));
  const startAndWrite = async () => {
    const flags = ['--name', 'n1', '--settings', cluster.settingsPath];
    processes.start('n1', [process.execPath, copied('dist/bin/quorate.cjs'), 'member', ...flags]);
    await cluster.client().config.put('prod/a', '1', { timeoutMs: 60_000 });
    await processes.killAll();
  };

  await startAndWrite();
  const cache = copied(
    'dist/.cache',
    readdirSync(copied('dist/.cache')).find((name) => name.startsWith('member-')) ?? '',
  );
  const { ino, size } = statSync(cache);
  await startAndWrite();
  expect(statSync(cache).ino).toBe(ino);

  const bytes = readFileSync(cache);
  for (let at = size >> 1; at < size; at += 997) bytes[at] = 0xff;
  writeFileSync(cache, bytes);
  await startAndWrite();
  expect(statSync(cache).ino).not.toBe(ino);

  // Unlike permissions, a file in the directory's place also stops root.
  rmSync(copied('dist/.cache'), { recursive: true });
  writeFileSync(copied('dist/.cache'), '');
  await startAndWrite();
});
