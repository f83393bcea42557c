/** An in-memory disk that behaves like the real one, for tests and the simulator. */
import sortedBtree from 'sorted-btree';
import { assert } from '../../src/base/assert.js';
import { diskFailure } from '../../src/storage/corruption.js';
import type { Disk, DiskBatch, DiskRecord, DiskSnapshot, DiskUsage, Scan } from '../../src/storage/disk.js';
import { RecordStore } from '../../src/storage/record-store.js';
import type { DataLoss, StoreOptions } from '../../src/storage/store.js';

type Library = typeof sortedBtree;

/** Node imports a CommonJS module as its exports object, while some test runners unwrap the default export. */
function constructorOf(loaded: Library | Library['default']): Library['default'] {
  return typeof loaded === 'function' ? loaded : loaded.default;
}
const BTree = constructorOf(sortedBtree);
/** Keys are latin1 strings so that they sort in byte order. Clones are copy-on-write. */
type Records = InstanceType<typeof BTree<string, Buffer>>;

const PAGE_RECORDS = 1000;

/** Schedules the completion of a write. The default is the next event loop turn; the simulator uses simulated time. */
export type WriteDelay = (ends: () => void, synced: boolean) => void;

/** The store of a simulated member. The disk outlives the store, so data survives a simulated restart. */
export class MemoryStore extends RecordStore {
  constructor(disk: MemoryDisk, options: StoreOptions) {
    super(disk, options);
  }
}

export interface MemoryDiskOptions {
  readonly directory?: string;
  readonly delay?: WriteDelay;
  /** How many synced writes `lose()` can undo. */
  readonly remembers?: number;
}

export class MemoryDisk implements Disk {
  /** The free space that usage() reports, on a disk of 1 TiB. */
  freeBytes: number | undefined;
  /** The space that each open snapshot reports as pinned. */
  pinnedBytes = 0;
  /** The number of slices that compact() has rewritten, and how many it needs each time. */
  compactions = 0;
  slices = 1;
  readonly directory: string;
  /** If set, the next write fails with this error and stores nothing. */
  failNextWrite: Error | undefined;
  private readonly delay: WriteDelay;
  private records: Records;
  private durable: Records;
  /** Batches written since the last sync, including the one in flight. */
  private recent: MemoryBatch[] = [];
  private state: 'closed' | 'open' | 'crashed' = 'closed';
  /** Earlier synced states, oldest first. `lose()` reverts to one of them. */
  private earlier: Records[] = [];
  private loss: DataLoss | undefined;

  constructor(
    private readonly options: MemoryDiskOptions = {},
    records: Records = new BTree(),
  ) {
    this.directory = options.directory ?? 'memory';
    this.delay = options.delay ?? ((ends) => setImmediate(ends));
    this.records = records;
    this.durable = records.clone();
  }

  /** Batches that a crash may lose. */
  get unsyncedBatches(): number {
    return this.recent.length;
  }

  /**
   * Simulates a power failure: this disk and its store stop, and no more callbacks run. Returns the disk as found on
   * restart, with all synced writes and the first `kept` unsynced batches.
   */
  crash(kept = 0): MemoryDisk {
    this.state = 'crashed';
    for (const batch of this.recent.slice(0, kept)) batch.applyTo(this.durable);
    return this.successor(this.durable, this.earlier);
  }

  /**
   * Like `crash()`, but also loses the newest `count` synced writes, up to the `remembers` limit. Every start reports
   * the loss until something is written.
   */
  lose(count: number): MemoryDisk {
    this.state = 'crashed';
    const at = Math.max(0, this.earlier.length - count);
    const next = this.successor(this.earlier[at] ?? new BTree(), this.earlier.slice(0, at));
    next.loss = { what: `the newest ${count} writes of ${this.directory} are lost` };
    return next;
  }

  private successor(records: Records, earlier: Records[]): MemoryDisk {
    const next = new MemoryDisk(this.options, records.clone());
    next.earlier = earlier;
    next.loss = this.loss;
    return next;
  }

  async open(): Promise<DataLoss | undefined> {
    assert(this.state !== 'crashed', 'a crashed disk must be replaced by the result of crash()');
    if (this.state === 'open')
      throw diskFailure(this.directory, 'open', Object.assign(new Error('locked'), { code: 'LEVEL_LOCKED' }));
    this.state = 'open';
    return this.loss;
  }

  async close(): Promise<void> {
    if (this.state === 'open') this.state = 'closed';
  }

  async check(): Promise<undefined> {}
  async deleteQuarantined(): Promise<void> {}

  get(key: Buffer): Buffer | undefined {
    return this.records.get(key.toString('latin1'));
  }

  /** Returns the value that is guaranteed to survive a crash. */
  synced(key: Buffer): Buffer | undefined {
    return this.durable.get(key.toString('latin1'));
  }

  batch(): MemoryBatch {
    return new MemoryBatch();
  }

  write(batch: DiskBatch, synced: boolean, done: (error: unknown) => void): void {
    assert(batch instanceof MemoryBatch, 'the batch belongs to another kind of disk');
    const failure = this.failNextWrite;
    if (!failure) this.recent.push(batch);
    this.delay(() => {
      if (this.state === 'crashed') return;
      if (failure) {
        done(failure);
        return;
      }
      batch.applyTo(this.records);
      batch.applied = true;
      if (synced) this.makeDurable();
      done(undefined);
    }, synced);
  }

  async flush(): Promise<void> {
    this.makeDurable();
  }

  scan(from: Buffer, to: Buffer): Scan {
    return new MemoryScan(this.records.clone(), from, to);
  }

  snapshot(from: Buffer, to: Buffer): DiskSnapshot {
    return Object.assign(this.scan(from, to), { pinnedBytes: () => this.pinnedBytes });
  }

  async freed(): Promise<void> {}

  scanAtStartup(from: Buffer, to: Buffer): Scan {
    return this.scan(from, to);
  }

  async bytes(): Promise<number> {
    let total = 0;
    this.records.forEachPair((key, value) => {
      total += key.length + value.length;
    });
    return total;
  }

  async usage(): Promise<DiskUsage | undefined> {
    return this.freeBytes === undefined ? undefined : { totalBytes: 2 ** 40, freeBytes: this.freeBytes };
  }

  async compact(_from: Buffer, _to: Buffer, hasRoom: () => Promise<boolean>): Promise<boolean> {
    for (let slice = 0; slice < this.slices; slice++) {
      if (!(await hasRoom())) return false;
      this.compactions++;
    }
    return true;
  }

  private makeDurable(): void {
    this.loss = undefined;
    const { remembers = 0 } = this.options;
    if (remembers > 0) this.earlier.push(this.durable);
    if (this.earlier.length > remembers) this.earlier.shift();
    this.durable = this.records.clone();
    this.recent = this.recent.filter((batch) => !batch.applied);
  }
}

class MemoryBatch implements DiskBatch {
  private readonly keys: string[] = [];
  private readonly values: (Buffer | undefined)[] = [];
  applied = false;

  put(key: Buffer, value: Buffer): void {
    this.keys.push(key.toString('latin1'));
    this.values.push(Buffer.from(value));
  }
  del(key: Buffer): void {
    this.keys.push(key.toString('latin1'));
    this.values.push(undefined);
  }
  get length(): number {
    return this.keys.length;
  }

  applyTo(records: Records): void {
    for (const [i, key] of this.keys.entries()) {
      const value = this.values[i];
      if (value) records.set(key, value);
      else records.delete(key);
    }
  }
}

class MemoryScan implements Scan {
  private readonly entries: Iterator<[string, Buffer]>;
  private readonly to: string;

  constructor(records: Records, from: Buffer, to: Buffer) {
    this.entries = records.entries(from.toString('latin1'));
    this.to = to.toString('latin1');
  }

  async next(): Promise<readonly DiskRecord[]> {
    const page: DiskRecord[] = [];
    while (page.length < PAGE_RECORDS) {
      const { done, value } = this.entries.next();
      if (done || value[0] >= this.to) break;
      page.push([Buffer.from(value[0], 'latin1'), value[1]]);
    }
    return page;
  }
  async close(): Promise<void> {}
}
