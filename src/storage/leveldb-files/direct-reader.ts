/**
 * Reads a key range directly from LevelDB's files as they were before it opened them. Reading through the Node binding
 * costs several allocations and native calls per record. This reads each file in one go and returns views of it.
 */
import { type FileHandle, open } from 'node:fs/promises';
import { limits } from '../../base/limits.js';
import { openFilesLimit } from '../../base/system/open-files.js';
import { LogRun } from './log-run.js';
import { compareKeys, isSameKey, type SortedRun } from './sorted-run.js';
import type { BlockHandle } from './table.js';
import { TableRun } from './table-run.js';
import type { LiveFiles } from './verify.js';

const PAGE_RECORDS = 1000;
/** Limits the page size, because each record is a view that keeps its whole table file in memory. */
const PAGE_BYTES = 256 * 1024;
/**
 * All tables are held open while LevelDB starts, since it may delete them. Leave file descriptors for the rest of the
 * process.
 */
const maxOpenTables = () => Math.min(900, openFilesLimit() - limits.reservedFiles);

export interface OpenTable {
  readonly smallest: Buffer;
  readonly handle: Pick<FileHandle, 'close'> & { readFile(): Promise<Buffer> };
  /** The blocks to read, or undefined to read all of them. */
  readonly blocks?: readonly BlockHandle[];
}

/** The open files that hold a key range of the database. */
export class DirectFiles {
  private constructor(
    /** Sorted by smallest key, descending. */
    private readonly tables: OpenTable[],
    private readonly log: SortedRun,
  ) {}

  /** Opens verified files. Returns undefined if they cannot be read directly and LevelDB must be used. */
  static async open({ logs, tables, plain }: LiveFiles, from: Buffer, to: Buffer): Promise<DirectFiles | undefined> {
    const wanted = tables
      .filter(({ smallest, largest }) => compareKeys(largest, from) >= 0 && compareKeys(smallest, to) < 0)
      .sort((a, b) => compareKeys(b.smallest, a.smallest));
    if (wanted.length > maxOpenTables() || !plain) return undefined;
    const log = await LogRun.read(logs, from, to);
    const opened: OpenTable[] = [];
    try {
      for (const { smallest, file } of wanted) opened.push({ smallest, handle: await open(file) });
    } catch (error) {
      await closeAll(opened);
      throw error;
    }
    return new DirectFiles(opened, log);
  }

  /** Scans part of the range. It can be called only once, because the scan closes the files. */
  scan(from: Buffer, to: Buffer): MergingReader {
    return new MergingReader(this.tables, this.log, from, to);
  }

  close(): Promise<void> {
    return closeAll(this.tables.splice(0));
  }
}

/** A merging iterator over the tables and write-ahead logs. */
export class MergingReader {
  /**
   * The sorted inputs (tables and logs) being merged, ordered by their current key and, for equal keys, newest first.
   */
  private readonly runs: SortedRun[] = [];
  private last: Buffer | undefined;
  private pageBytes = 0;
  /** The next table, prefetched while earlier records are being consumed. */
  private prefetched: Promise<Buffer> | undefined;

  /** @param tables sorted by smallest key, descending */
  constructor(
    private readonly tables: OpenTable[],
    log: SortedRun,
    private readonly from: Buffer,
    private readonly to: Buffer,
  ) {
    this.begin(log);
  }

  /**
   * Returns the next page of at most 1000 records, or an empty page at the end.
   * @throws UnreadableFile
   */
  async next(): Promise<[key: Buffer, value: Buffer][]> {
    const page: [Buffer, Buffer][] = [];
    this.pageBytes = 0;
    while (!this.isFull(page)) {
      const table = this.tables.at(-1);
      this.take(page, table && compareKeys(table.smallest, this.to) < 0 ? table.smallest : this.to);
      if (this.isFull(page) || !table) break;
      this.begin(new TableRun(await (this.prefetched ?? table.handle.readFile()), table.blocks));
      this.tables.pop();
      await table.handle.close();
      this.prefetched = this.tables.at(-1)?.handle.readFile();
      // Avoid an unhandled rejection. The error surfaces when the table is awaited.
      this.prefetched?.catch(() => undefined);
    }
    return page;
  }

  close(): Promise<void> {
    return closeAll(this.tables.splice(0));
  }

  private isFull(page: readonly unknown[]): boolean {
    return page.length >= PAGE_RECORDS || this.pageBytes >= PAGE_BYTES;
  }

  private begin(run: SortedRun): void {
    while (run.next()) {
      if (compareKeys(run.key, this.from) < 0) continue;
      this.runs.unshift(run);
      this.placeFirst();
      return;
    }
  }

  /** Moves the records with keys below `bound` from the merged tables and logs to the page. */
  private take(page: [Buffer, Buffer][], bound: Buffer): void {
    while (!this.isFull(page)) {
      const run = this.runs[0];
      if (run === undefined || compareKeys(run.key, bound) >= 0) return;
      const { key } = run;
      // The newest record of a key comes first and shadows the older ones.
      if (this.last === undefined || !isSameKey(key, this.last)) {
        this.last = key;
        if (!run.deleted) {
          const { value } = run;
          page.push([key, value]);
          this.pageBytes += value.length;
        }
      }
      if (run.next()) this.placeFirst();
      else this.runs.shift();
    }
  }

  /**
   * Moves the first merge input to its sorted position. It usually stays first, because tables of key versions rarely
   * overlap.
   */
  private placeFirst(): void {
    const { runs } = this;
    const run = runs[0] as SortedRun;
    for (let at = 1; at < runs.length; at++) {
      const other = runs[at] as SortedRun;
      if ((compareKeys(run.key, other.key) || other.sequence - run.sequence) <= 0) return;
      runs[at - 1] = other;
      runs[at] = run;
    }
  }
}

async function closeAll(tables: readonly OpenTable[]): Promise<void> {
  await Promise.all(tables.map(({ handle }) => handle.close()));
}
