/**
 * Verifies LevelDB's files before LevelDB reads them. What it cannot read in a write-ahead log it drops and goes on with what follows, and of tables
 * it trusts every byte, up to stopping the process on one that makes no sense (its paranoid mode, which refuses, is not offered by the
 * binding). Reads everything once, about a second per GiB; what is read is then in the memory of the operating system for loading the machine.
 */
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { type Manifest, readManifest, type TableEntry } from './manifest.js';
import { CURRENT, type FileKind, nameOf, numbered } from './names.js';
import { SecondNames } from './second-names.js';
import { readNote } from './synced-lengths.js';
import { verifyTable } from './table.js';
import { UnreadableFile } from './unreadable.js';
import { readPrefix } from './write-ahead.js';

/** The files that make up the database. */
export interface LiveFiles {
  /** What is not in tables yet, oldest first. */
  readonly logs: readonly string[];
  readonly tables: readonly LiveTable[];
  /** None that was verified is compressed. */
  readonly plain: boolean;
}

interface LiveTable extends TableEntry {
  readonly file: string;
}

/** Which of the tables are to be verified, when others take care of the rest: every `of`-th one, from `first` on. */
export interface Share {
  readonly first: number;
  readonly of: number;
}

/** While one is reckoned over, others are being read. */
const TABLES_AT_ONCE = 4;

/**
 * @throws UnreadableFile when something is missing or was changed after it was written, and when the database would not leave out all that follows the torn
 * end of a log. That end itself is no damage: it was never synced.
 */
export async function verifyFiles(directory: string, share: Share = { first: 0, of: 1 }): Promise<LiveFiles> {
  // Before the logs: those only grow.
  const synced = await readNote(directory);
  const manifest = await readManifest(directory);
  const names = await readdir(directory).catch(() => []);
  if (!manifest) {
    if (holdsDatabase(names)) throw new UnreadableFile(`the database's file ${CURRENT} is missing or damaged`);
    return { logs: [], tables: [], plain: true };
  }
  const logs = filesOf(directory, 'log', names);
  if (share.first === 0) {
    const { cut, loss } = await readPrefix(logs, manifest, synced);
    if (cut || loss) throw new UnreadableFile(loss ?? `the database's file ${nameOf('log', cut?.log ?? 0)} is torn`);
  }
  const tables = liveTables(manifest, filesOf(directory, 'table', names));
  const plain = await verifyTables(tables, share);
  return { logs: [...logs].filter(([log]) => manifest.isLive(log)).map(([, file]) => file), tables, plain };
}

/**
 * Whether there is, or was, a database: LevelDB would make a new one without a file CURRENT, and delete all others. What it has just begun to make holds
 * nothing yet.
 */
export function holdsDatabase(names: readonly string[]): boolean {
  const ofKind = (kind: FileKind): number[] => [...numbered(kind, names).keys()];
  const some =
    ofKind('log').length > 0 || ofKind('table').length > 0 || ofKind('manifest').some((number) => number > 1);
  return some || names.includes(CURRENT) || names.includes(SecondNames.folder);
}

/** The files of a kind by number, the smallest first. */
export function filesOf(directory: string, kind: FileKind, names: readonly string[]): ReadonlyMap<number, string> {
  return new Map([...numbered(kind, names)].map(([number, name]) => [number, path.join(directory, name)]));
}

/** Others are left over from a crash: not complete, and not read by anyone. @throws UnreadableFile */
export function liveTables({ tables }: Manifest, files: ReadonlyMap<number, string>): readonly LiveTable[] {
  return [...tables].map(([number, entry]) => {
    const file = files.get(number);
    if (file === undefined) throw new UnreadableFile(`the database's file ${nameOf('table', number)} is missing`);
    return { ...entry, file };
  });
}

/** Returns whether none is compressed. @throws UnreadableFile */
export async function verifyTables(tables: readonly LiveTable[], share: Share = { first: 0, of: 1 }): Promise<boolean> {
  let plain = true;
  const due = tables.filter((_, at) => at % share.of === share.first).values();
  const verifyInTurn = async (): Promise<void> => {
    for (const table of due) plain = (await verifyTable(table.file, table)) && plain;
  };
  await Promise.all(Array.from({ length: TABLES_AT_ONCE }, verifyInTurn));
  return plain;
}
