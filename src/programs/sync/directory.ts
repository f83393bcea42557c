/**
 * A directory whose files all change in one rename (see layout.ts). The directory itself is never replaced, so it can
 * be a mount point and contain other files.
 */

import { randomBytes } from 'node:crypto';
import { chmod, lstat, readdir, readlink, rename, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { makeDirectory } from '../../base/system/make-directory.js';
import { platform } from '../../base/system/platform.js';
import { syncDirectory } from '../../base/system/sync-directory.js';
import { errorMessage } from '../../base/thrown.js';
import type { Documents } from '../../client/binding/document-tree.js';
import { LocalFile, readLocalFile, type Stored } from '../../client/binding/local-file.js';
import type { ConfigDocument } from '../../client/config/document.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { type Files, filesOf, topLevelNames } from './file-paths.js';
import { findDifference, isIntact, removeGeneration, updatePermissions, writeGeneration } from './generation.js';
import {
  currentLink,
  generationName,
  isInternal,
  linkTarget,
  oldStateName,
  previousLink,
  setLink,
  stateName,
} from './layout.js';
import { convertOldLayout, keepOldLink, oldCurrentLink, oldReadersMs } from './old-layout.js';
import { isCustom, type Permissions } from './permissions.js';
import { Rejection } from './rejection.js';

export interface PrefixScope {
  readonly namespace: string;
  readonly prefix: string;
}

type Release = () => Promise<void>;

const lockName = `${stateName}/lock`;
const stagedName = `${stateName}/staged`;
/** LevelDB reports only the text of an error. */
const diskFull = /No space left on device|quota exceeded/i;
const hostProblem = /read-only file system|too many open files|file system does not support/i;

export class SyncDirectory {
  private release: Release | undefined;
  private hasOldLink = false;
  /** The files of the generations on disk, so that a change reads no manifest. */
  private readonly generations = new Map<string, Files>();
  /** The files that the last install() has hard-linked instead of writing them. */
  private shared: ReadonlySet<string> = new Set();

  private constructor(
    /** The absolute path. */
    readonly path: string,
    private readonly scope: PrefixScope,
    private readonly warn: (message: string) => void,
    private readonly permissions: Permissions,
    private readonly commands: readonly (string | undefined)[],
  ) {}

  /**
   * Creates the directory if necessary, and locks it.
   * @param commands the commands and arguments that may name paths in it
   */
  static async open(
    given: string,
    scope: PrefixScope,
    warn: (message: string) => void,
    permissions: Permissions = {},
    commands: readonly (string | undefined)[] = [],
  ): Promise<SyncDirectory> {
    if (!platform.canReplaceSymlinks)
      throw new CommandError('files cannot be synced on Windows, which cannot switch a symlink atomically: use WSL');
    const directory = new SyncDirectory(path.resolve(given), scope, warn, permissions, commands);
    try {
      await directory.lock();
    } catch (error) {
      await directory.unlock();
      // Locking needs disk space, but reading the last good files does not. Each change tries to lock again.
      if (!diskFull.test(errorMessage(error)) || (await directory.target(currentLink)) === undefined) throw error;
      warn(`${errorMessage(error)}; using the last good files`);
    }
    return directory;
  }

  async unlock(): Promise<void> {
    await this.release?.();
    this.release = undefined;
  }

  /** Prepares for a change. Returns true if the directory had been deleted, and was created again. */
  async recreate(): Promise<boolean> {
    const wasDeleted = !(await this.isDirectory(lockName));
    if (wasDeleted) {
      this.generations.clear();
      await this.unlock();
    }
    if (!this.release) await this.lock();
    if (wasDeleted) this.warn(`${this.at(stateName)} was deleted; restoring the files`);
    return wasDeleted;
  }

  /**
   * Restores the last committed files after a crash or a manual edit, and returns their documents. If `changed` is true, the
   * program may have loaded other files: reload it, then call commit().
   */
  async recover(): Promise<{ readonly stored: Stored | undefined; readonly changed: boolean }> {
    const interrupted = await this.revert();
    const current = await this.target(currentLink);
    const stored = current === undefined ? undefined : await this.manifest(current, this.warn).load();
    if (current === undefined || !stored) return { stored, changed: false };
    const files = filesOf(stored.documents, this.scope.prefix);
    this.generations.set(current, files);
    const obstacle = await this.findObstacles(files);
    if (obstacle) this.warn(obstacle.message);
    if (await isIntact(this.at(current), files)) {
      await updatePermissions(this.at(current), files, this.permissions);
      await this.switchTo(current);
      if (!interrupted && this.release) await this.commit();
      return { stored, changed: interrupted };
    }
    this.warn(`files in ${this.path} were modified or removed; restoring them`);
    await this.install(stored);
    // A revert must not bring the damaged files back.
    await setLink(this.path, previousLink, await readlink(this.at(currentLink)));
    return { stored, changed: true };
  }

  /**
   * Verifies that the documents can be installed, and runs `check` on a temporary copy of the future directory.
   * @throws Rejection
   */
  async check(documents: Documents, check: ((staged: string) => Promise<void>) | undefined): Promise<void> {
    const files = filesOf(documents, this.scope.prefix);
    const obstacle = await this.findObstacles(files);
    if (obstacle) throw obstacle;
    if (!check) return;
    const staged = this.at(stagedName);
    const names = topLevelNames(files);
    try {
      await writeGeneration(staged, files, { durable: false, permissions: this.permissions });
      // The documents may refer to their neighbors, as nginx.conf does to mime.types.
      for (const name of await this.foreignNames())
        if (!names.has(name)) await symlink(this.at(name), path.join(staged, name));
      await check(staged);
    } finally {
      await rm(staged, { recursive: true, force: true });
    }
  }

  /** Makes the documents visible. Until commit(), revert() or a restart undoes this. */
  async install(stored: Stored): Promise<void> {
    const generation = `..gen-${randomBytes(6).toString('hex')}`;
    const current = await this.target(currentLink);
    const before = await this.filesIn(current);
    // A document that has become a secret needs a new, private file.
    const existing = (name: string, { secret }: ConfigDocument): string | undefined =>
      before.get(name)?.secret === secret ? this.at(before.has(name) ? linkTarget(name) : name) : undefined;
    const existingDirectory = (name: string): string =>
      this.at([...before.keys()].some((file) => file.startsWith(`${name}/`)) ? linkTarget(name) : name);
    try {
      const files = filesOf(stored.documents, this.scope.prefix);
      this.shared = await writeGeneration(this.at(stagedName), files, {
        durable: true,
        permissions: this.permissions,
        existing,
        existingDirectory,
      });
      await this.saveManifest(generation, stored);
      this.generations.set(generation, files);
      await rename(this.at(stagedName), this.at(generation));
      await setLink(this.path, previousLink, (await this.target(previousLink)) ?? current ?? generation);
      await this.switchTo(generation);
    } catch (error) {
      await rm(this.at(stagedName), { recursive: true, force: true });
      await this.revert();
      await this.commit();
      throw error;
    }
  }

  /** Undoes an uncommitted install(). Returns false if there is none. */
  async revert(): Promise<boolean> {
    const previous = await this.target(previousLink);
    if (previous !== undefined) await this.switchTo(previous);
    return previous !== undefined;
  }

  /** Marks the visible files as good, and removes the others. That notifies programs that watch a replaced file. */
  async commit(): Promise<void> {
    const current = await this.target(currentLink);
    await rm(this.at(previousLink), { force: true });
    await syncDirectory(this.at(stateName));
    if (current !== undefined) await this.adopt(current);
    const names = [...(await readdir(this.path)), ...(await readdir(this.at(stateName)))];
    const obsolete = names
      .map((name) => name.replace(/\.json.*/, ''))
      .filter((name) => generationName.test(name) && name !== current);
    if (this.hasOldLink && obsolete.length > 0) await sleep(oldReadersMs);
    for (const generation of new Set(obsolete))
      await this.remove(generation).catch((error) => this.warn(`cannot remove old files: ${errorMessage(error)}`));
  }

  /** Records new versions or releases of the visible documents, whose content has not changed. */
  async remember(stored: Stored): Promise<void> {
    const current = await this.target(currentLink);
    if (current !== undefined && this.release) await this.saveManifest(current, stored);
  }

  /** Saves documents that the cluster has lost, where no cleanup removes them. Returns the file's path. */
  async keepLost(documents: Documents, revision: number): Promise<string> {
    const name = `lost-${revision}`;
    await this.saveManifest(name, { documents, holds: [] });
    return this.manifestPath(name);
  }

  private async lock(): Promise<void> {
    try {
      const created = await makeDirectory(this.at(stateName), 0o755);
      // The umask must not lock out the users that the options let in.
      if (created !== undefined && isCustom(this.permissions))
        for (let at = this.path; at.length >= created.length; at = path.dirname(at)) await chmod(at, 0o755);
      this.release = await this.lockState(stateName);
      if (await this.isDirectory(`${oldStateName}/lock`)) {
        await (await this.lockState(oldStateName))();
        await convertOldLayout(this.path);
        this.warn(
          `converted ${this.path} to the layout of a ConfigMap volume; unless a program reads through ${oldCurrentLink}, remove ${this.at(oldStateName)}, so that loaders find each file once`,
        );
      }
      this.hasOldLink = await keepOldLink(this.path, this.commands);
    } catch (error) {
      throw error instanceof CommandError
        ? error
        : new CommandError(`cannot sync into ${this.path}: ${errorMessage(error)}`);
    }
  }

  private async lockState(name: string): Promise<Release> {
    const stats = await lstat(this.at(name));
    if (!stats.isDirectory() || stats.uid !== process.geteuid?.())
      throw new Error(`${this.at(name)} is a symlink or belongs to another user; remove it, or run as its owner`);
    // Loaded on demand, so that `quorate run` needs LevelDB only with --sync.
    const { tryLock } = await import('../../base/system/directory-lock.js');
    const lock = this.at(`${name}/lock`);
    const release = await tryLock(lock).catch((cause: unknown) => {
      if ([diskFull, hostProblem].some((pattern) => pattern.test(errorMessage(cause)))) throw cause;
      throw new Error(
        `its lock is unusable (${errorMessage(cause)}); make sure that no other sync uses the directory, and remove ${lock}, which holds no data`,
      );
    });
    if (release) return release;
    throw new CommandError(
      `another process is already syncing into ${this.path}: stop it, or use another directory`,
      CommandExit.PRECONDITION,
    );
  }

  private async switchTo(generation: string): Promise<void> {
    const names = new Set(await readdir(this.at(generation)));
    const present = new Set(await readdir(this.path));
    // New links dangle until the switch, and obsolete ones after it, so each file opens in exactly one state.
    for (const name of names) if (!present.has(name)) await symlink(linkTarget(name), this.at(name));
    if ((await this.target(currentLink)) !== generation) await setLink(this.path, currentLink, generation);
    for (const name of present) if (!names.has(name) && (await this.owns(name))) await rm(this.at(name));
    await syncDirectory(this.path);
  }

  /** Replaces identical files with symlinks. This waits for the commit, because reverting would delete them. */
  private async adopt(generation: string): Promise<void> {
    const names = new Set(await readdir(this.at(generation)));
    const entries = await readdir(this.path, { withFileTypes: true });
    const candidates = entries.filter((each) => names.has(each.name) && !each.isSymbolicLink());
    const files = await this.filesIn(generation);
    const staged = this.at(stagedName);
    for (const { name } of candidates) {
      if ((await findDifference(this.path, name, files)) !== undefined) continue;
      // A symlink cannot be renamed over a directory.
      if (await this.isDirectory(name)) await rename(this.at(name), staged);
      await setLink(this.path, name, linkTarget(name));
      await rm(staged, { recursive: true, force: true });
    }
  }

  private async target(link: string): Promise<string | undefined> {
    const generation = await readlink(this.at(link)).catch(() => '');
    return generationName.test(generation) && (await this.isDirectory(generation)) ? generation : undefined;
  }

  private async isDirectory(name: string): Promise<boolean> {
    return (await lstat(this.at(name)).catch(() => undefined))?.isDirectory() === true;
  }

  private async remove(generation: string): Promise<void> {
    const files = await this.filesIn(generation);
    this.generations.delete(generation);
    if ((await this.isDirectory(generation)) && !(await removeGeneration(this.at(generation), files, this.shared))) {
      const kept = this.at(generation.replace('..gen', `${stateName}/kept`));
      await rename(this.at(generation), kept);
      this.warn(`files that this sync did not write were moved to ${kept}`);
    }
    for (const name of await readdir(this.at(stateName)))
      if (name.startsWith(`${generation}.json`)) await rm(this.at(`${stateName}/${name}`));
  }

  /** Returns the files that a generation was written with, also if they came from another prefix. */
  private async filesIn(generation: string | undefined): Promise<Files> {
    if (generation === undefined) return new Map();
    const known = this.generations.get(generation);
    if (known) return known;
    const stored = await readLocalFile(this.manifestPath(generation)).catch(() => undefined);
    if (!stored) return new Map();
    const files = filesOf(stored.documents, stored.scope.slice(stored.scope.indexOf('/') + 1));
    this.generations.set(generation, files);
    return files;
  }

  private async foreignNames(): Promise<string[]> {
    const foreign: string[] = [];
    for (const name of await readdir(this.path)) if (!isInternal(name) && !(await this.owns(name))) foreign.push(name);
    return foreign;
  }

  private async owns(name: string): Promise<boolean> {
    return (await readlink(this.at(name)).catch(() => '')) === linkTarget(name);
  }

  private async findObstacles(files: Files): Promise<Rejection | undefined> {
    const names = topLevelNames(files);
    // A copy that followed symlinks has a directory in place of the link.
    const obstacles = (await this.isDirectory(currentLink)) ? [this.at(currentLink)] : [];
    for (const name of await this.foreignNames()) {
      const difference = names.has(name) ? await findDifference(this.path, name, files) : undefined;
      if (difference !== undefined) obstacles.push(this.at(difference));
    }
    if (obstacles.length === 0) return undefined;
    const [were, them] = obstacles.length === 1 ? ['was', 'it'] : ['were', 'them'];
    const message = `${obstacles.join(', ')} ${were} not written by Quorate and will not be replaced: move ${them} away`;
    return new Rejection(message, { retry: true });
  }

  private manifestPath(generation: string): string {
    return this.at(`${stateName}/${generation}.json`);
  }

  private manifest(generation: string, onFailure: (message: string) => void): LocalFile {
    return new LocalFile(this.manifestPath(generation), this.scope, onFailure);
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

  private at(name: string): string {
    return path.join(this.path, name);
  }
}
