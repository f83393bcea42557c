/**
 * Reads whatever is readable of a possibly corrupt database. It bypasses LevelDB, which would write and delete files.
 * The newest record of a key shadows older ones, so files can be merged without a manifest. Obsolete files may have
 * records whose tombstones are gone, so they are read only if a live table is damaged or the manifest is lost.
 */
import { readdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { MergingReader, type OpenTable } from '../../storage/leveldb-files/direct-reader.js';
import { HardLinks } from '../../storage/leveldb-files/hard-links.js';
import { type LogRecord, LogRun } from '../../storage/leveldb-files/log-run.js';
import { type Manifest, readManifest } from '../../storage/leveldb-files/manifest.js';
import { planRepair } from '../../storage/leveldb-files/repair.js';
import { compareKeys } from '../../storage/leveldb-files/sorted-run.js';
import type { BlockHandle } from '../../storage/leveldb-files/table.js';
import { UnreadableFile } from '../../storage/leveldb-files/unreadable.js';
import { Prefix } from '../../storage/schema.js';
import { type SalvagedLog, salvageLog } from './salvage-log.js';
import { salvageTable } from './salvage-table.js';

/** A database file that exists or should exist. */
export interface FileState {
  readonly name: string;
  readonly bytes: number;
  /** Undefined if the file is intact. */
  readonly problem: string | undefined;
}

interface Table {
  readonly file: string;
  readonly smallest: Buffer;
  readonly largest: Buffer;
  readonly blocks: readonly BlockHandle[];
}

/** The directory of hard links to the write-ahead logs, through which a deleted log can still be read. */
const LINKS = HardLinks.folder;

export class ReadableFiles {
  constructor(
    readonly files: readonly FileState[],
    private readonly tables: readonly Table[],
    private readonly records: LogRecord[],
    /** The newest write-ahead log has an unreadable tail: a write interrupted by a crash, or corruption. */
    private readonly isTorn: boolean,
  ) {}

  static read(directory: string): Promise<ReadableFiles> {
    return new Reader(directory).read();
  }

  /** There is at least one table or log. */
  get isDatabase(): boolean {
    return this.files.some(({ name, bytes }) => bytes > 0 || /\.(?:ldb|log)$/.test(name)) || this.records.length > 0;
  }

  get isIntact(): boolean {
    return !this.isTorn && this.files.every(({ problem }) => problem === undefined);
  }

  /** True if no later write can be lost: all write-ahead logs are intact, and the last Raft entry is in one of them. */
  get isEndKnown(): boolean {
    return (
      !this.isTorn &&
      this.files.every(({ name, problem }) => problem === undefined || name.endsWith('.ldb')) &&
      this.records.some(({ key }) => key[0] === Prefix.log)
    );
  }

  /** Returns the newest record of each key with from ≤ key < to, in key order. */
  scan(from: Buffer, to: Buffer): MergingReader {
    const tables = this.tables
      .filter(({ smallest, largest }) => compareKeys(largest, from) >= 0 && compareKeys(smallest, to) < 0)
      .sort((a, b) => compareKeys(b.smallest, a.smallest))
      .map(({ file, smallest, blocks }): OpenTable => {
        return { smallest, blocks, handle: { readFile: () => readFile(file), close: async () => {} } };
      });
    return new MergingReader(tables, new LogRun(this.records), from, to);
  }
}

class Reader {
  private readonly files: FileState[] = [];
  private readonly tables: Table[] = [];
  private readonly records: LogRecord[] = [];
  private isTorn = false;
  /** True if the manifest's tables are all intact, so that obsolete files have nothing to add. */
  private hasAllTables = false;

  constructor(private readonly directory: string) {}

  async read(): Promise<ReadableFiles> {
    const names = await readdir(this.directory);
    const manifest = await this.readManifest();
    await this.readTables(names, manifest);
    await this.readLogs(names, manifest);
    return new ReadableFiles(this.files, this.tables, this.records, this.isTorn);
  }

  /** Returns undefined if no manifest is readable, so the expected files are unknown. */
  private async readManifest(): Promise<Manifest | undefined> {
    try {
      // First try the recovery that a member runs at startup.
      const { manifest, prefix } = await planRepair(this.directory);
      if (prefix.loss !== undefined) this.add('the newest writes', prefix.loss);
      return manifest.manifest;
    } catch (error) {
      if (!(error instanceof UnreadableFile)) throw error;
    }
    try {
      const manifest = await readManifest(this.directory);
      if (manifest) return manifest;
      this.add('CURRENT', 'missing or corrupt');
    } catch (error) {
      if (!(error instanceof UnreadableFile)) throw error;
      this.add('MANIFEST', 'missing or corrupt');
    }
    return undefined;
  }

  private async readTables(names: readonly string[], manifest: Manifest | undefined): Promise<void> {
    const found = numbered(names, /^(\d+)\.ldb$/);
    const missing = [...(manifest?.tables.keys() ?? [])].filter((number) => !found.has(number));
    for (const number of missing) this.add(`${String(number).padStart(6, '0')}.ldb`, 'missing');
    this.hasAllTables = manifest !== undefined && missing.length === 0;
    const isListed = (number: number): boolean => manifest?.tables.has(number) ?? true;
    for (const [number, name] of found) {
      if (!isListed(number)) continue;
      const lostBytes = await this.readTable(name);
      if (lostBytes > 0) this.hasAllTables = false;
      await this.addFile(name, lostBytes > 0 ? `${lostBytes} bytes of records cannot be read` : undefined);
    }
    // The others are left over from a crash or from a backup that was running, unless the manifest has lost its end.
    const first = this.hasAllTables ? (manifest?.nextFile ?? 0) : 0;
    for (const [number, name] of found) if (!isListed(number) && number >= first) await this.readTable(name);
  }

  /** Returns the number of bytes that are unreadable. */
  private async readTable(name: string): Promise<number> {
    const file = path.join(this.directory, name);
    const { blocks, range, lostBytes } = await salvageTable(file);
    if (range) this.tables.push({ file, blocks, ...range });
    return lostBytes;
  }

  private async readLogs(names: readonly string[], manifest: Manifest | undefined): Promise<void> {
    const links = await readdir(path.join(this.directory, LINKS)).catch(() => []);
    const found = [...numbered(names, /^(\d+)\.log$/), ...numbered(links, /^(\d+)$/, `${LINKS}/`)];
    let next: number | undefined;
    // LevelDB always has a current write-ahead log, and a member writes to it at startup. If none is found, it has been
    // lost.
    if (manifest && !found.some(([number]) => manifest.isLive(number))) this.add('the newest .log', 'missing');
    for (const number of [...new Set(found.map(([each]) => each))].sort((a, b) => a - b)) {
      const { name, log } = await this.longest(found.filter(([each]) => each === number).map(([, each]) => each));
      const isObsolete = manifest !== undefined && !manifest.isLive(number);
      if (!(isObsolete && this.hasAllTables)) for (const record of log.records) this.records.push(record);
      this.isTorn = log.torn;
      if (isObsolete) continue;
      const before = next === undefined ? 0 : Math.max(0, log.from - next);
      if (log.records.length > 0) next = log.to;
      await this.addFile(name, problemOf(log, before));
    }
  }

  /** Picks the more complete copy of a write-ahead log. The file and its hard link differ only if one was replaced. */
  private async longest(names: readonly string[]): Promise<{ readonly name: string; readonly log: SalvagedLog }> {
    const logs = await Promise.all(
      names.map(async (name) => ({ name, log: await salvageLog(path.join(this.directory, name)) })),
    );
    return logs.reduce((best, each) => (each.log.records.length > best.log.records.length ? each : best));
  }

  private add(name: string, problem: string): void {
    this.files.push({ name, bytes: 0, problem });
  }

  private async addFile(name: string, problem: string | undefined): Promise<void> {
    const { size } = await stat(path.join(this.directory, name));
    this.files.push({ name, bytes: size, problem });
  }
}

function problemOf({ records, lost }: SalvagedLog, before: number): string | undefined {
  const missing = lost + before;
  if (missing > 0) return `${missing} records are missing`;
  return records.length === 0 ? 'no readable records' : undefined;
}

/** Maps file numbers to file names, in ascending order. */
function numbered(names: readonly string[], pattern: RegExp, prefix = ''): ReadonlyMap<number, string> {
  const found = names.flatMap((name): [number, string][] => {
    const digits = pattern.exec(name)?.[1];
    return digits === undefined ? [] : [[Number(digits), `${prefix}${name}`]];
  });
  return new Map(found.sort(([a], [b]) => a - b));
}
