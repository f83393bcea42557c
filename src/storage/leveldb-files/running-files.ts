/** The files of a database that runs: whether all that it needs are still there, and what can be put right. */
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { replaceFile } from '../../base/replace-file.js';
import { readLogFile } from './log-file.js';
import { currentManifest, type Manifest, ManifestReader } from './manifest.js';
import { ManifestCopy } from './manifest-copy.js';
import { CURRENT, nameOf, numbered } from './names.js';
import { SecondNames } from './second-names.js';
import { SyncNote } from './sync-note.js';
import { isMissing, UnreadableFile } from './unreadable.js';

/** What a look has found. */
export interface FilesFound {
  /** Names that were missing, or named another file, and are back. */
  readonly restored: readonly string[];
  /** The log that lacks something which only the database still has: it must write it out. */
  readonly cut: string | undefined;
}

export class RunningFiles {
  /** Where the last record of the log begins, as far as it was looked at. */
  private seen = { log: 0, last: 0 };

  private constructor(
    private readonly directory: string,
    private readonly links: SecondNames,
    readonly note: SyncNote,
    private readonly manifestName: string,
    private readonly manifest: ManifestReader,
    private readonly manifestCopy: ManifestCopy,
  ) {}

  /** Of a database that has just been opened: it has made a new log and a new manifest. */
  static async open(directory: string): Promise<RunningFiles> {
    const links = new SecondNames(directory);
    const name = await currentManifest(path.join(directory, CURRENT));
    if (name === undefined) throw new UnreadableFile(`the database's file ${CURRENT} is missing`);
    await links.give(name);
    await links.copyCurrent(name);
    const note = await SyncNote.open(directory, links);
    const file = path.join(directory, name);
    const manifest = new ManifestReader(file);
    const copy = new ManifestCopy(file, links.copyOf(name));
    await copy.follow();
    const running = new RunningFiles(directory, links, note, name, manifest, copy);
    // They would bring an earlier state back.
    await running.forgetOld(await manifest.read());
    return running;
  }

  /** @throws UnreadableFile when something is lost */
  async look(): Promise<FilesFound> {
    const names = await readdir(this.directory);
    const restored: string[] = [];
    const isBack = await this.restore(this.manifestName);
    if ((await this.manifestCopy.follow()) || isBack) restored.push(this.manifestName);
    if ((await currentManifest(path.join(this.directory, CURRENT))) !== this.manifestName) {
      await replaceFile(path.join(this.directory, CURRENT), `${this.manifestName}\n`);
      restored.push(CURRENT);
    }
    await this.lookAtTables(names);
    const log = nameOf('log', this.note.current.number);
    const state = await this.lookAtLog(log);
    if (state === 'restored') restored.push(log);
    await this.note.keepNote();
    const manifest = await this.manifest.read();
    // A log may go when the copy of the manifest says so, too.
    if (this.manifestCopy.length >= this.manifest.end) await this.forgetOld(manifest);
    return { restored, cut: state === 'cut' ? log : undefined };
  }

  async close(): Promise<void> {
    // Nobody writes any more: it is complete.
    await this.manifestCopy.follow().catch(() => undefined);
    await this.note.close();
  }

  /** Whether the name had to be put back. @throws UnreadableFile when that is not possible */
  private async restore(name: string): Promise<boolean> {
    if (await this.links.isIntact(name)) return false;
    if (await this.links.restore(name)) return true;
    throw new UnreadableFile(`the database's file ${name} was deleted`);
  }

  /** @param names as they were before the manifest is read: what is deleted is out of the manifest by then */
  private async lookAtTables(names: readonly string[]): Promise<void> {
    const there = numbered('table', names);
    for (const table of [...(await this.manifest.read()).tables.keys()]) {
      if (there.has(table)) continue;
      const name = nameOf('table', table);
      // It may be newer than the names, or have been deleted since.
      const found = await stat(path.join(this.directory, name)).catch(asMissing);
      if (!found && (await this.manifest.read()).tables.has(table))
        throw new UnreadableFile(`the database's file ${name} was deleted`);
    }
  }

  private async lookAtLog(name: string): Promise<'intact' | 'restored' | 'cut'> {
    const { number, length } = this.note.current;
    const isLive = async (): Promise<boolean> => (await this.manifest.read()).isLive(number);
    if (!(await isLive())) return 'intact';
    const isThere = await this.links.isIntact(name);
    if (isThere && !(await this.isCut(number, length))) return 'intact';
    // It may have been deleted because it is in a table now.
    if (!(await isLive())) return 'intact';
    return !isThere && (await this.links.restore(name)) ? 'restored' : 'cut';
  }

  private async isCut(log: number, length: number): Promise<boolean> {
    const file = path.join(this.directory, nameOf('log', log));
    const from = this.seen.log === log ? this.seen.last : 0;
    const found = await readLogFile(file, { keep: 0, from, cutsOnly: true }, () => true).catch(asMissing);
    if (!found) return true;
    const { last, size, fault } = found;
    this.seen = { log, last };
    return size < length || (fault !== undefined && (!fault.torn || fault.followed));
  }

  private async forgetOld(manifest: Manifest): Promise<void> {
    const names = await this.links.list();
    for (const [log, name] of numbered('log', names)) if (!manifest.isLive(log)) await this.links.forget(name);
    for (const name of numbered('manifest', names).values())
      if (name !== this.manifestName) await this.links.forget(name);
  }
}

function asMissing(error: unknown): undefined {
  if (isMissing(error)) return undefined;
  throw error;
}
