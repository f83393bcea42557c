/**
 * Second names (hard links) of the write-ahead logs and the manifest, and a copy of CURRENT, in a folder that no cleaner of `*.log` looks for. A file whose
 * name is deleted is still there under the other one. They are a help only: where there is no room for them, or the file system has no hard links, there are
 * none.
 */
import type { Stats } from 'node:fs';
import { link, mkdir, readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { currentManifest } from './manifest.js';
import { CURRENT, numberOf } from './names.js';

export class SecondNames {
  static readonly folder = 'links';
  private readonly folder: string;

  constructor(private readonly directory: string) {
    this.folder = path.join(directory, SecondNames.folder);
  }

  /** The names of files that have a second one. */
  async list(): Promise<string[]> {
    return (await readdir(this.folder).catch(() => [])).map((name) => (/^\d+$/.test(name) ? `${name}.log` : name));
  }

  /** Where a file is under its second name. */
  of(name: string): string {
    return path.join(this.folder, numberOf('log', name) === undefined ? name : path.basename(name, '.log'));
  }

  /** Where the copy of a manifest is. */
  copyOf(manifest: string): string {
    return path.join(this.folder, `${manifest}.copy`);
  }

  /** Gives a file its second name, and takes that from any other file. */
  async give(name: string): Promise<void> {
    const [file, second] = [path.join(this.directory, name), this.of(name)];
    const [first, other] = await Promise.all([statOf(file), statOf(second)]);
    if (first && other && isSame(first, other)) return;
    try {
      await mkdir(this.folder, { recursive: true, mode: 0o700 });
      await rm(second, { force: true });
      await link(file, second);
    } catch {}
  }

  /** @param manifest the name that CURRENT holds; that file is replaced and not written to, so a second name would keep the old one */
  async copyCurrent(manifest: string): Promise<void> {
    const copy = this.of(CURRENT);
    if ((await currentManifest(copy)) === manifest) return;
    try {
      await mkdir(this.folder, { recursive: true, mode: 0o700 });
      await writeFile(copy, `${manifest}\n`, { mode: 0o600 });
    } catch {}
  }

  /** Whether the name is there, and is that of the same file as the second one, if there is one. */
  async isIntact(name: string): Promise<boolean> {
    const [file, second] = await Promise.all([statOf(path.join(this.directory, name)), statOf(this.of(name))]);
    return file !== undefined && (second === undefined || isSame(file, second));
  }

  /** Puts the name back. False: there is no second one. */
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

  async forget(name: string): Promise<void> {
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
