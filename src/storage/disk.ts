/** What the store needs of an ordered byte store: LevelDB (leveldb.ts) or memory (test/support/memory-store.ts). Keys and values are copied when given. */
import type { KeyVersion } from '../core/model/key-version.js';
import type { Loss } from './store.js';

export interface Disk {
  /** For messages: where the data is. */
  readonly directory: string;
  /** What is missing of that which was synced, when the rest is a state that once was whole. @throws FatalError when it is not */
  open(): Promise<Loss | undefined>;
  close(): Promise<void>;
  /** Looks whether everything is still there. Returns what had to be put right, as a sentence. @throws FatalError when something is lost */
  check(): Promise<string | undefined>;
  /** The member has all that it ever had: what an earlier start kept of damaged files may go. */
  forgetDamage(): Promise<void>;
  get(key: Buffer): Buffer | undefined;
  /** It holds memory until it is written, or the disk closes. */
  batch(): DiskBatch;
  /** Writes all or nothing, in the order of calls. `synced`: with everything before it durable when done is called. */
  write(batch: DiskBatch, synced: boolean, done: (error: unknown) => void): void;
  /** Makes earlier writes durable whatever happens to files that the database has already put aside. */
  flush(): Promise<void>;
  snapshot(): DiskSnapshot;
  /** Records with from ≤ key < to, in order, as of the snapshot or the time of the call. */
  scan(from: Buffer, to: Buffer, snapshot?: DiskSnapshot): Scan;
  /**
   * The same for a range of machineRange (schema.ts) that nobody has written to since the disk was opened; the first call may be much quicker, for the
   * start of a member.
   */
  scanFound(from: Buffer, to: Buffer): Scan<FoundPage>;
  bytes(): Promise<number>;
}

export interface DiskBatch {
  put(key: Buffer, value: Buffer): void;
  del(key: Buffer): void;
  readonly length: number;
}

export interface DiskSnapshot {
  get(key: Buffer): Buffer | undefined;
  close(): Promise<void>;
}

export type DiskRecord = readonly [key: Buffer, value: Buffer];

export type FoundPage = readonly DiskRecord[] | FoundVersions;

/** Versions of keys that were checked and decoded elsewhere, all of one generation. Those outside the reserved root have no values. */
export interface FoundVersions {
  readonly generation: number;
  readonly versions: readonly KeyVersion[];
  readonly length: number;
}

/** A scan that is read page by page. */
export interface Scan<Page extends { readonly length: number } = readonly DiskRecord[]> {
  /** The next page, at most 1000 records and about a quarter MiB; empty at the end. One call at a time. */
  next(): Promise<Page>;
  close(): Promise<void>;
}

/**
 * Calls visit with every page of a scan while the next one is already being read, and closes the scan. `visit` returns false to stop. Between pages
 * the event loop turns.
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
