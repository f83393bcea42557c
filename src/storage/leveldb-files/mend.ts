/**
 * Puts right what can be put right before LevelDB opens its files. First it finds out all of it, and only when that leads to a database that is whole, or
 * was whole once, it changes something.
 */
import { copyFile, link, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { replaceFile } from '../../base/replace-file.js';
import { syncDirectory } from '../../base/sync-directory.js';
import { readLogFile } from './log-file.js';
import { currentManifest, type Manifest, readManifestFile } from './manifest.js';
import { CURRENT, nameOf, numbered } from './names.js';
import { SecondNames } from './second-names.js';
import { NOTE, readNote } from './synced-lengths.js';
import { hasCode, isMissing, UnreadableFile } from './unreadable.js';
import { filesOf, liveTables, verifyTables } from './verify.js';
import { type LogPrefix, readPrefix } from './write-ahead.js';

/** What was replaced or left out, until a later start has found all well. */
const ASIDE = 'aside';
/** Tells starts that come before the first synced write of the loss that this one found. */
const LOST = 'lost';

/** What a start would do with a directory. */
export interface Examination {
  /** The manifest that counts. */
  readonly manifest: FoundManifest;
  /** Logs whose names are missing, or are now those of lesser files, and have a second one. */
  readonly restorable: readonly string[];
  /** The logs that are not in tables yet, by number. */
  readonly logs: readonly number[];
  readonly prefix: LogPrefix;
}

/** Changes nothing. @throws UnreadableFile when there is no way to a database that is, or was, whole */
export async function examine(directory: string): Promise<Examination> {
  const synced = await readNote(directory);
  const links = new SecondNames(directory);
  const [names, seconds] = [await readdir(directory), await links.list()];
  const tables = filesOf(directory, 'table', names);
  const allLogs = numbered('log', [...new Set([...names, ...seconds])]);
  const found = await findManifest(directory, names, { tables, logs: allLogs });
  const { manifest } = found;
  const restorable: string[] = [];
  const logs = new Map<number, string>();
  for (const [number, name] of allLogs) {
    if (!manifest.isLive(number)) continue;
    const file = path.join(directory, name);
    const isLesser = (await wholeBytes(file)) < (await wholeBytes(links.of(name)));
    if (isLesser) restorable.push(name);
    logs.set(number, isLesser ? links.of(name) : file);
  }
  const prefix = await readPrefix(logs, manifest, synced);
  await verifyTables(liveTables(manifest, tables));
  return { manifest: found, restorable, logs: [...logs.keys()], prefix };
}

/** Whoever calls it has the directory's lock. @throws UnreadableFile as examine does, and has changed nothing then */
export async function mend(directory: string): Promise<void> {
  const { manifest, restorable, logs, prefix } = await examine(directory);
  const links = new SecondNames(directory);
  if (prefix.loss !== undefined) {
    await writeFile(path.join(directory, LOST), prefix.loss, { mode: 0o600, flush: true });
    await syncDirectory(directory);
    await keepUnlisted(directory, manifest.manifest);
  }
  for (const name of restorable) await links.restore(name);
  const file = path.join(directory, manifest.name);
  if (manifest.from === 'second name') await links.restore(manifest.name);
  if (manifest.from === 'copy') await replaceFile(file, await readFile(links.copyOf(manifest.name)));
  const current = path.join(directory, CURRENT);
  if ((await currentManifest(current)) !== manifest.name) await replaceFile(current, `${manifest.name}\n`);
  if (prefix.cut) {
    const { log, at } = prefix.cut;
    // The last one first: what is left has no gap at any moment.
    for (const later of logs.filter((number) => number > log).reverse()) await putAside(directory, later, undefined);
    await putAside(directory, log, at);
  }
  // It tells of what is lost. The loss itself is noted.
  if (prefix.loss !== undefined) await rm(path.join(directory, NOTE), { force: true });
  await syncDirectory(directory);
}

/** What an earlier start or this one has found to be lost, until the store has written that it knows. */
export async function readLoss(directory: string): Promise<string | undefined> {
  return readFile(path.join(directory, LOST), 'utf8').catch((error: unknown) => {
    if (isMissing(error)) return undefined;
    throw error;
  });
}

export function forgetLoss(directory: string): Promise<void> {
  return rm(path.join(directory, LOST), { force: true });
}

/** All is well: nobody needs any more what was put aside. */
export function forgetAside(directory: string): Promise<void> {
  return rm(path.join(directory, ASIDE), { recursive: true, force: true });
}

interface FoundManifest {
  readonly name: string;
  readonly manifest: Manifest;
  readonly from: 'name' | 'second name' | 'copy';
}

/** The newest that is named; an older one would bring an earlier state back. */
async function findManifest(
  directory: string,
  names: readonly string[],
  { tables, logs }: { readonly tables: ReadonlyMap<number, string>; readonly logs: ReadonlyMap<number, string> },
): Promise<FoundManifest> {
  const links = new SecondNames(directory);
  const said = [await currentManifest(path.join(directory, CURRENT)), await currentManifest(links.of(CURRENT))];
  const name = newest(said.filter((one) => one !== undefined)) ?? (await newestWhole(directory, names));
  if (name === undefined) throw new UnreadableFile(`the database's files ${CURRENT} and MANIFEST are missing`);
  const places = [
    ['name', path.join(directory, name)],
    ['second name', links.of(name)],
    ['copy', links.copyOf(name)],
  ] as const;
  let withoutLog: FoundManifest | undefined;
  let first: UnreadableFile | undefined;
  for (const [from, file] of places) {
    try {
      const manifest = await readManifestFile(file);
      liveTables(manifest, tables);
      const found = { name, manifest, from };
      // One that was cut names a log that is in a table since.
      if (manifest.firstLog === 0 || logs.has(manifest.firstLog)) return found;
      withoutLog ??= found;
    } catch (error) {
      if (!(error instanceof UnreadableFile)) throw error;
      first ??= error;
    }
  }
  if (withoutLog) return withoutLog;
  throw first;
}

function newest(manifests: readonly string[]): string | undefined {
  return [...numbered('manifest', manifests).values()].at(-1);
}

/** LevelDB deletes all but one. When it was ended before that, both fit, unless the newer one is not complete. */
async function newestWhole(directory: string, names: readonly string[]): Promise<string | undefined> {
  for (const name of [...numbered('manifest', names).values()].reverse()) {
    const manifest = await readManifestFile(path.join(directory, name)).catch((error: unknown) => {
      if (!(error instanceof UnreadableFile)) throw error;
    });
    if (manifest) return name;
  }
  return undefined;
}

/** How much of a log can be read; -1: it is not there. */
async function wholeBytes(file: string): Promise<number> {
  try {
    return (await readLogFile(file, { keep: 0 }, () => true)).end;
  } catch (error) {
    if (isMissing(error)) return -1;
    throw error;
  }
}

/** Leaves the first `keep` bytes of a log; undefined: not even its name. */
async function putAside(directory: string, log: number, keep: number | undefined): Promise<void> {
  const name = nameOf('log', log);
  const file = path.join(directory, name);
  await copyAside(directory, name, path.basename(name, '.log'));
  if (keep === undefined) await rm(file, { force: true });
  else {
    const whole = await readFile(file).catch(() => Buffer.alloc(0));
    await replaceFile(file, whole.subarray(0, keep));
  }
  await new SecondNames(directory).forget(name);
}

/** The database deletes tables that its manifest does not list. After a loss they may be of use. */
async function keepUnlisted(directory: string, { tables }: Manifest): Promise<void> {
  for (const [number, name] of numbered('table', await readdir(directory)))
    if (!tables.has(number)) await copyAside(directory, name, name);
}

async function copyAside(directory: string, name: string, as: string): Promise<void> {
  const [file, aside] = [path.join(directory, name), path.join(directory, ASIDE, as)];
  await mkdir(path.dirname(aside), { recursive: true, mode: 0o700 });
  // An earlier start may have been ended here: the first copy has the most.
  await link(file, aside).catch((error: unknown) => {
    if (!hasCode(error, 'ENOENT', 'EEXIST')) return copyFile(file, aside);
  });
}
