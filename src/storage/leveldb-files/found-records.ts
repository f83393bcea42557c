/**
 * Reads a range of the database from its files, as they were before the database opened them. A record that comes through the binding costs several
 * objects and calls into it; here a whole file is read at once, and a record is a view of it.
 */
import { type FileHandle, open } from 'node:fs/promises';
import { limits } from '../../base/limits.js';
import { openFilesLimit } from '../../base/open-files.js';
import { LogRun } from './log-run.js';
import { compareKeys, isSameKey, type Run } from './run.js';
import type { BlockHandle } from './table.js';
import { TableRun } from './table-run.js';
import type { LiveFiles } from './verify.js';

const PAGE_RECORDS = 1000;
/** Large records are views of whole tables: a page of many would keep them all in memory. */
const PAGE_BYTES = 256 * 1024;
/** They are all open while the database opens, as it may delete them. Whatever the process may open, the rest of it needs some, too. */
const mostTables = () => Math.min(900, openFilesLimit() - limits.ownFiles);

export interface OpenTable {
  readonly smallest: Buffer;
  readonly handle: Pick<FileHandle, 'close'> & { readFile(): Promise<Buffer> };
  /** Undefined: all of them can be read. */
  readonly blocks?: readonly BlockHandle[];
}

/** Open files that hold a range of the database. */
export class FoundFiles {
  private constructor(
    /** The one with the smallest key last. */
    private readonly tables: OpenTable[],
    private readonly log: Run,
  ) {}

  /** Of files that were verified. Undefined: only the database itself can read them. */
  static async open({ logs, tables, plain }: LiveFiles, from: Buffer, to: Buffer): Promise<FoundFiles | undefined> {
    const wanted = tables
      .filter(({ smallest, largest }) => compareKeys(largest, from) >= 0 && compareKeys(smallest, to) < 0)
      .sort((a, b) => compareKeys(b.smallest, a.smallest));
    if (wanted.length > mostTables() || !plain) return undefined;
    const log = await LogRun.read(logs, from, to);
    const opened: OpenTable[] = [];
    try {
      for (const { smallest, file } of wanted) opened.push({ smallest, handle: await open(file) });
    } catch (error) {
      await closeAll(opened);
      throw error;
    }
    return new FoundFiles(opened, log);
  }

  /** Reads a part of the range. Once: its end closes the files. */
  scan(from: Buffer, to: Buffer): FoundRecords {
    return new FoundRecords(this.tables, this.log, from, to);
  }

  close(): Promise<void> {
    return closeAll(this.tables.splice(0));
  }
}

/** Merges the files. */
export class FoundRecords {
  /** Runs that have begun, each at a record that was not given yet: the smallest key first, and of equal ones the newest record. */
  private readonly runs: Run[] = [];
  private last: Buffer | undefined;
  private pageBytes = 0;
  /** The table that comes next: it is read while the records before it are used. */
  private ahead: Promise<Buffer> | undefined;

  /** @param tables the one with the smallest key last */
  constructor(
    private readonly tables: OpenTable[],
    log: Run,
    private readonly from: Buffer,
    private readonly to: Buffer,
  ) {
    this.begin(log);
  }

  /** The next records, at most 1000; none at the end. @throws UnreadableFile */
  async next(): Promise<[key: Buffer, value: Buffer][]> {
    const page: [Buffer, Buffer][] = [];
    this.pageBytes = 0;
    while (!this.isFull(page)) {
      const table = this.tables.at(-1);
      this.take(page, table && compareKeys(table.smallest, this.to) < 0 ? table.smallest : this.to);
      if (this.isFull(page) || !table) break;
      this.begin(new TableRun(await (this.ahead ?? table.handle.readFile()), table.blocks));
      this.tables.pop();
      await table.handle.close();
      this.ahead = this.tables.at(-1)?.handle.readFile();
      // Whoever asks for the table hears of it.
      this.ahead?.catch(() => undefined);
    }
    return page;
  }

  close(): Promise<void> {
    return closeAll(this.tables.splice(0));
  }

  private isFull(page: readonly unknown[]): boolean {
    return page.length >= PAGE_RECORDS || this.pageBytes >= PAGE_BYTES;
  }

  private begin(run: Run): void {
    while (run.next()) {
      if (compareKeys(run.key, this.from) < 0) continue;
      this.runs.unshift(run);
      this.placeFirst();
      return;
    }
  }

  /** Takes what is below `bound` from the runs that have begun. */
  private take(page: [Buffer, Buffer][], bound: Buffer): void {
    while (!this.isFull(page)) {
      const run = this.runs[0];
      if (run === undefined || compareKeys(run.key, bound) >= 0) return;
      const { key } = run;
      // The newest record of a key comes first and hides the others.
      if (this.last === undefined || !isSameKey(key, this.last)) {
        this.last = key;
        if (!run.deleted) {
          page.push([key, run.value]);
          this.pageBytes += run.value.length;
        }
      }
      if (run.next()) this.placeFirst();
      else this.runs.shift();
    }
  }

  /** Moves the first run to its place. Mostly it stays: files of versions hardly overlap. */
  private placeFirst(): void {
    const { runs } = this;
    const run = runs[0] as Run;
    for (let at = 1; at < runs.length; at++) {
      const other = runs[at] as Run;
      if ((compareKeys(run.key, other.key) || other.sequence - run.sequence) <= 0) return;
      runs[at - 1] = other;
      runs[at] = run;
    }
  }
}

async function closeAll(tables: readonly OpenTable[]): Promise<void> {
  await Promise.all(tables.map(({ handle }) => handle.close()));
}
