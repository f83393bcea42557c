/**
 * The sync marker must never record more than was synced, whenever its timer fires. The next start would report the
 * difference as data loss.
 */
import { appendFile, mkdir, open } from 'node:fs/promises';
import path from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { HardLinks } from '../../../src/storage/leveldb-files/hard-links.js';
import { nameOf } from '../../../src/storage/leveldb-files/names.js';
import { SyncMarker } from '../../../src/storage/leveldb-files/sync-marker.js';
import { readMarker } from '../../../src/storage/leveldb-files/synced-lengths.js';
import { Directories } from '../directories.js';

const directories = new Directories();
let directory: string;
let marker: SyncMarker;

const fileOf = (log: number) => path.join(directory, nameOf('log', log));
const write = (log: number, bytes: number) => appendFile(fileOf(log), Buffer.alloc(bytes));

async function firstMarker() {
  for (;;) {
    const noted = await readMarker(directory);
    if ([...(noted?.values() ?? [])].some((length) => length > 0)) return noted;
  }
}

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  directory = await directories.make();
  await mkdir(directory);
  await write(3, 0);
  marker = await SyncMarker.open(directory, new HardLinks(directory));
  await write(3, 500);
  marker.wrote(true);
});
afterEach(async () => {
  await marker.close();
  vi.useRealTimers();
  vi.restoreAllMocks();
  await directories.remove();
});

test.each([true, false])('never records the length of the old log for a new log (synced: %s)', async (synced) => {
  await write(7, 100);
  const following = marker.follow(synced);
  while (marker.current.number !== 7) await turn();
  const { length } = marker.current;
  vi.runAllTimers();
  const noted = await firstMarker();
  await following;
  expect(length).toBe(100);
  expect(noted?.get(3)).toBe(500);
  expect(noted?.get(7) ?? 0).toBeLessThanOrEqual(synced ? 100 : 0);
});

test('syncs a log that was rotated unnoticed before recording it', async () => {
  await write(7, 100);
  await write(9, 0);
  const handle = await open(fileOf(7));
  const datasync = vi.spyOn(Object.getPrototypeOf(handle), 'datasync');
  await handle.close();
  await marker.follow(false);
  vi.runAllTimers();
  expect(await firstMarker()).toEqual(new Map([[7, 100]]));
  expect(datasync).toHaveBeenCalledOnce();
});
