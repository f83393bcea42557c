/**
 * Protects against accidental deletion, such as by a cleanup job for `*.log` files. Keeps hard links to the write-ahead
 * logs and the manifest, and a copy of CURRENT, in a subdirectory under names that such jobs do not match. This is best
 * effort: it is skipped if the disk is full or the file system has no hard links.
 */
import type { Stats } from 'node:fs';
import { link, mkdir, readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { currentManifest } from './manifest.js';
import { CURRENT, numberOf } from './names.js';

export class HardLinks {
  static readonly folder = 'links';
  private readonly folder: string;

  constructor(private readonly directory: string) {
    this.folder = path.join(directory, HardLinks.folder);
  }

  /** Returns the original names of the files that have a hard link. */
  async list(): Promise<string[]> {
    return (await readdir(this.folder).catch(() => [])).map((name) => (/^\d+$/.test(name) ? `${name}.log` : name));
  }

  /** Returns the path of a file's hard link. */
  of(name: string): string {
    return path.join(this.folder, numberOf('log', name) === undefined ? name : path.basename(name, '.log'));
  }

  /** Returns the path of a manifest's backup copy. */
  copyOf(manifest: string): string {
    return path.join(this.folder, `${manifest}.copy`);
  }

  /** Creates a file's hard link, replacing a link that points to another file. */
  async create(name: string): Promise<void> {
    const [file, linkPath] = [path.join(this.directory, name), this.of(name)];
    const [first, other] = await Promise.all([statOf(file), statOf(linkPath)]);
    if (first && other && isSame(first, other)) return;
    try {
      await mkdir(this.folder, { recursive: true, mode: 0o700 });
      await rm(linkPath, { force: true });
      await link(file, linkPath);
    } catch {}
  }

  /**
   * Writes a copy of CURRENT. A hard link would go stale, because LevelDB replaces that file instead of writing to it.
   * @param manifest the manifest name that CURRENT contains
   */
  async copyCurrent(manifest: string): Promise<void> {
    const copy = this.of(CURRENT);
    if ((await currentManifest(copy)) === manifest) return;
    try {
      await mkdir(this.folder, { recursive: true, mode: 0o700 });
      await writeFile(copy, `${manifest}\n`, { mode: 0o600 });
    } catch {}
  }

  /** Returns true if the file exists and has the same inode as its hard link, if it has one. */
  async isIntact(name: string): Promise<boolean> {
    const [file, linkPath] = await Promise.all([statOf(path.join(this.directory, name)), statOf(this.of(name))]);
    return file !== undefined && (linkPath === undefined || isSame(file, linkPath));
  }

  /** Restores a file from its hard link. Returns false if there is no link. */
  async restore(name: string): Promise<boolean> {
    const file = path.join(this.directory, name);
    const draft = path.join(this.folder, 'new');
    await rm(draft, { force: true });
    try {
      await link(this.of(name), draft);
      await rename(draft, file);
      return true;
    } catch {
      return false;
    }
  }

  async remove(name: string): Promise<void> {
    await rm(this.of(name), { force: true });
    await rm(this.copyOf(name), { force: true });
  }
}

function statOf(file: string): Promise<Stats | undefined> {
  return stat(file).catch(() => undefined);
}

function isSame(one: Stats, other: Stats): boolean {
  return one.ino === other.ino && one.dev === other.dev;
}
