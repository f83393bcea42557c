/** Members on file systems that faults.c emulates. With LAST_RELEASE=1, the last release runs instead. */
import { execFileSync } from 'node:child_process';
import { readdirSync, rmSync, statfsSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { releasedCommand } from '../compat/built-release.js';
import { ApiClient } from '../server/api-client.js';
import { type BootOptions, TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';
import { key, MiB, untilRewritten, value } from './site.js';

async function prepare(fileSystem: string, settings = '') {
  const cluster = await TestCluster.prepare({ members: 1, settings });
  const etcd = new ApiClient(Number(cluster.member('n1').client.split(':')[1]));
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    etcd.close();
    await cluster.stop();
  });
  const library = path.join(cluster.directory, 'faults.so');
  execFileSync('cc', ['-shared', '-fPIC', '-o', library, fileURLToPath(new URL('faults.c', import.meta.url)), '-ldl']);
  const script = process.env.LAST_RELEASE && (await releasedCommand());
  vi.stubEnv('LD_PRELOAD', library);
  vi.stubEnv('QUORATE_FILE_SYSTEM', fileSystem);
  const boot = (options: BootOptions = {}) => cluster.boot('n1', { script, ...options });
  const write = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) await etcd.call(kvService.put, { key: Buffer.from(`k${i}`), value });
  };
  return { cluster, etcd, boot, write, directory: cluster.dataDirectory('n1') };
}

async function expectMissing(cluster: TestCluster, feature: string): Promise<void> {
  expect(await cluster.exitCode('n1')).toBe(ExitCode.DISK);
  expect(cluster.output('n1')).toMatch(new RegExp(`does not support ${feature}.*; use a local file system`));
}

test.each([
  ['no-locks', 'file locks'],
  ['no-directory-sync', 'fsync'],
  ['no-rename', 'a required operation'],
])('a member does not start on a file system with %s, and says why', async (fileSystem, feature) => {
  const { cluster, boot } = await prepare(fileSystem);
  boot();
  await expectMissing(cluster, feature);
});

test('a member without mmap stops at its first table, and says why', async () => {
  const { cluster, boot, write } = await prepare('no-mmap');
  boot();
  await cluster.leader();
  await expect(write(100)).rejects.toThrow();
  await expectMissing(cluster, 'memory-mapped files');
});

test('a member without symlinks cannot repair its directory, and says why', async () => {
  const { cluster, boot, directory } = await prepare('no-symlinks');
  boot();
  await cluster.leader();
  await cluster.kill('n1');
  rmSync(path.join(directory, 'CURRENT'));
  boot();
  await expectMissing(cluster, 'symbolic links');
});

test('a sync does not blame another process on a file system without locks', async () => {
  const { cluster } = await prepare('no-locks');
  const { errors } = await quorate(cluster, 'config', 'sync', 'prod', 'data/files');
  expect(errors).toMatch(/does not support file locks.*; use a local file system/);
});

test('a member on virtiofs reports its true free space', async () => {
  // Node.js 20 does not report the size of a block.
  const node = path.join(execFileSync('.ci/node-directory', ['26'], { encoding: 'utf8' }).trim(), 'node');
  const { cluster, boot, directory } = await prepare('virtiofs');
  boot({ node });
  await cluster.leader();
  const emulated = execFileSync(node, ['-p', 'fs.statfsSync(process.argv[1]).bsize', directory]);
  expect(Number(emulated.toString())).toBe(MiB);
  let reported = 0;
  await until('the disk is measured', async () => {
    const metrics = await (await fetch(`http://${cluster.member('n1').client}/metrics`)).text();
    reported = Number(/^quorate_disk_free_bytes (\S+)$/m.exec(metrics)?.[1]);
    return reported > 0;
  });
  const { bavail, bsize } = statfsSync(directory);
  expect(reported / (bavail * bsize)).toBeCloseTo(1, 0);
});

test('the end of a slow backup does not pause reads while its tables are freed', async () => {
  // A low disk makes the member rewrite its tables after a compaction.
  const { cluster, etcd, boot, write, directory } = await prepare('slow-discard', 'disk: { warning: 1024GiB }\n');
  const tables = () =>
    readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) => /\.ldb$|^obsolete\//.test(name));
  const sizeOf = (name: string) => statSync(path.join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
  const bytes = () => tables().reduce((sum, name) => sum + sizeOf(name), 0);
  const marker = path.join(cluster.directory, 'slow');
  vi.stubEnv('QUORATE_SLOW_MARKER', marker);
  boot();
  await cluster.leader();
  await write(400);
  const backup = cluster.client().cluster.snapshot();
  await backup.next();
  await etcd.call(kvService.deleteRange, { key: Buffer.from('k'), range_end: Buffer.from('l') });
  const { header } = await etcd.call(kvService.put, { key, value });
  await cluster.client().cluster.compact(0);
  // Only a key's newest value is cached, so the reads of this one reach LevelDB.
  await etcd.call(kvService.put, { key, value });
  await untilRewritten(directory);
  expect(bytes()).toBeGreaterThan(180e6);
  writeFileSync(marker, '');
  let longestMs = 0;
  let isFreed = false;
  const read = async (): Promise<void> => {
    while (!isFreed) {
      const startedAt = performance.now();
      await etcd.call(kvService.range, { key, revision: header?.revision ?? '', serializable: true });
      longestMs = Math.max(longestMs, performance.now() - startedAt);
    }
  };
  const end = async (): Promise<void> => {
    for await (const _ of backup);
    await until('the space is free', () => bytes() < 40 * MiB, 120_000, 100).finally(() => {
      isFreed = true;
    });
  };
  await Promise.all([read(), end()]);
  console.log(`the longest read took ${Math.round(longestMs)} ms`);
  // Freeing takes 10 s.
  expect(longestMs).toBeLessThan(4_000);
});
