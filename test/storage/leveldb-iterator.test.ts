/** Pins what leveldb-iterator.ts assumes about classic-level, and the bug that it avoids. */
import { ClassicLevel } from 'classic-level';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LevelDisk } from '../../src/storage/leveldb.js';
import { findSplitKeys } from '../../src/storage/leveldb-files/split-keys.js';
import { type Database, openIterator, type RecordIterator } from '../../src/storage/leveldb-iterator.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';

const MiB = 2 ** 20;
const [a, k, z, end] = [Buffer.from('a'), Buffer.from('k'), Buffer.from('z'), Buffer.of(0xff)];
const small = Buffer.from('small');

async function open(directory = temporaryDirectory()) {
  const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' };
  const db = new ClassicLevel<Buffer, Buffer>(directory, { ...encodings, compression: false, maxFileSize: MiB });
  onTestFinished(async () => {
    await db.close();
    await removeDirectory(directory);
  });
  await db.open();
  return { db, directory, flush: () => db.compactRange(a, a) };
}

/** Deletes k during a scan, such that a snapshot would get its records split over two tables. */
async function deleteDuring(scan: (db: Database) => RecordIterator, directory?: string) {
  const opened = await open(directory);
  const { db, flush } = opened;
  for (const keys of [[z], [k, z]]) {
    for (const key of keys) await db.put(key, small);
    await flush();
  }
  const iterator = scan(db as unknown as Database);
  for (let i = 0; i < 2; i++) await db.put(k, Buffer.alloc(MiB));
  await db.del(k);
  await db.compactRange(k, k);
  expect(await iterator.all()).toEqual([k, z].map((key) => [key, small]));
  return opened;
}

test("classic-level's own iterator brings a deleted record back; once it does not, openIterator can go", async () => {
  const { db } = await deleteDuring((db) => db.iterator());
  await db.compactRange(a, end);
  expect(db.getSync(k)).toBeDefined();
});

test('an iterator keeps its view through compactions, and a record deleted meanwhile stays deleted', async () => {
  const { db } = await deleteDuring((db) => openIterator(db, a, end));
  await db.compactRange(a, end);
  expect(db.getSync(k)).toBeUndefined();
});

test('the snapshot is released before openIterator returns, and the iterator keeps its memtable', async () => {
  const { db } = await open();
  const snapshot = db.snapshot();
  const release = vi.spyOn(Object.getPrototypeOf(snapshot), '_close');
  onTestFinished(() => release.mockRestore());
  await db.put(k, small);
  const iterator = openIterator(db as unknown as Database, a, end);
  expect(release).toHaveBeenCalledOnce();
  await snapshot.close();
  await db.del(k);
  await db.compactRange(a, end);
  expect(await iterator.all()).toEqual([[k, small]]);
});

test('a key that an earlier release left split stays deleted, also after a downgrade', async () => {
  const directory = temporaryDirectory();
  const start = async () => {
    const disk = new LevelDisk(directory, undefined, { maxFileSize: MiB });
    onTestFinished(() => disk.close());
    await disk.open();
    return disk;
  };
  await (await start()).close();
  await (await deleteDuring((db) => db.iterator(), directory)).db.close();
  expect(await findSplitKeys(directory)).toMatchObject([{ key: k, deleted: true }]);

  await (await start()).close();
  // The tables have not changed, but this version has checked them.
  expect(await findSplitKeys(directory)).toEqual([]);

  const disk = await start();
  await disk.compact(a, end, async () => true);
  expect([disk.get(k), disk.get(z)]).toEqual([undefined, small]);
});
