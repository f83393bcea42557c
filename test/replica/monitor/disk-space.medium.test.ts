/** The disk alarms, early compaction and the rejection of writes. `npm run verify -- disk` uses a real file system. */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { thresholdsOf } from '../../../src/replica/monitor/disk-thresholds.js';
import type { DiskUse } from '../../../src/replica/monitor/disk-use.js';
import type { Snapshot } from '../../../src/storage/store.js';
import { bulk, del, deregister, document, publish, put, register, txn } from '../../core/machine/builders.js';
import { MemoryCluster, type Options, type TestMember } from '../harness.js';

const MiB = 2 ** 20;
const GiB = 2 ** 30;
/** Deleting two such values is worth a rewrite. */
const large = 'x'.repeat(600_000);

test.each([
  [64 * MiB, 32, 42],
  [256 * MiB, 96, 149],
  [1 * GiB, 128, 426],
  [10 * GiB, 256, 1_024],
  [4_096 * GiB, 256, 1_024],
])('a disk of %i bytes keeps %i MiB free and warns below %i MiB', (totalBytes, reserve, warning) => {
  const { reserveBytes, warningBytes } = thresholdsOf({}, totalBytes);
  expect([reserveBytes / MiB, Math.floor(warningBytes / MiB)]).toEqual([reserve, warning]);
});

describe('when the disk of a follower that the quorum needs runs low', () => {
  let cluster: MemoryCluster;
  let low: TestMember;
  /** The leader, which receives the writes. */
  let writer: TestMember;
  let down: TestMember;

  afterEach(async () => {
    const failures = cluster.members.map(({ fatal }) => fatal);
    await cluster.stop();
    expect(failures).toEqual([undefined, undefined, undefined]);
  });

  async function start(options: Options = { retentionMs: 3_600_000 }): Promise<void> {
    cluster = await MemoryCluster.start(options);
    writer = await cluster.elected();
    const [first, second] = cluster.followers;
    if (!first || !second) throw new Error('there are two followers');
    [low, down] = [first, second];
    await down.crash();
    // Outlast the time that is allowed for a restart.
    await cluster.tick(200);
    expect(await send(put('a', '1'), put('b', '1'), register('i1', {}, '', 3_600_000))).toEqual(['OK', 'OK', 'OK']);
  }

  async function send(...commands: Command[]): Promise<(string | undefined)[]> {
    const responses = commands.map((command) => writer.submit(command));
    await cluster.until('all callers are answered', () => responses.every(({ status }) => status !== undefined));
    return responses.map(({ status }) => status);
  }

  async function setFree(freeBytes: number, alarms: string): Promise<void> {
    low.disk.freeBytes = freeBytes;
    const alarmsOf = ({ running }: TestMember) => running.alarms.map(({ kind, member }) => `${kind} ${member}`).join();
    const expected = alarms && `${alarms} ${low.id}`;
    await cluster.until(
      `the alarms are "${alarms}"`,
      () => cluster.running.every((m) => alarmsOf(m) === expected),
      999,
    );
  }

  test('all members warn, then reject growth, and accept it again when there is space', async () => {
    await start();
    await setFree(500 * MiB, 'disk');
    expect(await send(put('c', '1'))).toEqual(['OK']);
    await setFree(200 * MiB, 'diskfull');
    const growth = [
      put('d', '1'),
      put('a', '2'),
      txn([], [put('a', '2')]),
      publish([document('prod/x', '1')]),
      register('i2', {}, ''),
    ];
    expect(await send(...growth)).toEqual(growth.map(() => 'NO_SPACE'));
    await send(bulk('s', 1, [put('d', '1'), del('c')]));
    expect([writer.versionOf('c'), writer.versionOf('d')]).toEqual([0, 0]);
    const upkeep = [register('i1', {}, '', 3_600_000), deregister('i1'), del('a'), txn([], [del('b')])];
    expect(await send(...upkeep)).toEqual(upkeep.map(() => 'OK'));
    await setFree(2 * GiB, '');
    expect(await send(put('d', '1'))).toEqual(['OK']);
  });

  test('the alarms name what takes the space, and blame stored data only if that is the database', async () => {
    let use: DiskUse | undefined;
    await start({ disk: { largestUse: async () => use } });
    await setFree(200 * MiB, 'diskfull');
    expect(writer.running.alarms[0]?.message).not.toContain('largest');
    for (const [each, text] of [
      ['audit', 'the audit log'],
      ['database', 'the database. The largest consumer is'],
      ['other', 'other programs'],
    ] as const) {
      use = each;
      await cluster.until('the alarm changes', () => writer.running.alarms[0]?.message.includes(text) === true, 999);
      expect(writer.running.alarms[0]?.message.includes('largest consumer')).toBe(each === 'database');
    }
  });

  test('the diskfull alarm outlasts a short recovery, but writes resume at once', async () => {
    await start();
    await setFree(200 * MiB, 'diskfull');
    low.disk.freeBytes = 500 * MiB;
    while ((await send(put('c', '1')))[0] !== 'OK') await cluster.tick(1);
    expect(writer.running.alarms.map(({ kind }) => kind)).toEqual(['diskfull']);
    await setFree(500 * MiB, 'disk');
  });

  test('a burst between two measurements stops at the reserve', async () => {
    await start();
    await setFree(260 * MiB, 'disk');
    // The disk is not measured again.
    low.disk.usage = () => new Promise(() => {});
    const outcomes = await send(...Array.from({ length: 20 }, () => put('a', 'x'.repeat(500_000))));
    expect(outcomes).toEqual([...Array(3).fill('OK'), ...Array(17).fill('NO_SPACE')]);
  });

  test.each([
    [3_600_000, true],
    [undefined, false],
  ])('with a retention of %s, history is compacted early: %s', async (retentionMs, isCompacted) => {
    await start(retentionMs === undefined ? {} : { retentionMs });
    await send(put('a', large), put('a', large), put('a', '2'));
    await setFree(500 * MiB, 'disk');
    await cluster.tick(100);
    // So little history is not worth losing yet.
    expect(writer.running.machine.compactedRevision).toBe(0);
    const rewrites = low.disk.compactions;
    await setFree(200 * MiB, 'diskfull');
    await cluster.tick(100);
    expect(writer.running.machine.compactedRevision > 0).toBe(isCompacted);
    expect([low.disk.compactions > rewrites, writer.disk.compactions]).toEqual([isCompacted, 0]);
  });

  test('it rewrites its tables once, and not again while a rewrite would gain next to nothing', async () => {
    await start();
    await setFree(500 * MiB, 'disk');
    await cluster.tick(700);
    await send(put('a', '2'), del('b'));
    await send({ kind: 'compact', revision: writer.running.machine.revision });
    await setFree(200 * MiB, 'diskfull');
    await cluster.tick(700);
    expect(low.disk.compactions).toBe(1);
  });

  test('it rewrites its tables again for a trimmed log while the disk stays low, and stops once there is space', async () => {
    await start();
    const growLog = async () => {
      const { bulkDeletions } = present(low.store, 'it is running');
      while (low.store?.bulkDeletions === bulkDeletions) await send(put('a', large));
    };
    await setFree(500 * MiB, 'disk');
    await cluster.until('it has rewritten them', () => low.disk.compactions === 1);
    await growLog();
    await cluster.until('it has rewritten them twice', () => low.disk.compactions === 2, 999);
    await setFree(5 * GiB, '');
    await growLog();
    await cluster.tick(999);
    expect(low.disk.compactions).toBe(2);
  });

  test('a compaction during a rewrite gets its own rewrite, even if the first one frees enough space', async () => {
    await start();
    await send(put('a', large), put('a', large), put('a', '2'));
    let finish = (): void => {};
    const slow = new Promise<boolean>((resolve) => {
      finish = () => resolve(true);
    });
    const rewrite = vi.spyOn(low.disk, 'compact').mockReturnValueOnce(slow);
    await setFree(500 * MiB, 'disk');
    await cluster.until('a rewrite has started', () => rewrite.mock.calls.length === 1);
    await send({ kind: 'compact', revision: writer.running.machine.revision });
    await cluster.tick(5);
    await setFree(5 * GiB, '');
    finish();
    await cluster.tick(999);
    expect(rewrite).toHaveBeenCalledTimes(2);
  });

  test('a rewrite stops at the slice for which the space has run out, and is repeated once there is room', async () => {
    await start();
    low.disk.slices = 5;
    const usage = low.disk.usage.bind(low.disk);
    vi.spyOn(low.disk, 'usage').mockImplementation(async () =>
      low.disk.compactions === 2 ? { totalBytes: 2 ** 40, freeBytes: 1 } : usage(),
    );
    low.disk.freeBytes = 500 * MiB;
    await cluster.tick(200);
    expect(low.disk.compactions).toBe(2);
    vi.restoreAllMocks();
    await cluster.until('it has rewritten all slices', () => low.disk.compactions === 7, 200);
  });

  test('a rewrite makes way for a backup that starts meanwhile, and continues after it', async () => {
    await start();
    low.disk.slices = 5;
    const usage = low.disk.usage.bind(low.disk);
    let backup: Promise<Snapshot> | undefined;
    vi.spyOn(low.disk, 'usage').mockImplementation(() => {
      if (low.disk.compactions === 2) backup ??= low.store?.openSnapshot();
      return usage();
    });
    await setFree(280 * MiB, 'disk');
    await cluster.tick(200);
    expect(low.disk.compactions).toBe(2);
    await (await backup)?.close();
    await cluster.until('it has rewritten all slices', () => low.disk.compactions === 7, 200);
  });

  // The reserve is 256 MiB.
  test.each([
    [500, 900, 'finishes', 'the disk has room'],
    [280, 10, 'finishes', 'little of the space is its own'],
    [280, 30, 'is canceled', 'it is about to get writes rejected'],
    [200, 60, 'is canceled', 'writes are rejected because of it'],
    [200, 50, 'finishes', 'writes would be rejected anyway'],
    [40, 1, 'is canceled', 'the disk could run out'],
    [40, 0, 'finishes', 'it holds nothing'],
  ])('with %i MiB free, a backup that holds %i MiB %s: %s', async (free, pinned, outcome) => {
    await start();
    await cluster.tick(5);
    const backup = await present(low.store, 'it is running').openSnapshot();
    low.disk.pinnedBytes = pinned * MiB;
    await setFree(free * MiB, free > 256 ? 'disk' : 'diskfull');
    await cluster.tick(20);
    if (free < 256) expect(low.disk.compactions).toBeGreaterThan(0);
    const read = backup.hash().then(
      () => 'finishes',
      (error) => (error.reason === 'BACKUP_CANCELED' ? 'is canceled' : error),
    );
    expect(await read).toBe(outcome);
    expect(low.store?.pinnedBytes()).toBeUndefined();
  });

  /** Opens backups that each hold some MiB, which closing them gives back. Returns their outcomes. */
  async function runBackups(freeMiB: readonly number[], pinnedMiB: readonly number[]): Promise<string[]> {
    await cluster.tick(5);
    for (const free of freeMiB.slice(0, -1)) await setFree(free * MiB, 'diskfull');
    const backups: Snapshot[] = [];
    for (const pinned of pinnedMiB) {
      const scan = low.disk.scan.bind(low.disk);
      vi.spyOn(low.disk, 'snapshot').mockImplementationOnce((from, to) =>
        Object.assign(scan(from, to), {
          pinnedBytes: () => pinned * MiB,
          close: async () => {
            low.disk.freeBytes = (low.disk.freeBytes ?? 0) + pinned * MiB;
          },
        }),
      );
      backups.push(await present(low.store, 'it is running').openSnapshot());
    }
    low.disk.freeBytes = (freeMiB.at(-1) ?? 0) * MiB;
    await cluster.tick(60);
    expect(await send(put('c', '1'))).toEqual(['OK']);
    const outcomeOf = (backup: Snapshot) =>
      backup.hash().then(
        () => 'finishes',
        (error) => error.reason,
      );
    return Promise.all(backups.map(outcomeOf));
  }

  test.each([
    ['the newer holds the space', [0, 200], ['finishes', 'BACKUP_CANCELED']],
    ['the older holds the space', [200, 10], ['BACKUP_CANCELED', 'finishes']],
    ['either holds enough', [200, 200], ['BACKUP_CANCELED', 'finishes']],
    ['only two together hold enough', [50, 0, 50], ['BACKUP_CANCELED', 'finishes', 'BACKUP_CANCELED']],
  ])('of several backups, as few are canceled as writes need when %s', async (_name, pinned, outcomes) => {
    await start();
    expect(await runBackups([200], pinned)).toEqual(outcomes);
  });

  test('a backup is canceled if it keeps a full disk from the level at which writes resume', async () => {
    await start({ disk: { reserveBytes: GiB } });
    expect(await runBackups([1_000, 1_080], [100])).toEqual(['BACKUP_CANCELED']);
  });

  test('no backup is canceled for space that one that has ended is about to give back', async () => {
    await start();
    vi.spyOn(low.disk, 'freed').mockImplementation(async () => {
      low.disk.freeBytes = 500 * MiB;
    });
    expect(await runBackups([200], [100])).toEqual(['finishes']);
  });

  test('its last report stops counting once it is down', async () => {
    await start();
    await setFree(200 * MiB, 'diskfull');
    await low.crash();
    await down.start();
    await cluster.until('the alarm clears', () => writer.running.alarms.length === 0);
    expect(await send(put('d', '1'))).toEqual(['OK']);
  });
});
