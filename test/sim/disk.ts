/** A member's simulated disk. It has latency, loses unsynced writes, fails, fills up and flips bits. */
import type { Random } from '../../src/base/random.js';
import type { Disk, DiskBatch, DiskRecord, DiskSnapshot, DiskUsage, Scan } from '../../src/storage/disk.js';
import { MemoryDisk } from '../support/memory-store.js';
import type { Swarm } from './swarm.js';
import type { Scope, World } from './world.js';

/** The storage medium, which survives restarts. Each process opens it through a SimDisk. */
export class StorageMedium {
  inner: MemoryDisk;
  scope: Scope;
  /** Disables the occasional very slow sync. */
  calm = false;
  /** Scans take no time. */
  readsAtOnce = false;
  /** Writes do not complete until unstick() is called. */
  stuck = false;
  /** If not 0, the approximate duration of every sync, overriding the seed's value. */
  slowSyncMs = 0;
  /** How many of the next values read will have a flipped bit. */
  flips = 0;
  /** Whether an injected fault entitles the member to stop with a fatal error. */
  faulted = false;
  /** Called after every write. */
  onWritten: () => void = () => {};
  private held: (() => void)[] = [];

  constructor(
    private readonly world: World,
    readonly name: string,
    private readonly swarm: Swarm,
    readonly random: Random,
  ) {
    this.scope = world.always;
    this.inner = this.empty();
  }

  /** Discards the newest synced writes. The loss is reported at the next start. */
  lose(writes: number): void {
    this.inner = this.inner.lose(writes);
  }

  /** Deletes the member's data directory. */
  wipe(): void {
    this.inner = this.empty();
  }

  /**
   * LevelDB's log consists of checksummed batches, so a crash drops a suffix of the unsynced batches. It never leaves a
   * gap or a partial batch.
   * @param power whether the host lost power. Otherwise only the process died, and writes handed to the OS survive.
   */
  crash(power: boolean): void {
    const written = this.inner.unsyncedBatches;
    const kept = power ? Math.floor(this.random() * (written + 1)) : written;
    this.inner = this.inner.crash(kept);
    this.held = [];
    this.stuck = false;
    this.flips = 0;
    this.inner.failNextWrite = undefined;
    this.faulted = false;
    this.world.trace.note('disk keeps', this.name, `${kept} of ${written} unsynced writes`);
  }

  failNextWrite(code: string): void {
    this.faulted = true;
    this.inner.failNextWrite = Object.assign(new Error('simulated failure'), { code });
  }

  unstick(): void {
    this.stuck = false;
    for (const ends of this.held.splice(0)) this.world.after(0, this.scope, ends);
  }

  /** Returns the value as read from disk, possibly with a flipped bit. */
  read(value: Buffer): Buffer {
    if (this.flips === 0 || value.length === 0) return value;
    this.flips--;
    this.faulted = true;
    const copy = Buffer.from(value);
    const bit = Math.floor(this.random() * value.length * 8);
    copy[bit >> 3] = (copy[bit >> 3] as number) ^ (1 << (bit & 7));
    this.world.trace.note('bit flipped', this.name, bit);
    return copy;
  }

  /** Waits for the time it takes to read one page of a scan. */
  pageRead(): Promise<void> {
    return this.world.sleep(this.readsAtOnce ? 0 : this.random() * this.swarm.syncMs, this.scope);
  }

  private empty(): MemoryDisk {
    const { swarm, random } = this;
    return new MemoryDisk({
      directory: this.name,
      remembers: 300,
      delay: (ends, synced) => {
        if (this.stuck) {
          this.held.push(ends);
          return;
        }
        const slow = random() < swarm.slowSyncs && !this.calm ? 50 : 1;
        const share = random();
        const syncMs =
          this.slowSyncMs > 0 ? this.slowSyncMs * (0.8 + 0.4 * share) : swarm.syncMs * (0.5 + share) * slow;
        const milliseconds = synced ? syncMs : share * 0.2;
        this.world.after(milliseconds, this.scope, ends);
      },
    });
  }
}

/** One process's view of the storage medium. */
export class SimDisk implements Disk {
  readonly directory: string;
  private readonly inner: MemoryDisk;

  constructor(private readonly platter: StorageMedium) {
    this.directory = platter.name;
    this.inner = platter.inner;
  }

  open(): ReturnType<Disk['open']> {
    return this.inner.open();
  }
  close(): Promise<void> {
    return this.inner.close();
  }
  check(): Promise<string | undefined> {
    return this.inner.check();
  }
  deleteQuarantined(): Promise<void> {
    return this.inner.deleteQuarantined();
  }
  get(key: Buffer): Buffer | undefined {
    const value = this.inner.get(key);
    return value && this.platter.read(value);
  }
  batch(): DiskBatch {
    return this.inner.batch();
  }
  write(batch: DiskBatch, synced: boolean, done: (error: unknown) => void): void {
    this.inner.write(batch, synced, (error) => {
      if (error === undefined) this.platter.onWritten();
      done(error);
    });
  }
  async flush(): Promise<void> {
    await this.platter.pageRead();
    await this.inner.flush();
  }
  scan(from: Buffer, to: Buffer): Scan {
    return new SlowScan(this.inner.scan(from, to), this.platter);
  }
  snapshot(from: Buffer, to: Buffer): DiskSnapshot {
    return Object.assign(this.scan(from, to), { pinnedBytes: () => 0 });
  }
  async freed(): Promise<void> {}
  scanAtStartup(from: Buffer, to: Buffer): Scan {
    return this.scan(from, to);
  }
  bytes(): Promise<number> {
    return this.inner.bytes();
  }

  usage(): Promise<DiskUsage | undefined> {
    return this.inner.usage();
  }

  compact(from: Buffer, to: Buffer, hasRoom: () => Promise<boolean>): Promise<boolean> {
    return this.inner.compact(from, to, hasRoom);
  }
}

class SlowScan implements Scan {
  constructor(
    private readonly inner: Scan,
    private readonly platter: StorageMedium,
  ) {}
  async next(): Promise<readonly DiskRecord[]> {
    await this.platter.pageRead();
    const page = await this.inner.next();
    if (this.platter.flips === 0) return page;
    return page.map(([key, value]) => [key, this.platter.read(value)] as const);
  }
  close(): Promise<void> {
    return this.inner.close();
  }
}
