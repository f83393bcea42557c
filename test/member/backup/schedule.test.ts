import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { QuorateError } from '../../../src/base/errors.js';
import { silentLog } from '../../../src/base/log.js';
import { BackupDirectory } from '../../../src/member/backup/backup-directory.js';
import { inspectSnapshot } from '../../../src/member/backup/inspect.js';
import { SnapshotSchedule } from '../../../src/member/backup/schedule.js';
import { Alarms } from '../../../src/replica/monitor/alarms.js';
import { put } from '../../core/machine/builders.js';
import { levelStore } from '../../storage/directories.js';
import { until } from '../../support/until.js';
import { identity, SingleMember } from '../repair/single-member.js';

const hour = 3_600_000;

/** Sets up a member that retains two backups and has backups from two and three hours ago. */
async function member() {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-'));
  const solo = await SingleMember.open(path.join(directory, 'data'));
  await solo.apply(put('a', 'b'));
  await solo.close();
  const store = levelStore(solo.directory);
  await store.open(identity);
  onTestFinished(() => store.close().then(() => rm(directory, { recursive: true })));
  const replica = {
    ...identity,
    differsFromMajority: false,
    isCurrent: true,
    status: () => ({ leader: 1 }),
    openSnapshot: () => store.openSnapshot(),
    readBarrier(_deadline: number, done: (error: QuorateError | undefined) => void) {
      done(undefined);
      return { cancel() {} };
    },
  };
  const own = path.join(directory, 'n1');
  await mkdir(own);
  const folder = new BackupDirectory(own, identity.clusterId);
  const old = [3, 2].map((hours) => folder.fileAt(Date.now() - hours * hour));
  for (const file of old) await writeFile(file, '');
  const alarms = new Alarms(silentLog, () => 'n1');
  const start = () => new SnapshotSchedule({ directory, everyMs: hour, keep: 2 }, replica, alarms, silentLog);
  const files = async () => (await readdir(own)).sort().map((name) => path.join(own, name));
  return { replica, own, folder, old, alarms, start, files };
}

it('saves a backup when due, keeps the latest ones, and ignores other files', async () => {
  const { own, folder, old, start, files } = await member();
  const foreign = [new BackupDirectory(own, 5).fileAt(0), folder.fileAt(Date.now() + hour), path.join(own, 'mine')];
  const leftOver = path.join(own, `.${path.basename(folder.fileAt(0))}.partial-1`);
  for (const file of [...foreign, leftOver]) await writeFile(file, '');
  const schedule = start();
  await schedule.runOnce();
  const newest = folder.fileAt(schedule.report.lastAtMs);
  expect(await files()).toEqual([...foreign, old[1], newest].sort());
  expect(await inspectSnapshot(newest)).toMatchObject({ keys: 1, metadata: { clusterId: identity.clusterId } });
  expect((await stat(newest)).mode & 0o777).toBe(0o600);

  const restarted = start();
  expect(await restarted.runOnce()).toBeGreaterThan(0.9 * hour);
  expect(restarted.report).toMatchObject({ saved: 0, lastBytes: schedule.report.lastBytes });
});

it('deletes no old backup if the new one fails verification, and raises an alarm until one succeeds', async () => {
  const { replica, old, alarms, start, files } = await member();
  const { openSnapshot } = replica;
  const nonsense = Buffer.from('no image');
  replica.openSnapshot = async () =>
    Object.assign(await openSnapshot(), {
      chunks: () => Readable.from([nonsense]),
      hash: async () => createHash('sha256').update(nonsense).digest('hex'),
    });
  const schedule = start();
  expect(await schedule.runOnce()).toBe(60_000);
  expect(await files()).toEqual(old);
  expect(alarms.list).toMatchObject([{ kind: 'snapshot', message: expect.stringContaining('cannot be decoded') }]);
  replica.openSnapshot = openSnapshot;
  await schedule.runOnce();
  expect(alarms.list).toEqual([]);
  expect(schedule.report).toMatchObject({ saved: 1, failed: 1 });
});

it('saves no backup on a diverged or partitioned member, and stops promptly', async () => {
  const { replica, old, alarms, start, files } = await member();
  replica.differsFromMajority = true;
  const schedule = start();
  await schedule.runOnce();
  expect(alarms.list[0]?.message).toContain('data has diverged');
  replica.differsFromMajority = false;
  let barriers = 0;
  replica.readBarrier = (_deadline, done) => {
    barriers++;
    done(new QuorateError('NO_QUORUM', 'cut off'));
    return { cancel() {} };
  };
  schedule.start();
  await until('it has asked again', () => barriers > 1);
  await schedule.stop();
  expect(await files()).toEqual(old);
  expect(schedule.report).toMatchObject({ saved: 0, failed: 1 });
});

it('waits for the member to catch up, without an alarm', async () => {
  const { replica, old, alarms, start, files } = await member();
  let looks = 0;
  replica.isCurrent = false;
  replica.status = () => ({ leader: ++looks });
  const now = performance.now.bind(performance);
  // Each look at the member takes 20 s.
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + looks * 20_000);
  onTestFinished(() => clock.mockRestore());
  const schedule = start();
  const saving = schedule.runOnce();
  await expect.poll(() => looks).toBeGreaterThan(3);
  expect(await files()).toEqual(old);
  replica.isCurrent = true;
  await saving;
  expect([schedule.report.saved, alarms.list]).toEqual([1, []]);
});
