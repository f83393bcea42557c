/**
 * Verifies LevelDB's files before LevelDB reads them. LevelDB silently skips corrupt records in a write-ahead log, and
 * trusts table contents to the point of crashing on a corrupt one. The Node binding does not expose `paranoid_checks`.
 * Verification reads everything once, at about one second per GiB, which also warms the page cache for loading the
 * state machine.
 */
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { HardLinks } from './hard-links.js';
import { type Manifest, readManifest, type TableEntry } from './manifest.js';
import { CURRENT, type FileKind, filesByNumber, nameOf } from './names.js';
import { readMarker } from './synced-lengths.js';
import { verifyTable } from './table.js';
import { UnreadableFile } from './unreadable.js';
import { readPrefix } from './write-ahead.js';

/** The files that make up the database. */
export interface LiveFiles {
  /** The live write-ahead logs, oldest first. */
  readonly logs: readonly string[];
  readonly tables: readonly LiveTable[];
  /** True if none of the verified tables is compressed. */
  readonly plain: boolean;
}

export interface LiveTable extends TableEntry {
  readonly file: string;
}

/** One worker's share of the tables to verify: every `of`th table, starting at `first`. */
export interface WorkerShare {
  readonly first: number;
  readonly of: number;
}

/** Verify several tables concurrently, so that reads overlap with checksum computation. */
const TABLES_AT_ONCE = 4;

/**
 * @throws UnreadableFile if a file is missing or corrupt, or if LevelDB would replay records that follow a torn write.
 * A torn write at the very end of the logs is not corruption, because it was never synced.
 */
export async function verifyFiles(directory: string, share: WorkerShare = { first: 0, of: 1 }): Promise<LiveFiles> {
  // Read the sync marker before the write-ahead logs. The logs can only grow in between, so they never look truncated.
  const synced = await readMarker(directory);
  const manifest = await readManifest(directory);
  const names = await readdir(directory).catch(() => []);
  if (!manifest) {
    if (holdsDatabase(names)) throw new UnreadableFile(`database file ${CURRENT} is missing or corrupt`);
    return { logs: [], tables: [], plain: true };
  }
  const logs = filesOf(directory, 'log', names);
  if (share.first === 0) {
    const { cut, loss } = await readPrefix(logs, manifest, synced);
    if (cut || loss) throw new UnreadableFile(loss ?? `database file ${nameOf('log', cut?.log ?? 0)} has a torn write`);
  }
  const tables = liveTables(manifest, filesOf(directory, 'table', names));
  const plain = await verifyTables(tables, share);
  return { logs: [...logs].filter(([log]) => manifest.isLive(log)).map(([, file]) => file), tables, plain };
}

/**
 * Returns true if the directory has or once had a database. Without a CURRENT file, LevelDB would create a new database
 * and delete the other files. A lone first manifest from an interrupted creation does not count.
 */
export function holdsDatabase(names: readonly string[]): boolean {
  const ofKind = (kind: FileKind): number[] => [...filesByNumber(kind, names).keys()];
  const some =
    ofKind('log').length > 0 || ofKind('table').length > 0 || ofKind('manifest').some((number) => number > 1);
  return some || names.includes(CURRENT) || names.includes(HardLinks.folder);
}

/** Returns the paths of one kind of file, keyed by file number in ascending order. */
export function filesOf(directory: string, kind: FileKind, names: readonly string[]): ReadonlyMap<number, string> {
  return new Map([...filesByNumber(kind, names)].map(([number, name]) => [number, path.join(directory, name)]));
}

/**
 * Returns the tables that the manifest lists. Other table files are incomplete leftovers from a crash and are ignored.
 * @throws UnreadableFile if a listed table is missing
 */
export function liveTables({ tables }: Manifest, files: ReadonlyMap<number, string>): readonly LiveTable[] {
  return [...tables].map(([number, entry]) => {
    const file = files.get(number);
    if (file === undefined) throw new UnreadableFile(`database file ${nameOf('table', number)} is missing`);
    return { ...entry, file };
  });
}

/**
 * Returns true if none of the tables is compressed.
 * @throws UnreadableFile
 */
export async function verifyTables(
  tables: readonly LiveTable[],
  share: WorkerShare = { first: 0, of: 1 },
): Promise<boolean> {
  let plain = true;
  const due = tables.filter((_, at) => at % share.of === share.first).values();
  const verifyInTurn = async (): Promise<void> => {
    for (const table of due) plain = (await verifyTable(table.file, table)) && plain;
  };
  await Promise.all(Array.from({ length: TABLES_AT_ONCE }, verifyInTurn));
  return plain;
}
