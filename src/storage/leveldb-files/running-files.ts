/** Monitors the files of a running database, and restores deleted or truncated ones where possible. */
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { replaceFile } from '../../base/system/replace-file.js';
import { HardLinks } from './hard-links.js';
import { readLogFile } from './log-file.js';
import { currentManifest, type Manifest, ManifestReader } from './manifest.js';
import { ManifestCopy } from './manifest-copy.js';
import { CURRENT, filesByNumber, nameOf } from './names.js';
import { SyncMarker } from './sync-marker.js';
import { isMissing, UnreadableFile } from './unreadable.js';

/** The result of one check. */
export interface CheckResult {
  /** The files that were missing or replaced and have been restored. */
  readonly restored: readonly string[];
  /** The write-ahead log that was truncated, if any. Its data is only in the memtable, which must be flushed. */
  readonly cut: string | undefined;
}

export class RunningFiles {
  /** The log checked last, and the offset of its last verified record. */
  private seen = { log: 0, last: 0 };
  /** True if the manifest was restored between two checks, which the next one reports. */
  private hasRestoredManifest = false;

  private constructor(
    private readonly directory: string,
    private readonly links: HardLinks,
    readonly note: SyncMarker,
    private readonly manifestName: string,
    readonly manifest: ManifestReader,
    private readonly manifestCopy: ManifestCopy,
  ) {}

  /** Call this right after LevelDB has opened, when it has just created a new log and a new manifest. */
  static async open(directory: string): Promise<RunningFiles> {
    const links = new HardLinks(directory);
    const name = await currentManifest(path.join(directory, CURRENT));
    if (name === undefined) throw new UnreadableFile(`database file ${CURRENT} is missing`);
    await links.create(name);
    await links.copyCurrent(name);
    const note = await SyncMarker.open(directory, links);
    const file = path.join(directory, name);
    const manifest = new ManifestReader(file);
    const copy = new ManifestCopy(file, links.copyOf(name));
    await copy.follow();
    const running = new RunningFiles(directory, links, note, name, manifest, copy);
    // Remove stale hard links, which could otherwise restore an earlier state.
    await running.removeStaleLinks(await manifest.read());
    return running;
  }

  /** @throws UnreadableFile if data has been lost */
  async check(): Promise<CheckResult> {
    const names = await readdir(this.directory);
    const restored: string[] = [];
    const wasRestored = (await this.restore(this.manifestName)) || this.hasRestoredManifest;
    this.hasRestoredManifest = false;
    if ((await this.manifestCopy.follow()) || wasRestored) restored.push(this.manifestName);
    if ((await currentManifest(path.join(this.directory, CURRENT))) !== this.manifestName) {
      await replaceFile(path.join(this.directory, CURRENT), `${this.manifestName}\n`);
      restored.push(CURRENT);
    }
    await this.checkTables(names);
    const log = nameOf('log', this.note.current.number);
    const state = await this.checkLog(log);
    if (state === 'restored') restored.push(log);
    await this.note.ensureMarker();
    await this.removeCopiedLinks();
    return { restored, cut: state === 'cut' ? log : undefined };
  }

  /** Removes the hard links of obsolete logs, and returns the number of logs that still have one. */
  async releaseObsoleteLogs(): Promise<number> {
    // Leave a damaged manifest to check(), which repairs and reports it.
    if (await this.links.isIntact(this.manifestName)) {
      if (await this.manifestCopy.follow()) this.hasRestoredManifest = true;
      await this.removeCopiedLinks();
    }
    return filesByNumber('log', await this.links.list()).size;
  }

  /** Removes a log's hard link only once the manifest copy also shows that the log is obsolete. */
  private async removeCopiedLinks(): Promise<void> {
    const manifest = await this.manifest.read();
    if (this.manifestCopy.length >= this.manifest.end) await this.removeStaleLinks(manifest);
  }

  async close(): Promise<void> {
    // The database is closed, so this copy of the manifest is final.
    await this.manifestCopy.follow().catch(() => undefined);
    await this.note.close();
  }

  /**
   * Restores a file from its hard link if necessary, and returns true if it did.
   * @throws UnreadableFile if the file cannot be restored
   */
  private async restore(name: string): Promise<boolean> {
    if (await this.links.isIntact(name)) return false;
    if (await this.links.restore(name)) return true;
    throw new UnreadableFile(`database file ${name} was deleted`);
  }

  /**
   * Checks that no table file listed in the manifest has been deleted.
   * @param names the directory listing. It must predate reading the manifest, so that obsolete tables are not reported.
   */
  private async checkTables(names: readonly string[]): Promise<void> {
    const there = filesByNumber('table', names);
    for (const table of [...(await this.manifest.read()).tables.keys()]) {
      if (there.has(table)) continue;
      const name = nameOf('table', table);
      // Check again: the table may be newer than the directory listing, or have become obsolete since the manifest was
      // read.
      const found = await stat(path.join(this.directory, name)).catch(asMissing);
      if (!found && (await this.manifest.read()).tables.has(table))
        throw new UnreadableFile(`database file ${name} was deleted`);
    }
  }

  private async checkLog(name: string): Promise<'intact' | 'restored' | 'cut'> {
    const { number, length } = this.note.current;
    const isLive = async (): Promise<boolean> => (await this.manifest.read()).isLive(number);
    if (!(await isLive())) return 'intact';
    const isPresent = await this.links.isIntact(name);
    if (isPresent && !(await this.isTruncated(number, length))) return 'intact';
    // LevelDB itself may have deleted the log after flushing it to a table.
    if (!(await isLive())) return 'intact';
    return !isPresent && (await this.links.restore(name)) ? 'restored' : 'cut';
  }

  private async isTruncated(log: number, length: number): Promise<boolean> {
    const file = path.join(this.directory, nameOf('log', log));
    const from = this.seen.log === log ? this.seen.last : 0;
    const found = await readLogFile(file, { keep: 0, from, truncationOnly: true }, () => true).catch(asMissing);
    if (!found) return true;
    const { last, size, fault } = found;
    this.seen = { log, last };
    return size < length || (fault !== undefined && (!fault.torn || fault.followed));
  }

  private async removeStaleLinks(manifest: Manifest): Promise<void> {
    const names = await this.links.list();
    for (const [log, name] of filesByNumber('log', names)) if (!manifest.isLive(log)) await this.links.remove(name);
    for (const name of filesByNumber('manifest', names).values())
      if (name !== this.manifestName) await this.links.remove(name);
  }
}

function asMissing(error: unknown): undefined {
  if (isMissing(error)) return undefined;
  throw error;
}
