/** The tables that snapshots keep. `npm run verify -- disk` measures the pause with a slow file system. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { link, mkdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { LevelDisk } from '../../src/storage/leveldb.js';
import { temporaryDisk } from './temporary-disk.js';

vi.mock('node:fs/promises', async (original) => {
  const fs = await original<typeof import('node:fs/promises')>();
  return { ...fs, link: vi.fn(fs.link), rm: vi.fn(fs.rm) };
});
const fs = await vi.importActual<typeof import('node:fs/promises')>('node:fs/promises');
afterEach(() => void vi.resetAllMocks());

const value = Buffer.alloc(500_000);
const [from, to] = [Buffer.of(0xf0), Buffer.of(0xf1)];

/** Replaces the only table with one of `count` values. */
async function replace(disk: LevelDisk, count: number): Promise<void> {
  const batch = disk.batch();
  for (let n = 0; n < 3; n++) n < count ? batch.put(Buffer.of(0xf0, n), value) : batch.del(Buffer.of(0xf0, n));
  expect(await new Promise((done) => disk.write(batch, false, done))).toBeUndefined();
  await disk.compact(from, to, async () => true);
}

const valuesIn = (bytes: number) => Math.round((2 * bytes) / value.length) / 2;
const linksIn = ({ directory }: LevelDisk) => readdirSync(path.join(directory, 'obsolete'));

/** Records the number of values in each file whose last name is removed outside LevelDB. */
function recordFreed(): number[] {
  const freed: number[] = [];
  vi.mocked(rm).mockImplementation((file, options) => {
    if (String(file).includes('obsolete') && statSync(file).nlink === 1) freed.push(valuesIn(statSync(file).size));
    return fs.rm(file, options);
  });
  return freed;
}

test('snapshots share the tables that both hold, and the last to close frees them outside LevelDB', async () => {
  const disk = await temporaryDisk();
  await replace(disk, 1);
  const [first, second] = [disk.snapshot(from, to), disk.snapshot(from, to)];
  await replace(disk, 3);
  const third = disk.snapshot(from, to);
  await replace(disk, 0);
  expect([first, second, third].map((each) => valuesIn(each.pinnedBytes()))).toEqual([0.5, 0.5, 3]);

  const freed = recordFreed();
  await first.close();
  await disk.freed();
  expect([freed, valuesIn(second.pinnedBytes()), (await second.next()).length]).toEqual([[], 1, 1]);
  await Promise.all([second.close(), third.close(), third.close()]);
  await disk.freed();
  expect([freed, linksIn(disk), valuesIn(await disk.bytes())]).toEqual([[1, 3], [], 0]);
});

test('snapshots that close at the same time free their shared tables outside LevelDB', async () => {
  const disk = await temporaryDisk();
  await replace(disk, 1);
  const snapshots = [disk.snapshot(from, to), disk.snapshot(from, to)];
  await replace(disk, 0);
  const freed = recordFreed();
  await Promise.all(snapshots.map((each) => each.close()));
  await disk.freed();
  expect(freed).toEqual([1]);
});

test('without hard links, the space is freed all the same', async () => {
  const disk = await temporaryDisk();
  await replace(disk, 1);
  const snapshot = disk.snapshot(from, to);
  await replace(disk, 0);
  vi.mocked(link).mockRejectedValue(Object.assign(new Error('operation not permitted'), { code: 'EPERM' }));
  await snapshot.close();
  await disk.freed();
  expect(valuesIn(await disk.bytes())).toBe(0);
});

test('a snapshot can be closed after the disk, and the next start deletes leftover links', async () => {
  const first = await temporaryDisk();
  await replace(first, 1);
  const snapshot = first.snapshot(from, to);
  await replace(first, 0);
  await first.close();
  await snapshot.close();
  const leftover = path.join(first.directory, 'obsolete', '5');
  await mkdir(path.dirname(leftover));
  await writeFile(leftover, value);
  const disk = new LevelDisk(first.directory, undefined);
  onTestFinished(() => disk.close());
  await disk.open();
  await disk.freed();
  expect([existsSync(leftover), valuesIn(await disk.bytes())]).toEqual([false, 0]);
});
