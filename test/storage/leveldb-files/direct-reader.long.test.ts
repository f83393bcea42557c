/** Compares the records read through LevelDB with those read directly from its files. */
import { mkdir } from 'node:fs/promises';
import { Level } from 'level';
import { afterEach, expect, test } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { DirectFiles } from '../../../src/storage/leveldb-files/direct-reader.js';
import { verifyFiles } from '../../../src/storage/leveldb-files/verify.js';
import { Directories } from '../directories.js';

const directories = new Directories();
afterEach(() => directories.remove());

const options = { keyEncoding: 'buffer', valueEncoding: 'buffer', compression: false } as const;
type Database = Level<Buffer, Buffer>;
const everything = [Buffer.of(), Buffer.of(0xff)] as const;

async function database(directory: string, compression = false): Promise<Database> {
  await mkdir(directory, { recursive: true });
  // A small write buffer produces tables on several levels, with old record versions below newer ones.
  const db = new Level<Buffer, Buffer>(directory, { ...options, compression, writeBufferSize: 64 * 1024 });
  await db.open();
  return db;
}

async function fromFiles(directory: string, from: Buffer, to: Buffer): Promise<[string, string][] | undefined> {
  const files = await DirectFiles.open(await verifyFiles(directory), ...everything);
  const found: [string, string][] = [];
  const records = files?.scan(from, to);
  for (let page = await records?.next(); page && page.length > 0; page = await records?.next())
    for (const [key, value] of page) found.push([key.toString('hex'), value.toString('hex')]);
  await files?.close();
  return files && found;
}

async function fromDatabase(directory: string, from: Buffer, to: Buffer): Promise<[string, string][]> {
  const db = await database(directory);
  const records = await db.iterator({ gte: from, lt: to }).all();
  await db.close();
  return records.map(([key, value]) => [key.toString('hex'), value.toString('hex')]);
}

test('reads the same records from the files as LevelDB does', async () => {
  const random = seededRandom(7);
  const below = (bound: number): number => Math.floor(random() * bound);
  const key = (): Buffer => {
    const bytes = Buffer.alloc(2 + below(9), 'key');
    bytes.writeUInt16BE(below(3000));
    return bytes;
  };
  const directory = await directories.make();
  for (let round = 0; round < 8; round++) {
    const db = await database(directory);
    for (let batch = 0; batch < 60; batch++) {
      const operations = Array.from({ length: 1 + below(40) }, () =>
        random() < 0.3
          ? ({ type: 'del', key: key() } as const)
          : ({ type: 'put', key: key(), value: Buffer.alloc(below(400), `${round}`) } as const),
      );
      await db.batch(operations);
    }
    // Closing does not flush the write-ahead log to a table. The next open does, as after a crash.
    await db.close();
    for (const [from, to] of [everything, [Buffer.of(3, 7), Buffer.of(8)]] as const) {
      const found = await fromFiles(directory, from, to);
      expect(found?.length).toBeGreaterThan(100);
      expect(found).toEqual(await fromDatabase(await directories.copy(directory), from, to));
    }
  }
});

test('finishes reading files that LevelDB deletes concurrently', async () => {
  const directory = await directories.make();
  const filled = await database(directory);
  for (let n = 0; n < 3000; n++) await filled.put(Buffer.from(`${10_000 + n}`), Buffer.alloc(100, `${n}.`));
  await filled.close();
  const files = await DirectFiles.open(await verifyFiles(directory), ...everything);
  const db = await database(directory);
  await db.clear();
  // Compaction flushes the memtable and makes all older files obsolete.
  if ('compactRange' in db && typeof db.compactRange === 'function') await db.compactRange(...everything);
  expect((await fromDatabase(await directories.copy(directory), ...everything)).length).toBe(0);
  const records = files?.scan(...everything);
  let count = 0;
  for (let page = await records?.next(); page && page.length > 0; page = await records?.next()) count += page.length;
  expect(count).toBe(3000);
  await db.close();
});

test('falls back to LevelDB for compressed tables', async () => {
  const directory = await directories.make();
  const db = await database(directory, true);
  await db.put(Buffer.from('key'), Buffer.alloc(1000, 'a'));
  await db.close();
  await (await database(directory, true)).close();
  expect(await fromFiles(directory, ...everything)).toBeUndefined();
});

test('limits the page size for large records, and reads a batch that spans many blocks', async () => {
  const directory = await directories.make();
  const db = await database(directory);
  const large = Array.from({ length: 30 }, (_, n) => [Buffer.from(`k${10 + n}`), Buffer.alloc(100_000, n)] as const);
  await db.batch(large.map(([key, value]) => ({ type: 'put', key, value }) as const));
  await db.close();
  const files = await DirectFiles.open(await verifyFiles(directory), ...everything);
  const records = files?.scan(...everything);
  const pages: number[] = [];
  for (let page = await records?.next(); page && page.length > 0; page = await records?.next()) pages.push(page.length);
  await files?.close();
  expect(pages).toEqual(Array.from({ length: 10 }, () => 3));
});
