/** The audit log on small file systems, and the alarms that say what takes their space. */
import { execFile } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { expect, type TestContext, test, vi } from 'vitest';
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { ApiClient } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';
import { MiB } from './site.js';

const run = promisify(execFile);

/** Control characters are escaped in the audit log, so that each entry takes over 1,000 bytes and the tests are short. */
const success = Array.from({ length: 100 }, (_, i) => ({
  request_put: { key: Buffer.from(`k${i}`.padEnd(300, '\x01')), value: Buffer.from('1') },
}));

/** Starts a cluster in which n1 has a small file system at `mount`. */
async function start({ onTestFinished }: TestContext, members: number, mount: string, size: string, settings: string) {
  const cluster = await TestCluster.prepare({ members, settings });
  const volume = path.join(cluster.directory, mount);
  await mkdir(volume, { recursive: true });
  await run('mount', ['-t', 'tmpfs', '-o', `size=${size},mode=0700`, 'none', volume]);
  const client = new ApiClient(Number(cluster.member('n1').client.split(':')[1]));
  onTestFinished(async () => {
    client.close();
    await cluster.kill('n1');
    await run('umount', [volume]);
    await cluster.stop();
  });
  for (const { name } of cluster.members) cluster.boot(name);
  await cluster.leader();
  const admin = cluster.client();
  const alarms = async () => (await admin.cluster.status()).alarms.map(({ kind, message }) => `${kind}: ${message}`);
  return {
    cluster,
    volume,
    alarms,
    untilAlarm: (pattern: RegExp) =>
      until(
        `an alarm matches ${pattern}`,
        async () => (await alarms()).some((each) => pattern.test(each)),
        60_000,
        100,
      ),
    /** Overwrites 100 small keys through n1, until its audit log has received at least this much. */
    async overwrite(mebibytes: number): Promise<void> {
      for (let bytes = 0; bytes < mebibytes * MiB; bytes += 4 * 100_000)
        await Promise.all([1, 2, 3, 4].map(() => client.call(kvService.txn, { success })));
    },
    verify: async () => expect(await quorate(cluster, 'audit', 'verify')).toMatchObject({ code: 0 }),
  };
}

test.concurrent('overwriting small keys does not fill a disk of 256 MiB with audit log', async (context) => {
  const { cluster, overwrite, verify } = await start(context, 1, 'data', '256m', 'audit: { mode: always }');
  await overwrite(200);
  await verify();
  expect(cluster.output('n1')).toContain('the audit log keeps about 31.9 MiB instead of 640 MiB');
});

test.concurrent.for([1, 3])(
  'in a cluster of %i, a member that a longer retention has filled recovers with the default',
  async (members, context) => {
    const before = 'audit: { mode: always, size: 64MiB, files: 10 }';
    const site = await start(context, members, 'data/n1', '256m', before);
    const { cluster, overwrite } = site;
    const admin = cluster.client();
    await until(
      'the audit log has filled the disk',
      async () => {
        // Compacting leaves only the audit log to fill the disk. Both steps fail once it is full.
        await overwrite(4).catch(() => {});
        await admin.cluster.compact().catch(() => {});
        return (await site.alarms()).some((each) => /^diskfull.*largest share.*audit log/.test(each));
      },
      600_000,
    );
    await cluster.kill('n1');
    const settings = await readFile(cluster.settingsPath, 'utf8');
    await writeFile(cluster.settingsPath, settings.replace(before, 'audit: { mode: always }'));
    cluster.boot('n1');
    await vi.waitFor(() => overwrite(1), { timeout: 60_000, interval: 100 });
    await until('the alarms have cleared', async () => (await site.alarms()).length === 0, 60_000, 100);
    await site.verify();
  },
);

test.concurrent('an audit log on its own small volume loses no entries', async (context) => {
  const settings = 'audit: { mode: always, directory: trail }';
  const { cluster, overwrite, verify } = await start(context, 1, 'trail', '64m', settings);
  await overwrite(80);
  await verify();
  expect(cluster.output('n1')).toContain('the audit log keeps about 47.5 MiB');
  expect(cluster.output('n1')).not.toContain('dropped audit log entries');
});

test.concurrent('the alarm follows what takes the space', async (context) => {
  const { volume, untilAlarm } = await start(context, 1, 'data', '256m', 'snapshots: { directory: data/backups }');
  for (const [directory, name] of [
    ['elsewhere', 'other programs'],
    ['backups/n1', 'backups'],
    ['n1.damaged', 'set aside'],
  ] as const) {
    const file = path.join(volume, directory, 'large');
    await mkdir(path.dirname(file), { recursive: true });
    await writeFile(file, Buffer.alloc(120 * MiB));
    await untilAlarm(new RegExp(`^disk: .*largest share.*${name}`));
    await rm(file);
  }
});
