/**
 * A directory whose files all change in one rename, like a Kubernetes ConfigMap volume. The directory itself is never
 * replaced, so it can be a mount point and contain other files.
 *
 *   NAME -> .quorate/current/NAME   one symlink for each top-level file or subdirectory
 *   .quorate/current -> gen-ID      the visible generation
 *   .quorate/previous -> gen-ID     the generation to restore; exists only until a switch is committed
 *   .quorate/gen-ID/, gen-ID.json   the files, and the documents that they were written from
 *   .quorate/staged/                files that are being checked or written
 */
import { randomBytes } from 'node:crypto';
import { lstat, mkdir, readdir, readlink, rename, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { platform } from '../../base/platform.js';
import { syncDirectory } from '../../base/sync-directory.js';
import type { Documents } from '../../client/binding/document-tree.js';
import { LocalFile, type Stored } from '../../client/binding/local-file.js';
import { messageOf } from '../../client/errors.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { filesOf, stateName, topLevelNames } from './file-paths.js';
import { isIntact, removeGeneration, writeGeneration } from './generation.js';
import { Rejection } from './rejection.js';

export interface PrefixScope {
  readonly namespace: string;
  readonly prefix: string;
}

const generationName = /^gen-[0-9a-f]{12}$/;

export class SyncDirectory {
  private constructor(
    /** The absolute path. */
    readonly path: string,
    private readonly scope: PrefixScope,
    private readonly warn: (message: string) => void,
    public unlock: () => Promise<void>,
  ) {}

  /** Creates the directory if necessary, and locks it. */
  static async open(given: string, scope: PrefixScope, warn: (message: string) => void): Promise<SyncDirectory> {
    if (!platform.canReplaceSymlinks)
      throw new CommandError('files cannot be synced on Windows, which cannot switch a symlink atomically: use WSL');
    const root = path.resolve(given);
    const state = path.join(root, stateName);
    try {
      await mkdir(state, { recursive: true, mode: 0o755 });
      const stats = await lstat(state);
      if (!stats.isDirectory() || stats.uid !== process.geteuid?.())
        throw new Error(`${state} is a symlink or belongs to another user; remove it, or run as its owner`);
      // Loaded on demand, so that `quorate run` needs LevelDB only with --sync.
      const { tryLock } = await import('../../storage/leveldb-files/lock.js');
      const unlock = await tryLock(path.join(state, 'lock'));
      if (unlock) return new SyncDirectory(root, scope, warn, unlock);
    } catch (error) {
      throw new CommandError(`cannot sync into ${root}: ${messageOf(error)}`);
    }
    throw new CommandError(
      `another process is already syncing into ${root}: stop it, or use another directory`,
      CommandExit.PRECONDITION,
    );
  }

  /** Creates and locks the directory again if it has been deleted since open(). Returns true if it was. */
  async recreate(): Promise<boolean> {
    if (await this.exists('lock')) return false;
    await this.unlock();
    this.unlock = async () => {};
    this.unlock = (await SyncDirectory.open(this.path, this.scope, this.warn)).unlock;
    this.warn(`${this.at()} was deleted; restoring the files`);
    return true;
  }

  /**
   * Restores the last good files after a crash or a manual edit, and returns their documents. If `changed` is true, the
   * program may have loaded other files: reload it, then call commit().
   */
  async recover(): Promise<{ readonly stored: Stored | undefined; readonly changed: boolean }> {
    const interrupted = await this.revert();
    const current = await this.target('current');
    const stored = current === undefined ? undefined : await this.manifest(current, this.warn).load();
    if (current === undefined || !stored) return { stored, changed: false };
    const files = filesOf(stored.documents, this.scope.prefix);
    for (const name of await this.foreignNames())
      if (topLevelNames(files).has(name)) this.warn(this.inTheWay(name).message);
    if (await isIntact(this.at(current), files)) {
      await this.switchTo(current);
      return { stored, changed: interrupted };
    }
    this.warn(`files in ${this.path} were modified or removed; restoring them`);
    await this.install(stored);
    return { stored, changed: true };
  }

  /**
   * Verifies that the documents can be installed, and runs `check` on a temporary copy of the future directory.
   * @throws Rejection
   */
  async check(documents: Documents, check: ((staged: string) => Promise<void>) | undefined): Promise<void> {
    const files = filesOf(documents, this.scope.prefix);
    const names = topLevelNames(files);
    const foreign = await this.foreignNames();
    const blocking = foreign.find((name) => names.has(name));
    if (blocking !== undefined) throw this.inTheWay(blocking);
    if (!check) return;
    const staged = this.at('staged');
    try {
      await writeGeneration(staged, files, { durable: false });
      // The documents may refer to their neighbors, as nginx.conf does to mime.types.
      for (const name of foreign) await symlink(path.join(this.path, name), path.join(staged, name));
      await check(staged);
    } finally {
      await rm(staged, { recursive: true, force: true });
    }
  }

  /** Makes the documents visible. Until commit(), revert() or a restart undoes this. */
  async install(stored: Stored): Promise<void> {
    const generation = `gen-${randomBytes(6).toString('hex')}`;
    try {
      await writeGeneration(this.at('staged'), filesOf(stored.documents, this.scope.prefix), { durable: true });
      await this.saveManifest(generation, stored);
      await rename(this.at('staged'), this.at(generation));
      await this.point('previous', (await this.target('current')) ?? generation);
      await this.switchTo(generation);
    } catch (error) {
      await rm(this.at('staged'), { recursive: true, force: true });
      await this.revert();
      await this.commit();
      throw error;
    }
  }

  /** Undoes an uncommitted install(). Returns false if there is none. */
  async revert(): Promise<boolean> {
    const previous = await this.target('previous');
    if (previous !== undefined) await this.switchTo(previous);
    return previous !== undefined;
  }

  /** Marks the visible files as good, and removes old generations. */
  async commit(): Promise<void> {
    // The previous generation stays, because a reader may have resolved the symlink just before the switch.
    const kept = [await this.target('current'), await this.target('previous')];
    await rm(this.at('previous'), { force: true });
    await syncDirectory(this.at());
    const stems = new Set((await readdir(this.at())).map((name) => name.replace(/\..*/, '')));
    for (const generation of stems)
      if (generationName.test(generation) && !kept.includes(generation))
        await this.remove(generation).catch((error) => this.warn(`cannot remove old files: ${messageOf(error)}`));
  }

  /** Records new versions or releases of the visible documents, whose content has not changed. */
  async remember(stored: Stored): Promise<void> {
    const current = await this.target('current');
    if (current !== undefined) await this.saveManifest(current, stored);
  }

  private async switchTo(generation: string): Promise<void> {
    const names = new Set(await readdir(this.at(generation)));
    const present = new Set(await readdir(this.path));
    // New links dangle until the switch, and obsolete ones after it, so each file opens in exactly one state.
    for (const name of names) if (!present.has(name)) await symlink(linkTarget(name), path.join(this.path, name));
    await this.point('current', generation);
    for (const name of present) if (!names.has(name) && (await this.owns(name))) await rm(path.join(this.path, name));
    await syncDirectory(this.path);
  }

  private async point(link: 'current' | 'previous', generation: string): Promise<void> {
    await rm(this.at('next'), { force: true });
    await symlink(generation, this.at('next'));
    await rename(this.at('next'), this.at(link));
    await syncDirectory(this.at());
  }

  private async target(link: 'current' | 'previous'): Promise<string | undefined> {
    const generation = await readlink(this.at(link)).catch(() => '');
    return generationName.test(generation) && (await this.exists(generation)) ? generation : undefined;
  }

  private async exists(name: string): Promise<boolean> {
    return (await lstat(this.at(name)).catch(() => undefined))?.isDirectory() === true;
  }

  private async remove(generation: string): Promise<void> {
    const stored = await this.manifest(generation, () => {}).load();
    const files = filesOf(stored?.documents ?? new Map(), this.scope.prefix);
    if ((await this.exists(generation)) && !(await removeGeneration(this.at(generation), files))) {
      const kept = this.at(generation.replace('gen', 'kept'));
      await rename(this.at(generation), kept);
      this.warn(`files that this sync did not write were moved to ${kept}`);
    }
    for (const name of await readdir(this.at())) if (name.startsWith(`${generation}.json`)) await rm(this.at(name));
  }

  private async foreignNames(): Promise<string[]> {
    const foreign: string[] = [];
    for (const name of await readdir(this.path)) if (name !== stateName && !(await this.owns(name))) foreign.push(name);
    return foreign;
  }

  private async owns(name: string): Promise<boolean> {
    return (await readlink(path.join(this.path, name)).catch(() => '')) === linkTarget(name);
  }

  private inTheWay(name: string): Rejection {
    const message = `${path.join(this.path, name)} was not written by Quorate and will not be replaced: move it away`;
    return new Rejection(message, { retry: true });
  }

  private manifest(generation: string, onFailure: (message: string) => void): LocalFile {
    return new LocalFile(this.at(`${generation}.json`), this.scope, onFailure);
  }

  private async saveManifest(generation: string, stored: Stored): Promise<void> {
    let failure: string | undefined;
    const manifest = this.manifest(generation, (message) => {
      failure = message;
    });
    manifest.save(stored);
    await manifest.settled();
    if (failure !== undefined) throw new Error(failure);
  }

  private at(name = ''): string {
    return path.join(this.path, stateName, name);
  }
}

function linkTarget(name: string): string {
  return `${stateName}/current/${name}`;
}
