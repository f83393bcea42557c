/** The manifest: a log of changes to the set of tables, and of which write-ahead logs are in tables by now. */
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { Bytes } from './bytes.js';
import { type LogExtent, readLogFile } from './log-file.js';
import { CURRENT, numberOf } from './names.js';
import { isMissing, UnreadableFile } from './unreadable.js';

/** What the database adds to a key: a sequence number and a type. */
export const KEY_TRAILER_BYTES = 8;

/** Fields of a change by tag. */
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
  /** The tables that the database consists of, by number. */
  readonly tables: ReadonlyMap<number, TableEntry>;
  /** The oldest write-ahead log that is not in tables yet: it must be there. 0: there is none yet. */
  readonly firstLog: number;
  /** No record of a log that is not in tables yet can have a number above the next one. */
  readonly lastSequence: number;
  /** Whether the write-ahead log of that number is not in tables yet. */
  isLive(log: number): boolean;
}

export interface TableEntry {
  readonly bytes: number;
  /** First and last key as they were given. */
  readonly smallest: Buffer;
  readonly largest: Buffer;
  /** The first key as the table has it: no other table begins with it. */
  readonly first: Buffer;
}

/** Undefined when there is no database yet, or nothing says which manifest counts. @throws UnreadableFile */
export async function readManifest(directory: string): Promise<Manifest | undefined> {
  const name = await currentManifest(path.join(directory, CURRENT));
  return name === undefined ? undefined : await readManifestFile(path.join(directory, name));
}

/** The name that the file holds. */
export async function currentManifest(file: string): Promise<string | undefined> {
  const [name = '', rest] = (await readFile(file, 'latin1').catch(() => '')).split('\n');
  return rest === '' && numberOf('manifest', name) !== undefined ? name : undefined;
}

/** @throws UnreadableFile */
export function readManifestFile(file: string): Promise<Manifest> {
  return new ManifestReader(file).read();
}

/** Reads a manifest to which a running database may append. */
export class ManifestReader {
  private readonly name: string;
  private readonly state: State;
  /** Where the last change ends that was read. */
  end = 0;
  private size = -1;

  constructor(private readonly file: string) {
    this.name = path.basename(file);
    this.state = new State(this.name);
  }

  /** As it is now; only what was appended is read again. @throws UnreadableFile */
  async read(): Promise<Manifest> {
    if (this.size === (await sizeOf(this.file))) return this.state;
    const { end, size, fault } = await this.readOn();
    if (size < this.end) throw new UnreadableFile(`the database's file ${this.name} was cut after ${size} bytes`);
    this.end = end;
    if (fault && (!fault.torn || fault.followed))
      throw new UnreadableFile(`the database's file ${this.name} is damaged at byte ${fault.at}`);
    if (!this.state.isComplete) throw new UnreadableFile(`the database's file ${this.name} ends after ${size} bytes`);
    this.size = size;
    return this.state;
  }

  private async readOn(): Promise<LogExtent> {
    const visit = (record: Buffer): boolean => {
      this.state.change(new Bytes(record));
      return true;
    };
    try {
      return await readLogFile(this.file, { keep: Number.MAX_SAFE_INTEGER, from: this.end }, visit);
    } catch (error) {
      if (!isMissing(error)) throw error;
      throw new UnreadableFile(`the database's file ${this.name} is missing`);
    }
  }
}

async function sizeOf(file: string): Promise<number | undefined> {
  return (await stat(file).catch(() => undefined))?.size;
}

/** What the changes so far add up to. */
class State implements Manifest {
  readonly tables = new Map<number, TableEntry>();
  firstLog = 0;
  lastSequence = 0;
  private previousLog = 0;
  /** The first change may only list the tables. */
  private readonly missing = new Set<number>([Tag.log, Tag.nextFile, Tag.sequence]);

  constructor(private readonly name: string) {}

  get isComplete(): boolean {
    return this.missing.size === 0;
  }

  isLive(log: number): boolean {
    return log >= this.firstLog || log === this.previousLog;
  }

  change(change: Bytes): void {
    const added: [number, TableEntry][] = [];
    while (!change.ended) {
      const tag = change.varint();
      this.missing.delete(tag);
      switch (tag) {
        case Tag.comparator:
          change.text();
          break;
        case Tag.log:
          this.firstLog = change.varint();
          break;
        case Tag.previousLog:
          this.previousLog = change.varint();
          break;
        case Tag.sequence:
          this.lastSequence = change.varint();
          break;
        case Tag.nextFile:
          change.varint();
          break;
        case Tag.compaction:
          change.varint();
          change.text();
          break;
        case Tag.deleted:
          change.varint();
          this.tables.delete(change.varint());
          break;
        case Tag.added: {
          change.varint();
          const number = change.varint();
          const bytes = change.varint();
          const first = change.text();
          added.push([number, { bytes, first, smallest: userKey(first), largest: userKey(change.text()) }]);
          break;
        }
        default:
          throw new UnreadableFile(`the database's file ${this.name} has an unknown entry ${tag}`);
      }
    }
    // A table that moves to another level is deleted and added by one change.
    for (const [number, range] of added) this.tables.set(number, range);
  }
}

/** A key as it was given. */
function userKey(key: Buffer): Buffer {
  return key.subarray(0, Math.max(0, key.length - KEY_TRAILER_BYTES));
}
