/**
 * Tracks the obsolete tables that long reads keep on disk, and frees them when those reads end.
 *
 * LevelDB deletes obsolete files at its next flush, all at once, under the mutex that every read needs. Freeing a
 * gigabyte can take a file system seconds, for which a synchronous get() would block the event loop. So each table gets
 * a second hard link first. LevelDB then only removes a name, and the blocks are freed later in the thread pool. Without
 * hard links, or without room for them, LevelDB frees the blocks itself.
 */
import { link, mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { Serial } from '../../base/async/serial.js';
import { pathsIn } from '../../base/system/volume.js';
import { nameOf } from './names.js';

/** The size of each table, by file number. */
export type TableSizes = ReadonlyMap<number, number>;

/** The tables that were live when a read started. Its iterator keeps all of them, even those outside its range. */
export interface Pin {
  readonly tables: TableSizes;
}

interface Database {
  /** Returns undefined once the database is closing. */
  liveTables(): TableSizes | undefined;
  /** Makes LevelDB delete its obsolete files. */
  flush(): Promise<void>;
}

export class PinnedTables {
  static readonly folder = 'obsolete';
  private readonly folder: string;
  private readonly pins = new Set<Pin>();
  /** Reads end one at a time, so that the last one to hold a table knows that it is the last. */
  private readonly releases = new Serial();
  private readonly deletions = new Serial();
  private isClosed = false;

  constructor(
    private readonly directory: string,
    private readonly database: Database,
  ) {
    this.folder = path.join(directory, PinnedTables.folder);
  }

  /** Starts deleting the links that an earlier process left behind. */
  async opened(): Promise<void> {
    const links = await pathsIn(this.folder);
    void this.deletions.run(() => this.unlink(links));
  }

  /** Call this right after opening an iterator. */
  pin(): Pin {
    const pin = { tables: this.database.liveTables() ?? new Map() };
    this.pins.add(pin);
    return pin;
  }

  /** Returns the size of a pin's obsolete tables. A table that several pins hold is divided evenly among them. */
  bytesOf(pin: Pin): number {
    return this.obsoleteOf(pin).reduce((sum, [table, bytes]) => sum + bytes / this.holdersOf(table), 0);
  }

  /** Closes a pin's iterator, and starts to free the tables that only it was holding. */
  release(pin: Pin, closeIterator: () => Promise<void>): Promise<void> {
    return this.releases.run(async () => {
      const tables = this.obsoleteOf(pin).flatMap(([table]) => (this.holdersOf(table) === 1 ? table : []));
      const links = await this.link(tables);
      this.pins.delete(pin);
      await closeIterator();
      if (tables.length === 0) return;
      void this.deletions.run(async () => {
        // LevelDB fails every write after a failed flush, and the next one reports the error.
        if (!this.isClosed) await this.database.flush().catch(() => undefined);
        await this.unlink(links);
      });
    });
  }

  /** Resolves once the tables of all released pins have been freed. */
  async freed(): Promise<void> {
    await this.releases.run(async () => {});
    await this.deletions.run(async () => {});
  }

  /** Stops changing the directory. The next start deletes the remaining links. */
  async close(): Promise<void> {
    this.isClosed = true;
    await this.freed();
  }

  private obsoleteOf(pin: Pin): [table: number, bytes: number][] {
    const live = this.pins.has(pin) ? this.database.liveTables() : undefined;
    return live ? [...pin.tables].filter(([table]) => !live.has(table)) : [];
  }

  private holdersOf(table: number): number {
    let holders = 0;
    for (const { tables } of this.pins) if (tables.has(table)) holders++;
    return holders;
  }

  private async link(tables: readonly number[]): Promise<string[]> {
    const links: string[] = [];
    if (tables.length > 0) await mkdir(this.folder, { mode: 0o700 }).catch(() => undefined);
    for (const table of tables) {
      if (this.isClosed) break;
      const file = path.join(this.folder, String(table));
      links.push(file);
      await link(path.join(this.directory, nameOf('table', table)), file).catch(() => undefined);
    }
    return links;
  }

  /** Deletes one file at a time, which leaves the other threads of the pool to writes. */
  private async unlink(links: readonly string[]): Promise<void> {
    for (const file of links) if (!this.isClosed) await rm(file, { force: true }).catch(() => undefined);
  }
}
