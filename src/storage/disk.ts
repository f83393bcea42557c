/**
 * The ordered key-value engine under the store: LevelDB (leveldb.ts), or memory in tests
 * (test/support/memory-store.ts). Keys and values are copied when passed in.
 */
import type { KeyVersion } from '../core/model/key-version.js';
import type { DataLoss } from './store.js';

export interface Disk {
  /** The data directory, for error messages. */
  readonly directory: string;
  /**
   * Opens the database. If synced data is missing but the rest is an earlier consistent state, returns the loss.
   * @throws FatalError if the remaining data is not consistent
   */
  open(): Promise<DataLoss | undefined>;
  close(): Promise<void>;
  /**
   * Checks that all files are still present. Returns a message if something had to be repaired.
   * @throws FatalError if data has been lost
   */
  check(): Promise<string | undefined>;
  /** Deletes the corrupt files that an earlier start set aside. Call this once the member has fully recovered. */
  deleteQuarantined(): Promise<void>;
  get(key: Buffer): Buffer | undefined;
  /** Creates a batch. It holds native memory until it is written or the disk is closed. */
  batch(): DiskBatch;
  /**
   * Writes a batch atomically, in call order. If `synced`, this and all earlier writes are durable when `done` is
   * called.
   */
  write(batch: DiskBatch, synced: boolean, done: (error: unknown) => void): void;
  /** Makes all earlier writes durable, including those in write-ahead logs that the database has already rotated. */
  flush(): Promise<void>;
  /** Scans the records in [from, to) in key order, as of the call. A write in flight is included fully or not at all. */
  scan(from: Buffer, to: Buffer): Scan;
  /** Like scan(), for a reader that may take long. */
  snapshot(from: Buffer, to: Buffer): DiskSnapshot;
  /** Resolves once the file system has the space back that closed snapshots were holding. */
  freed(): Promise<void>;
  /**
   * Like scan(), for state machine records (machineRange in schema.ts) that have not been written since the disk was
   * opened. The first call can be much faster, which speeds up startup.
   */
  scanAtStartup(from: Buffer, to: Buffer): Scan<StartupPage>;
  bytes(): Promise<number>;
  /** Returns undefined if the file system does not report its size. */
  usage(): Promise<DiskUsage | undefined>;
  /**
   * Rewrites the files that contain deleted records in [from, to), to give their space back. It works in slices, and
   * asks `hasRoom` before each. Returns false if it stopped early.
   */
  compact(from: Buffer, to: Buffer, hasRoom: () => Promise<boolean>): Promise<boolean>;
}

/** The size of the file system that holds the data directory, and how much of it this process can still use. */
export interface DiskUsage {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

export interface DiskBatch {
  put(key: Buffer, value: Buffer): void;
  del(key: Buffer): void;
  readonly length: number;
}

export interface DiskSnapshot extends Scan {
  /**
   * The size of the obsolete files that it still reads. A file that several snapshots read is divided evenly among
   * them, and is deleted in the background after the last one has closed.
   */
  pinnedBytes(): number;
}

export type DiskRecord = readonly [key: Buffer, value: Buffer];

export type StartupPage = readonly DiskRecord[] | DecodedVersions;

/**
 * Verified and decoded key versions from one storage generation (schema.ts). Only keys under the reserved prefix
 * include their values.
 */
export interface DecodedVersions {
  readonly generation: number;
  readonly versions: readonly KeyVersion[];
  readonly length: number;
}

/** A paginated scan. */
export interface Scan<Page extends { readonly length: number } = readonly DiskRecord[]> {
  /**
   * Returns the next page, of at most 1000 records and about 256 KiB, or an empty page at the end. Calls must not
   * overlap.
   */
  next(): Promise<Page>;
  close(): Promise<void>;
}

/**
 * Calls `visit` for each page of a scan while prefetching the next, and then closes the scan. `visit` returns false to
 * stop. Yields to the event loop between pages.
 */
export async function forEachPage<Page extends { readonly length: number }>(
  scan: Scan<Page>,
  visit: (page: Page) => boolean,
): Promise<void> {
  let pending = scan.next();
  try {
    for (;;) {
      const page = await pending;
      if (page.length === 0) return;
      pending = scan.next();
      if (!visit(page)) return;
    }
  } finally {
    await pending.catch(() => undefined);
    await scan.close();
  }
}
