/** LevelDB does not sync the directory when it starts a write-ahead log, so a power failure could drop the whole log. */
import { fstatSync, statSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { platform } from '../../src/base/system/platform.js';
import { LevelDisk } from '../../src/storage/leveldb.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { temporaryDisk } from './temporary-disk.js';

/** Intercepts fsync. Returns a function that counts the completed syncs of a directory. */
async function watchSyncs(failure?: Error): Promise<(directory: string) => number> {
  const handle = await open(import.meta.filename);
  await handle.close();
  const inodes: number[] = [];
  const spy = vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, 'sync');
  spy.mockImplementation(async function (this: FileHandle) {
    await new Promise(setImmediate);
    if (failure) throw failure;
    inodes.push(fstatSync(this.fd).ino);
  });
  onTestFinished(() => spy.mockRestore());
  return (directory) => inodes.filter((inode) => inode === statSync(directory).ino).length;
}

function put(disk: LevelDisk, synced: boolean, bytes = 1): Promise<void> {
  const batch = disk.batch();
  batch.put(Buffer.from('key'), Buffer.alloc(bytes));
  return new Promise((resolve, reject) => disk.write(batch, synced, (error) => (error ? reject(error) : resolve())));
}

const syncing = test.runIf(platform.canSyncDirectories);

syncing.for([true, false])('only the first write to a new log syncs the directory (synced: %s)', async (synced) => {
  const disk = await temporaryDisk();
  const syncsOf = await watchSyncs();
  await put(disk, true);
  // This fills the memtable, so the next write starts a log.
  await put(disk, true, 11 * 2 ** 20);
  expect(syncsOf(disk.directory)).toBe(0);
  await put(disk, synced);
  expect(syncsOf(disk.directory)).toBe(1);
  await put(disk, true);
  expect(syncsOf(disk.directory)).toBe(1);
});

syncing('a write to a new log fails if the directory cannot be synced', async () => {
  const disk = await temporaryDisk();
  await put(disk, true);
  await disk.flush();
  await watchSyncs(new Error('input/output error'));
  await expect(put(disk, true)).rejects.toThrow('input/output error');
});

syncing('a new data directory and its new parents are durable before the first write', async () => {
  const root = temporaryDirectory();
  const disk = new LevelDisk(path.join(root, 'data', 'n1'), undefined);
  onTestFinished(() => disk.close().then(() => removeDirectory(root)));
  const syncsOf = await watchSyncs();
  await disk.open();
  expect([root, path.join(root, 'data'), disk.directory].map(syncsOf)).toEqual([1, 1, 1]);
});
