/** Whatever writes to a read-only file system names that as the cause. */
import { execFile } from 'node:child_process';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { expect, type TestContext, test } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { corruption } from '../../src/storage/corruption.js';
import { quarantine } from '../../src/storage/lost-data.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';

const run = promisify(execFile);
const cause = /read-only file system|file system is read-only/;

/** Prepares a sole member, with an ext4 file system at `volume` in its directory. */
async function prepare({ onTestFinished }: TestContext, name: string) {
  const cluster = await TestCluster.prepare({ members: 1, settings: 'disk: { warning: off }\n' });
  const [image, volume] = [path.join(cluster.directory, 'image'), path.join(cluster.directory, name)];
  onTestFinished(() => cluster.stop());
  await mkdir(volume);
  await run('mkfs.ext4', ['-q', image, '256m']);
  await run('mount', ['-o', 'loop,errors=remount-ro', image, volume]);
  onTestFinished(async () => {
    for (const each of cluster.started) await cluster.kill(each);
    await run('umount', [volume]);
  });
  return { cluster, volume, remount: (option: string) => run('mount', ['-o', `remount,${option}`, volume]) };
}

async function expectExit(cluster: TestCluster): Promise<void> {
  expect(await cluster.exitCode('n1')).toBe(ExitCode.DISK);
  expect(cluster.output('n1').trim().split('\n').at(-1)).toContain('the file system is read-only; mount it read-write');
}

test('a member whose file system becomes read-only after an error exits, and does not start', async (context) => {
  const { cluster, remount } = await prepare(context, 'data');
  cluster.boot('n1');
  await cluster.leader();
  await remount('abort');
  await expectExit(cluster);
  cluster.boot('n1');
  await expectExit(cluster);
});

test('a data directory cannot be created, restored or moved aside', async (context) => {
  const { cluster, volume, remount } = await prepare(context, 'data');
  cluster.boot('n1');
  await cluster.leader();
  expect(await quorate(cluster, 'backup', 'save', 'backup')).toMatchObject({ code: 0 });
  await cluster.signal('n1', 'SIGTERM');
  await remount('ro');
  cluster.boot('n1');
  await expectExit(cluster);
  await expect(quarantine(corruption(path.join(volume, 'n1'), 'it is corrupt'), 'n1')).rejects.toThrow(cause);

  const settings = await readFile(cluster.settingsPath, 'utf8');
  await writeFile(cluster.settingsPath, settings.replace('data: data', 'data: data/new/nested'));
  cluster.boot('n1');
  await expectExit(cluster);
  const restore = await quorate(cluster, 'backup', 'restore', 'backup', '--settings', cluster.settingsPath);
  expect(restore.errors).toMatch(cause);
  const doctor = await quorate(cluster, 'doctor', '--settings', cluster.settingsPath);
  expect(doctor.output).toMatch(/file system is read-only.*mount it read-write/s);
});

test('the audit log, backups and the files of the CLI cannot be written', async (context) => {
  const { cluster, remount } = await prepare(context, 'ro');
  await remount('ro');
  const settings = 'audit: { mode: always, directory: ro/audit }\nsnapshots: { every: 1h, directory: ro/backups }\n';
  await appendFile(cluster.settingsPath, settings);
  cluster.boot('n1');
  await cluster.leader();
  await cluster.client().config.put('prod/a', '1');
  for (const text of ['dropped audit log entries', 'scheduled snapshots are failing']) {
    const find = () =>
      cluster
        .output('n1')
        .split('\n')
        .find((line) => line.includes(text));
    expect(await until(`the member logs "${text}"`, find)).toMatch(cause);
  }
  for (const line of [
    'backup save ro/backup',
    'init --settings ro/cluster.yml',
    'secrets keygen k1 --file ro/keys',
    'certs ca --dir ro/certs',
    'config sync prod ro/config --once',
    'config pull ro/config prod',
  ])
    expect.soft((await quorate(cluster, ...line.split(' '))).errors, line).toMatch(cause);
});
