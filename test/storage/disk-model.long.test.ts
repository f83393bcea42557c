/**
 * Runs seeded operations on real LevelDB files and on a Map, and compares them. The simulator's disk is a fake, so only
 * this test sees what LevelDB's compactions do under long reads.
 */
import { ClassicLevel } from 'classic-level';
import { describe, expect, onTestFinished, test } from 'vitest';
import { present } from '../../src/base/assert.js';
import { type Random, seededRandom } from '../../src/base/random.js';
import { type DiskRecord, forEachPage, type Scan } from '../../src/storage/disk.js';
import { LevelDisk } from '../../src/storage/leveldb.js';
import { DirectFiles } from '../../src/storage/leveldb-files/direct-reader.js';
import { verifyFiles } from '../../src/storage/leveldb-files/verify.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { chosenSeeds, noteSeed, seedRange } from '../support/seeds.js';

/** The smallest memtable and table that LevelDB accepts. */
const sizes = { writeBufferSize: 64 * 1024, maxFileSize: 2 ** 20 };
const KEYS = 12;
/** The operations between two restarts. */
const STEPS = 40;
const keyOf = (n: number) => Buffer.of(0xf0, n);
const [from, to] = [keyOf(0), keyOf(KEYS)];

/** Each key's value, which is identified by the number at its start. */
type Model = Map<number, number>;

/** The operations that both this version and earlier releases perform on the files. */
interface Database {
  write(changes: readonly [key: Buffer, value: Buffer | undefined][]): Promise<void>;
  get(key: Buffer): Buffer | undefined;
  scan(from: Buffer, to: Buffer): Scan;
  backup(): Scan;
  compact(from: Buffer, to: Buffer): Promise<unknown>;
  close(): Promise<void>;
}

async function openCurrent(directory: string): Promise<Database> {
  const disk = new LevelDisk(directory, undefined, sizes);
  await disk.open();
  return {
    async write(changes) {
      const batch = disk.batch();
      for (const [key, value] of changes) value ? batch.put(key, value) : batch.del(key);
      expect(await new Promise((done) => disk.write(batch, false, done))).toBeUndefined();
    },
    get: (key) => disk.get(key),
    scan: (from, to) => disk.scan(from, to),
    backup: () => disk.snapshot(from, to),
    compact: (from, to) => disk.compact(from, to, async () => true),
    close: () => disk.close(),
  };
}

/** Uses LevelDB as releases up to 0.6.0 did: each scan holds a snapshot. */
async function openReleased(directory: string): Promise<Database> {
  const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' };
  const db = new ClassicLevel<Buffer, Buffer>(directory, { ...encodings, ...sizes, compression: false });
  await db.open();
  const scan = (gte: Buffer, lt: Buffer): Scan => {
    const iterator = db.iterator({ gte, lt });
    return { next: () => iterator.nextv(1), close: () => iterator.close() };
  };
  return {
    write: (changes) =>
      db.batch(changes.map(([key, value]) => (value ? { type: 'put', key, value } : { type: 'del', key }))),
    get: (key) => db.getSync(key),
    scan,
    backup: () => scan(from, to),
    compact: (from, to) => db.compactRange(from, to),
    close: () => db.close(),
  };
}

/** Returns the newest record of each key in the files. A release may already have brought a deleted one back. */
async function storedIn(directory: string): Promise<Model> {
  const files = await DirectFiles.open(await verifyFiles(directory), from, to);
  return contentsOf(present(files, 'the tables are not compressed').scan(from, to));
}

interface Run {
  readonly random: Random;
  readonly directory: string;
  model: Model;
  written: number;
}

async function contentsOf(scan: Scan, read: readonly DiskRecord[] = []): Promise<Model> {
  const records = [...read];
  await forEachPage(scan, (page) => records.push(...page) > 0);
  return new Map(records.map(([key, value]) => [key.readUInt8(1), value.readUInt32BE()]));
}

async function expectModel(database: Database, model: Model): Promise<void> {
  expect(await contentsOf(database.scan(from, to))).toEqual(model);
  // A scan merges all levels, but get() stops at the first record that it finds.
  for (let n = 0; n < KEYS; n++) expect(database.get(keyOf(n))?.readUInt32BE(), `key ${n}`).toBe(model.get(n));
}

/** Opens the database, runs random operations, and closes it. */
async function live(run: Run, open: (directory: string) => Promise<Database>, isChecked = true): Promise<void> {
  const { random, model } = run;
  const below = (bound: number) => Math.floor(random() * bound);
  const database = await open(run.directory);
  const readers: { scan: Scan; read: DiskRecord[]; expected: Model }[] = [];
  const finish = async ({ scan, read, expected }: (typeof readers)[number]) => {
    const found = await contentsOf(scan, read);
    if (isChecked) expect(found).toEqual(expected);
  };
  const change = (n: number): [Buffer, Buffer | undefined] => {
    if (random() < 0.3) {
      model.delete(n);
      return [keyOf(n), undefined];
    }
    const value = Buffer.alloc(random() < 0.3 ? 4 : 200_000 + below(900_000));
    value.writeUInt32BE(++run.written);
    model.set(n, run.written);
    return [keyOf(n), value];
  };
  try {
    if (isChecked) await expectModel(database, model);
    for (let step = 0; step < STEPS; step++) {
      const choice = random();
      const n = below(KEYS);
      if (choice < 0.55) await database.write([n, n, below(KEYS)].slice(below(3)).map(change));
      else if (choice < 0.65) {
        const isBackup = random() < 0.5;
        const expected = new Map([...model].filter(([key]) => isBackup || key >= n));
        readers.push({ scan: isBackup ? database.backup() : database.scan(keyOf(n), to), read: [], expected });
      } else if (choice < 0.7) for (const { scan, read } of readers) read.push(...(await scan.next()));
      else if (choice < 0.76) for (const reader of readers.splice(below(2))) await finish(reader);
      else await database.compact(keyOf(n), keyOf(n + below(3)));
      if (isChecked) await expectModel(database, model);
    }
    for (const reader of readers) await finish(reader);
  } finally {
    await database.close();
  }
}

function start(seed: number): Run {
  noteSeed(seed);
  const directory = temporaryDirectory();
  onTestFinished(() => removeDirectory(directory));
  return { random: seededRandom(seed), directory, model: new Map(), written: 0 };
}

describe.each(chosenSeeds(seedRange(1, 4)))('seed %i', (seed) => {
  test('reads return what was written, through long scans, backups, rewrites and restarts', async () => {
    const run = start(seed);
    for (let life = 0; life < 3; life++) await live(run, openCurrent);
  });

  test('nothing comes back in a directory that an earlier release has used in between', async () => {
    const run = start(seed);
    await live(run, openCurrent);
    await live(run, openReleased, false);
    run.model = await storedIn(run.directory);
    await live(run, openCurrent);
  });
});
