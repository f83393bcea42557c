/**
 * Repairs the data directory before LevelDB opens it. It plans the whole repair first, and changes files only if the
 * result is the current state or an earlier consistent one.
 */
import { copyFile, link, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { replaceFile } from '../../base/system/replace-file.js';
import { syncDirectory } from '../../base/system/sync-directory.js';
import { HardLinks } from './hard-links.js';
import { readLogFile } from './log-file.js';
import { currentManifest, type Manifest, readManifestFile } from './manifest.js';
import { CURRENT, filesByNumber, nameOf } from './names.js';
import { readMarker, SYNC_MARKER } from './synced-lengths.js';
import { hasCode, isMissing, UnreadableFile } from './unreadable.js';
import { filesOf, liveTables, verifyTables } from './verify.js';
import { type LogPrefix, readPrefix } from './write-ahead.js';

/** The quarantine directory for replaced and discarded files. It is deleted once a later start finds no problems. */
export const QUARANTINE = 'aside';
/** The data loss marker. It preserves the loss across restarts until the store has recorded it in a synced write. */
const LOST = 'lost';

/** The repair plan for a data directory. */
export interface RepairPlan {
  /** The manifest to use. */
  readonly manifest: FoundManifest;
  /** Write-ahead logs to restore from their hard links, because the original is missing or shorter. */
  readonly restorable: readonly string[];
  /** The numbers of the live write-ahead logs. */
  readonly logs: readonly number[];
  readonly prefix: LogPrefix;
}

/**
 * Plans a repair without changing anything.
 * @throws UnreadableFile if no consistent state can be recovered
 */
export async function planRepair(directory: string): Promise<RepairPlan> {
  const synced = await readMarker(directory);
  const links = new HardLinks(directory);
  const [names, linked] = [await readdir(directory), await links.list()];
  const tables = filesOf(directory, 'table', names);
  const allLogs = filesByNumber('log', [...new Set([...names, ...linked])]);
  const found = await findManifest(directory, names, { tables, logs: allLogs });
  const { manifest } = found;
  const restorable: string[] = [];
  const logs = new Map<number, string>();
  for (const [number, name] of allLogs) {
    if (!manifest.isLive(number)) continue;
    const file = path.join(directory, name);
    const isShorter = (await readableBytes(file)) < (await readableBytes(links.of(name)));
    if (isShorter) restorable.push(name);
    logs.set(number, isShorter ? links.of(name) : file);
  }
  const prefix = await readPrefix(logs, manifest, synced);
  await verifyTables(liveTables(manifest, tables));
  return { manifest: found, restorable, logs: [...logs.keys()], prefix };
}

/**
 * Repairs the directory. The caller must hold its lock.
 * @throws UnreadableFile if no consistent state can be recovered, in which case nothing was changed
 */
export async function repair(directory: string): Promise<void> {
  const { manifest, restorable, logs, prefix } = await planRepair(directory);
  const links = new HardLinks(directory);
  if (prefix.loss !== undefined) {
    await writeFile(path.join(directory, LOST), prefix.loss, { mode: 0o600, flush: true });
    await syncDirectory(directory);
    await keepUnlisted(directory, manifest.manifest);
  }
  for (const name of restorable) await links.restore(name);
  const file = path.join(directory, manifest.name);
  if (manifest.from === 'hard link') await links.restore(manifest.name);
  if (manifest.from === 'copy') await replaceFile(file, await readFile(links.copyOf(manifest.name)));
  const current = path.join(directory, CURRENT);
  if ((await currentManifest(current)) !== manifest.name) await replaceFile(current, `${manifest.name}\n`);
  if (prefix.cut) {
    const { log, at } = prefix.cut;
    // Remove the newest log first, so that a crash never leaves a gap.
    for (const later of logs.filter((number) => number > log).reverse())
      await quarantineLog(directory, later, undefined);
    await quarantineLog(directory, log, at);
  }
  // Delete the sync marker, whose log lengths include the lost data. The data loss marker now records the loss.
  if (prefix.loss !== undefined) await rm(path.join(directory, SYNC_MARKER), { force: true });
  await syncDirectory(directory);
}

/** Returns the description in the data loss marker, or undefined if there is none. */
export async function readLoss(directory: string): Promise<string | undefined> {
  return readFile(path.join(directory, LOST), 'utf8').catch((error: unknown) => {
    if (isMissing(error)) return undefined;
    throw error;
  });
}

export function deleteLossMarker(directory: string): Promise<void> {
  return rm(path.join(directory, LOST), { force: true });
}

/** Deletes the quarantined files. */
export function deleteQuarantined(directory: string): Promise<void> {
  return rm(path.join(directory, QUARANTINE), { recursive: true, force: true });
}

interface FoundManifest {
  readonly name: string;
  readonly manifest: Manifest;
  readonly from: 'name' | 'hard link' | 'copy';
}

/** Finds the newest manifest that CURRENT or its copy names. An older one would silently restore an earlier state. */
async function findManifest(
  directory: string,
  names: readonly string[],
  { tables, logs }: { readonly tables: ReadonlyMap<number, string>; readonly logs: ReadonlyMap<number, string> },
): Promise<FoundManifest> {
  const links = new HardLinks(directory);
  const named = [await currentManifest(path.join(directory, CURRENT)), await currentManifest(links.of(CURRENT))];
  const name = newest(named.filter((one) => one !== undefined)) ?? (await newestComplete(directory, names));
  if (name === undefined) throw new UnreadableFile(`database files ${CURRENT} and MANIFEST are missing`);
  const candidates = [
    ['name', path.join(directory, name)],
    ['hard link', links.of(name)],
    ['copy', links.copyOf(name)],
  ] as const;
  let withoutLog: FoundManifest | undefined;
  let first: UnreadableFile | undefined;
  for (const [from, file] of candidates) {
    try {
      const manifest = await readManifestFile(file);
      liveTables(manifest, tables);
      const found = { name, manifest, from };
      // A truncated manifest names a log that has since been flushed and deleted, so prefer one whose log exists.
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
  return [...filesByNumber('manifest', manifests).values()].at(-1);
}

/** Returns the newest complete manifest. There can be two if LevelDB was killed before it deleted the old one. */
async function newestComplete(directory: string, names: readonly string[]): Promise<string | undefined> {
  for (const name of [...filesByNumber('manifest', names).values()].reverse()) {
    const manifest = await readManifestFile(path.join(directory, name)).catch((error: unknown) => {
      if (!(error instanceof UnreadableFile)) throw error;
    });
    if (manifest) return name;
  }
  return undefined;
}

/** Returns the length of a log's readable prefix, or -1 if the file does not exist. */
async function readableBytes(file: string): Promise<number> {
  try {
    return (await readLogFile(file, { keep: 0 }, () => true)).end;
  } catch (error) {
    if (isMissing(error)) return -1;
    throw error;
  }
}

/** Quarantines a log and truncates the original to `keep` bytes, or deletes it if `keep` is undefined. */
async function quarantineLog(directory: string, log: number, keep: number | undefined): Promise<void> {
  const name = nameOf('log', log);
  const file = path.join(directory, name);
  await copyToQuarantine(directory, name, path.basename(name, '.log'));
  if (keep === undefined) await rm(file, { force: true });
  else {
    const content = await readFile(file).catch(() => Buffer.alloc(0));
    await replaceFile(file, content.subarray(0, keep));
  }
  await new HardLinks(directory).remove(name);
}

/**
 * Quarantines the tables that the manifest does not list. LevelDB would delete them, but they may help after data loss.
 */
async function keepUnlisted(directory: string, { tables }: Manifest): Promise<void> {
  for (const [number, name] of filesByNumber('table', await readdir(directory)))
    if (!tables.has(number)) await copyToQuarantine(directory, name, name);
}

async function copyToQuarantine(directory: string, name: string, as: string): Promise<void> {
  const [file, aside] = [path.join(directory, name), path.join(directory, QUARANTINE, as)];
  await mkdir(path.dirname(aside), { recursive: true, mode: 0o700 });
  // Keep an existing copy from an interrupted repair, because it is the most complete one.
  await link(file, aside).catch((error: unknown) => {
    if (!hasCode(error, 'ENOENT', 'EEXIST')) return copyFile(file, aside);
  });
}
