/** The LevelDB implementation of Disk. */
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import type { ClassicLevel } from 'classic-level';
import { Level } from 'level';
import { assert } from '../base/assert.js';
import { type FatalError, QuorateError } from '../base/errors.js';
import { processMemory } from '../base/memory/process-memory.js';
import { allocatedBytes, spaceOf } from '../base/system/volume.js';
import { corruption, diskFailure } from './corruption.js';
import type { Disk, DiskBatch, DiskRecord, DiskSnapshot, DiskUsage, Scan, StartupPage } from './disk.js';
import { DataFiles } from './leveldb-files/data-files.js';
import { INFO_LOG, OLD_INFO_LOG } from './leveldb-files/names.js';
import type { OpenFiles, VerifiedDatabase } from './leveldb-files/open-files.js';
import { type Pin, PinnedTables, type TableSizes } from './leveldb-files/pinned-tables.js';
import { slicesOf } from './leveldb-files/slices.js';
import { findSplitKeys, markChecked } from './leveldb-files/split-keys.js';
import { UnreadableFile } from './leveldb-files/unreadable.js';
import { type Database, openIterator, type RecordIterator } from './leveldb-iterator.js';
import { RecordStore } from './record-store.js';
import { keys } from './schema.js';
import type { DataLoss, StoreOptions } from './store.js';

const PAGE_RECORDS = 1000;

const databaseOptions = () => ({
  keyEncoding: 'buffer',
  valueEncoding: 'buffer',
  // Uncompressed blocks are read in place through mmap. A cold read() then blocks the event loop for 5 µs instead of
  // 10-50 µs and uses less memory, while writes cost the same. The tradeoff is disk space: text would compress to a
  // quarter.
  compression: false,
  // The jitter keeps members, which all write the same data, from flushing at the same time.
  writeBufferSize: Math.round(processMemory.budget('memtableBytes') * (0.75 + 0.5 * Math.random())),
  // Four times the default, for a quarter of the index entries. Reads are no slower, as mapped blocks are searched in
  // place.
  blockSize: 16 * 1024,
});

/** A member's persistent store: one LevelDB database in `directory`. */
export class LevelStore extends RecordStore {
  /** @param options.verified a verification of the directory's files that was started early, because it is slow */
  constructor(
    directory: string,
    options: StoreOptions & { readonly verified?: Promise<VerifiedDatabase> | undefined },
  ) {
    super(new LevelDisk(directory, options.verified), options);
  }
}

const chainedBatch = (db: Database) => db.batch();

export class LevelDisk implements Disk {
  private opened: Database | undefined;
  /**
   * The files for loading the state machine directly. Undefined once they are read, or if only LevelDB can read them.
   */
  private found: OpenFiles | undefined;
  private readonly files: DataFiles;
  private readonly pinned: PinnedTables;
  private closing = false;

  /** @param sizes overrides LevelDB's memtable and table sizes, so that a test reaches compactions with little data */
  constructor(
    readonly directory: string,
    private readonly verified: Promise<VerifiedDatabase> | undefined,
    private readonly sizes: { readonly writeBufferSize?: number; readonly maxFileSize?: number } = {},
  ) {
    this.files = new DataFiles(directory, () => this.flush());
    this.pinned = new PinnedTables(directory, {
      liveTables: () => (this.closing ? undefined : this.liveTables()),
      flush: () => native(this.db).compactRange(keys.identity, keys.identity),
    });
  }

  async open(): Promise<DataLoss | undefined> {
    try {
      this.found = await this.files.prepare(this.verified);
      const createIfMissing = await this.files.isNew();
      const splitKeys = await findSplitKeys(this.directory);
      // Construct the LevelDB handle only after the files are verified, because the constructor immediately starts
      // opening the database and rewriting its files.
      this.opened = new Level<Buffer, Buffer>(this.directory, { ...databaseOptions(), ...this.sizes, createIfMissing });
      await this.opened.open();
      const batch = this.opened.batch();
      for (const { key, value, deleted } of splitKeys) deleted ? batch.del(key) : batch.put(key, value);
      await batch.write({ sync: true });
      await markChecked(this.directory);
      const what = await this.files.opened();
      await this.pinned.opened();
      return what === undefined ? undefined : { what };
    } catch (error) {
      await this.close().catch(() => undefined);
      throw this.failure('open', error);
    }
  }

  async close(): Promise<void> {
    this.closing = true;
    await this.found?.close();
    await this.pinned.close();
    await this.opened?.close();
    await this.files.close();
  }

  async check(): Promise<string | undefined> {
    try {
      return await this.files.check();
    } catch (error) {
      if (this.closing) return undefined;
      throw this.failure('list', error);
    }
  }

  deleteQuarantined(): Promise<void> {
    return this.files.deleteQuarantined();
  }

  private failure(doing: string, error: unknown): FatalError {
    if (error instanceof UnreadableFile) return corruption(this.directory, error.message, error);
    return diskFailure(this.directory, doing, error);
  }

  /**
   * Runs an async read. If it fails because the disk is closing, the promise never settles, since the caller is
   * stopping too.
   */
  async read<T>(doing: string, act: () => Promise<T>): Promise<T> {
    try {
      return await act();
    } catch (error) {
      if (this.closing) return new Promise(() => {});
      throw this.failure(doing, error);
    }
  }

  /** Like read(), but synchronous. Throws MEMBER_STOPPING if the disk is closing. */
  readNow<T>(act: () => T): T {
    try {
      return act();
    } catch (error) {
      if (this.closing) throw new QuorateError('MEMBER_STOPPING', 'this member is shutting down; try another member');
      throw diskFailure(this.directory, 'read', error);
    }
  }

  private get db(): Database {
    assert(this.opened !== undefined, 'the disk must be open');
    return this.opened;
  }

  get(key: Buffer): Buffer | undefined {
    return this.readNow(() => this.db.getSync(key));
  }

  batch(): LevelBatch {
    return new LevelBatch(chainedBatch(this.db));
  }

  write(batch: DiskBatch, synced: boolean, done: (error: unknown) => void): void {
    assert(batch instanceof LevelBatch, 'a batch must be written to the disk that created it');
    const isEmpty = batch.length === 0;
    batch.chained
      .write({ sync: synced })
      // LevelDB ignores an empty batch.
      .then(() => (isEmpty ? undefined : this.files.wrote(synced)))
      .then(
        () => done(undefined),
        (error: unknown) => done(this.failure('write to', error)),
      );
  }

  /** Flushes the memtable to a table. LevelDB does not sync a rotated log, so its data is not durable until then. */
  flush(): Promise<void> {
    return this.compactRange(keys.identity, keys.identity);
  }

  async compact(from: Buffer, to: Buffer, hasRoom: () => Promise<boolean>): Promise<boolean> {
    for (const slice of slicesOf(from, to, this.files.tables)) {
      if (!(await hasRoom())) return false;
      await this.compactRange(...slice);
    }
    // A scan may have kept the tables that the last slice replaced, and an idle database would never delete them.
    if (await hasRoom()) await this.flush();
    return true;
  }

  private compactRange(from: Buffer, to: Buffer): Promise<void> {
    const db = native(this.db);
    return this.read('write to', () => db.compactRange(from, to));
  }

  scan(from: Buffer, to: Buffer): Scan {
    return this.readNow(() => new LevelScan(this, openIterator(this.db, from, to)));
  }

  snapshot(from: Buffer, to: Buffer): DiskSnapshot {
    return this.readNow(() => new LevelSnapshot(this, openIterator(this.db, from, to), this.pinned));
  }

  freed(): Promise<void> {
    return this.pinned.freed();
  }

  /** LevelDB lists the live tables as ` NUMBER:BYTES[FIRST .. LAST]`. */
  private liveTables(): TableSizes {
    const list = this.readNow(() => native(this.db).getProperty('leveldb.sstables'));
    return new Map([...list.matchAll(/^ (\d+):(\d+)\[/gm)].map(([, table, bytes]) => [Number(table), Number(bytes)]));
  }

  scanAtStartup(from: Buffer, to: Buffer): Scan<StartupPage> {
    const { found } = this;
    this.found = undefined;
    return found ? new FoundScan(this, found.scan(from, to)) : this.scan(from, to);
  }

  async bytes(): Promise<number> {
    let total = 0;
    const names = await readdir(this.directory).catch((error: unknown) => {
      throw diskFailure(this.directory, 'list', error);
    });
    for (const name of names) {
      // LevelDB may have deleted the file since the listing.
      const found = await stat(path.join(this.directory, name)).catch(() => undefined);
      if (found) total += name === INFO_LOG || name === OLD_INFO_LOG ? allocatedBytes(found) : found.size;
    }
    return total;
  }

  async usage(): Promise<DiskUsage | undefined> {
    try {
      await this.files.releaseObsoleteLogs();
      return await spaceOf(this.directory);
    } catch {
      // check() reports a missing or damaged directory.
      return undefined;
    }
  }
}

/** Uses a chained batch, which copies each record at once and costs a quarter of an array of operations. */
class LevelBatch implements DiskBatch {
  constructor(readonly chained: ReturnType<typeof chainedBatch>) {}
  put(key: Buffer, value: Buffer): void {
    // The native copy outlives the write, until the batch is garbage collected.
    processMemory.untrackedBytes += key.length + value.length;
    this.chained.put(key, value);
  }
  del(key: Buffer): void {
    this.chained.del(key);
  }
  get length(): number {
    return this.chained.length;
  }
}

class LevelScan implements Scan {
  private lastPageBytes = 0;

  constructor(
    private readonly disk: LevelDisk,
    private readonly iterator: RecordIterator,
  ) {}
  next(): Promise<readonly DiskRecord[]> {
    return this.disk.read('read', async () => {
      const page = await this.iterator.nextv(PAGE_RECORDS);
      if (page.length > 0) this.lastPageBytes = page.reduce((sum, [key, value]) => sum + key.length + value.length, 0);
      return page;
    });
  }
  close(): Promise<void> {
    // The native iterator keeps a copy of its last page until it is garbage collected.
    processMemory.untrackedBytes += this.lastPageBytes;
    return this.iterator.close();
  }
}

class LevelSnapshot extends LevelScan implements DiskSnapshot {
  private readonly pin: Pin;

  constructor(
    disk: LevelDisk,
    iterator: RecordIterator,
    private readonly pinned: PinnedTables,
  ) {
    super(disk, iterator);
    this.pin = pinned.pin();
  }

  pinnedBytes(): number {
    return this.pinned.bytesOf(this.pin);
  }

  override close(): Promise<void> {
    return this.pinned.release(this.pin, () => super.close());
  }
}

class FoundScan implements Scan<StartupPage> {
  constructor(
    private readonly disk: LevelDisk,
    private readonly records: Scan<StartupPage>,
  ) {}
  next(): Promise<StartupPage> {
    return this.disk.read('read', () => this.records.next());
  }
  close(): Promise<void> {
    return this.records.close();
  }
}

/** The `level` package's types declare only the methods that also exist in browsers. */
function native(db: Database): ClassicLevel<Buffer, Buffer> {
  assert(isNative(db), 'the database must be LevelDB');
  return db;
}

function isNative(db: object): db is ClassicLevel<Buffer, Buffer> {
  return 'compactRange' in db;
}
