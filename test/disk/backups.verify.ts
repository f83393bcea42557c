/** Backups whose client stops reading, on a real member. With LAST_RELEASE=1, the last release runs instead. */
import { execFile } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { expect, type TestContext, test } from 'vitest';
import { limits } from '../../src/base/limits.js';
import { thresholdsOf } from '../../src/replica/monitor/disk-thresholds.js';
import { findSplitKeys } from '../../src/storage/leveldb-files/split-keys.js';
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { releasedClient, releasedCommand } from '../compat/built-release.js';
import { lastRelease, releaseOf } from '../compat/releases.js';
import { ApiClient } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';
import { fillDisk, MiB, untilRewritten } from './site.js';

const run = promisify(execFile);
const value = Buffer.alloc(100_000);

interface Options {
  readonly diskMiB?: number;
  readonly settings?: string;
  /** The release that runs until the first restart. */
  readonly from?: string;
}

async function start({ onTestFinished }: TestContext, { diskMiB, from, settings = '' }: Options = {}) {
  const cluster = await TestCluster.prepare({ members: 1, settings });
  const directory = cluster.dataDirectory('n1');
  const etcd = new ApiClient(Number(cluster.member('n1').client.split(':')[1]));
  onTestFinished(async () => {
    etcd.close();
    await cluster.kill('n1');
    if (diskMiB) await run('umount', [directory]);
    await cluster.stop();
  });
  await mkdir(directory, { recursive: true });
  if (diskMiB) await run('mount', ['-t', 'tmpfs', '-o', `size=${diskMiB}m,mode=0700`, 'none', directory]);
  const boot = async (release = process.env.LAST_RELEASE && lastRelease.version) => {
    cluster.boot('n1', { script: release && (await releasedCommand(release)) });
    await cluster.leader();
  };
  await boot(from);
  let written = 0;
  /** Writes to `keys` keys in turn, and returns the number of rejected puts. */
  const write = async (bytes: number, keys = Number.POSITIVE_INFINITY): Promise<number> => {
    let rejected = 0;
    for (let sent = 0; sent < bytes; sent += value.length) {
      const put = { key: Buffer.from(`k${written++ % keys}`), value };
      await etcd.call(kvService.put, put).catch(({ text }) => {
        expect(text).toBe('etcdserver: mvcc: database space exceeded');
        rejected++;
      });
    }
    return rejected;
  };
  return { cluster, client: cluster.client(), etcd, boot, write };
}

async function finish(backup: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const _ of backup);
}

type Member = Awaited<ReturnType<typeof start>>;

/** Deletes a role whose edits fill more than one table, and writes until LevelDB has compacted them. */
async function deleteRoleDuringBackup({ client, write }: Member): Promise<AsyncIterable<Uint8Array>> {
  const grants = Array.from({ length: 250 }, (_, i) => `key read ${'x'.repeat(220)}${i}`);
  await client.auth.addRole('large', grants);
  await write(40 * MiB);
  const backup = client.cluster.snapshot();
  await backup.next();
  for (let i = 0; i < 60; i++) await client.auth.grant('large', [`key read ${i}`]);
  await client.auth.deleteRole('large');
  await write(42 * MiB);
  return backup;
}

async function expectRoleToStayDeleted({ cluster, client, boot, write }: Member): Promise<void> {
  for (let round = 0; round < 4; round++) {
    await write(40 * MiB);
    await cluster.signal('n1', 'SIGTERM');
    await boot();
    expect((await client.auth.roles()).map(({ name }) => name)).not.toContain('large');
  }
}

test('a role that is deleted during a stalled backup stays deleted', async (context) => {
  const member = await start(context);
  await finish(await deleteRoleDuringBackup(member));
  await expectRoleToStayDeleted(member);
});

test('a role whose key 0.6.0 has split stays deleted after the upgrade', async (context) => {
  const member = await start(context, { from: '0.6.0' });
  const library = pathToFileURL(await releasedClient(releaseOf('0.6.0'))).href;
  const { connect }: typeof import('../../src/client/index.js') = await import(library);
  const client = connect({ endpoints: member.cluster.endpoints, timeoutMs: 60_000 });
  await deleteRoleDuringBackup({ ...member, client });
  await member.cluster.kill('n1');
  await client.close();
  const split = await findSplitKeys(member.cluster.dataDirectory('n1'));
  expect(split.filter(({ key }) => key.includes('role/large'))).toMatchObject([{ deleted: true }]);
  await member.boot();
  await expectRoleToStayDeleted(member);
});

test('a stalled backup is canceled when the disk runs low, and writes go on', async (context) => {
  const { cluster, client, write } = await start(context, { diskMiB: 320 });
  await write(50e6, 500);
  const backup = client.cluster.snapshot();
  await backup.next();
  const { reserveBytes } = thresholdsOf({}, 320 * MiB);
  let rejected = 0;
  for (let round = 0; round < 6; round++) {
    rejected += await write(50e6, 500);
    // The member's cleanup can keep up with these writes, so another file takes the space.
    if (round === 3) await fillDisk(cluster.dataDirectory('n1'), reserveBytes + 16 * MiB);
    await until('writes are accepted', async () => (await write(1, 500)) === 0, 20_000, 100);
  }
  console.log(`${rejected} of 3000 puts were rejected`);
  await expect(finish(backup)).rejects.toMatchObject({
    reason: 'BACKUP_CANCELED',
    message: expect.stringContaining('almost full'),
  });
});

test('of two stalled backups, the newer is canceled if it holds the space, and writes resume', async (context) => {
  const { cluster, client, etcd, write } = await start(context, {
    diskMiB: 768,
    settings: 'disk: { warning: 1GiB, reserve: 192MiB }',
  });
  const directory = cluster.dataDirectory('n1');
  await write(30e6);
  const older = client.cluster.snapshot();
  await older.next();
  await write(170e6);
  const newer = client.cluster.snapshot();
  await newer.next();
  await etcd.call(kvService.deleteRange, { key: Buffer.from('k'), range_end: Buffer.from('l') });
  await write(1);
  await client.cluster.compact(0);
  await untilRewritten(directory);
  await fillDisk(directory, 100 * MiB);
  await until('a backup is canceled', () => cluster.output('n1').includes('almost full; canceling'), 10_000, 100);
  await until('writes are accepted', async () => (await write(1)) === 0, 10_000, 100);
  await expect(finish(newer)).rejects.toMatchObject({ message: expect.stringContaining('almost full') });
  await finish(older);
});

test('a backup that is slow but moving outlasts the stall limit, and one that has stopped does not', async (context) => {
  const { client, write } = await start(context);
  await write(40 * MiB);
  const [stalled, slow] = [client.cluster.snapshot(), client.cluster.snapshot()];
  await stalled.next();
  const endsAt = performance.now() + 1.25 * limits.backupStallMs;
  // A chunk a second is the scenario, not a wait.
  while (performance.now() < endsAt) await Promise.all([slow.next(), sleep(1_000)]);
  await finish(slow);
  await expect(finish(stalled)).rejects.toMatchObject({
    reason: 'BACKUP_CANCELED',
    message: expect.stringContaining('read almost nothing for 60 s'),
  });
});
