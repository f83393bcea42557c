/** Parses LevelDB's manifest, a log of version edits that determines the live tables and write-ahead logs. */
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { ByteReader } from './bytes.js';
import { type LogExtent, readLogFile } from './log-file.js';
import { CURRENT, numberOf } from './names.js';
import { isMissing, UnreadableFile } from './unreadable.js';

/** The size of the trailer that LevelDB appends to a user key: a sequence number and a type. */
export const KEY_TRAILER_BYTES = 8;

/** The field tags of a version edit. */
const Tag = {
  comparator: 1,
  log: 2,
  nextFile: 3,
  sequence: 4,
  compaction: 5,
  deleted: 6,
  added: 7,
  previousLog: 9,
} as const;

export interface Manifest {
  /** The live tables by file number. */
  readonly tables: ReadonlyMap<number, TableEntry>;
  /**
   * The oldest write-ahead log that has not been flushed to a table and must therefore exist, or 0 if there is none
   * yet.
   */
  readonly firstLog: number;
  /**
   * The last sequence number in the manifest. The oldest live write-ahead log must start at or below this number plus
   * one.
   */
  readonly lastSequence: number;
  /** Files with this or a higher number were created after the manifest's last edit. */
  readonly nextFile: number;
  /** Returns true if the write-ahead log with this number has not been flushed to a table yet. */
  isLive(log: number): boolean;
}

export interface TableEntry {
  readonly level: number;
  readonly bytes: number;
  /** The smallest and largest user keys. */
  readonly smallest: Buffer;
  readonly largest: Buffer;
  /** The smallest internal key, including its trailer. It uniquely identifies the table. */
  readonly first: Buffer;
}

/**
 * Returns undefined if there is no database yet, or CURRENT is missing or invalid.
 * @throws UnreadableFile
 */
export async function readManifest(directory: string): Promise<Manifest | undefined> {
  const name = await currentManifest(path.join(directory, CURRENT));
  return name === undefined ? undefined : await readManifestFile(path.join(directory, name));
}

/** Returns the manifest name stored in a CURRENT file, or undefined if the file is missing or invalid. */
export async function currentManifest(file: string): Promise<string | undefined> {
  const [name = '', rest] = (await readFile(file, 'latin1').catch(() => '')).split('\n');
  return rest === '' && numberOf('manifest', name) !== undefined ? name : undefined;
}

/** @throws UnreadableFile */
export function readManifestFile(file: string): Promise<Manifest> {
  return new ManifestReader(file).read();
}

/** Incrementally reads a manifest that a running database may be appending to. */
export class ManifestReader {
  private readonly name: string;
  private readonly state: State;
  /** The end offset of the last version edit read. */
  end = 0;
  private size = -1;

  constructor(private readonly file: string) {
    this.name = path.basename(file);
    this.state = new State(this.name);
  }

  /** The live tables as of the last read(). */
  get tables(): Iterable<TableEntry> {
    return this.state.tables.values();
  }

  /**
   * Returns the current state, reading only what was appended since the last call.
   * @throws UnreadableFile
   */
  async read(): Promise<Manifest> {
    if (this.size === (await sizeOf(this.file))) return this.state;
    const { end, size, fault } = await this.readAppended();
    if (size < this.end) throw new UnreadableFile(`database file ${this.name} was truncated to ${size} bytes`);
    this.end = end;
    if (fault && (!fault.torn || fault.followed))
      throw new UnreadableFile(`database file ${this.name} is corrupt at byte ${fault.at}`);
    if (!this.state.isComplete) throw new UnreadableFile(`database file ${this.name} ends after ${size} bytes`);
    this.size = size;
    return this.state;
  }

  private async readAppended(): Promise<LogExtent> {
    const visit = (record: Buffer): boolean => {
      this.state.applyEdit(new ByteReader(record));
      return true;
    };
    try {
      return await readLogFile(this.file, { keep: Number.MAX_SAFE_INTEGER, from: this.end }, visit);
    } catch (error) {
      if (!isMissing(error)) throw error;
      throw new UnreadableFile(`database file ${this.name} is missing`);
    }
  }
}

async function sizeOf(file: string): Promise<number | undefined> {
  return (await stat(file).catch(() => undefined))?.size;
}

/** The result of applying all version edits read so far. */
class State implements Manifest {
  readonly tables = new Map<number, TableEntry>();
  firstLog = 0;
  lastSequence = 0;
  nextFile = 0;
  private previousLog = 0;
  /** Required fields not seen yet. The first version edit may list only the tables. */
  private readonly missing = new Set<number>([Tag.log, Tag.nextFile, Tag.sequence]);

  constructor(private readonly name: string) {}

  get isComplete(): boolean {
    return this.missing.size === 0;
  }

  isLive(log: number): boolean {
    return log >= this.firstLog || log === this.previousLog;
  }

  applyEdit(applyEdit: ByteReader): void {
    const added: [number, TableEntry][] = [];
    while (!applyEdit.ended) {
      const tag = applyEdit.varint();
      this.missing.delete(tag);
      switch (tag) {
        case Tag.comparator:
          applyEdit.text();
          break;
        case Tag.log:
          this.firstLog = applyEdit.varint();
          break;
        case Tag.previousLog:
          this.previousLog = applyEdit.varint();
          break;
        case Tag.sequence:
          this.lastSequence = applyEdit.varint();
          break;
        case Tag.nextFile:
          this.nextFile = applyEdit.varint();
          break;
        case Tag.compaction:
          applyEdit.varint();
          applyEdit.text();
          break;
        case Tag.deleted:
          applyEdit.varint();
          this.tables.delete(applyEdit.varint());
          break;
        case Tag.added: {
          const level = applyEdit.varint();
          const number = applyEdit.varint();
          const bytes = applyEdit.varint();
          const first = applyEdit.text();
          added.push([number, { level, bytes, first, smallest: userKey(first), largest: userKey(applyEdit.text()) }]);
          break;
        }
        default:
          throw new UnreadableFile(`database file ${this.name} has an unknown tag ${tag}`);
      }
    }
    // Apply additions last, because one edit both deletes and adds a table that moves to another level.
    for (const [number, range] of added) this.tables.set(number, range);
  }
}

/** Strips the trailer from an internal key. */
function userKey(key: Buffer): Buffer {
  return key.subarray(0, Math.max(0, key.length - KEY_TRAILER_BYTES));
}
