/** Presents the files in a directory as documents. Symlinks are never followed, for reading or writing. */

import { type Dirent, existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { limits } from '../../base/limits.js';
import { makeDirectorySync } from '../../base/system/make-directory.js';
import { replaceFile } from '../../base/system/replace-file.js';
import { errorMessage } from '../../base/thrown.js';
import { checkConfigKey, checkNamespace } from '../../core/model/validate.js';
import { documentPrefix } from '../parse.js';
import { FileNames, fitsInPath, isIgnoredFile, nameOfFile } from './file-names.js';

export class Folder {
  /** Relative file paths, keyed by document name. */
  readonly files = new Map<string, string>();
  /** A message for each file that is skipped because it is not meant to be a document. */
  readonly skipped: string[] = [];
  /** A message for each file that looks like a document but is invalid. */
  readonly errors: string[] = [];
  /** The relative paths of hidden files and editor backups. */
  readonly ignored: string[] = [];
  /** The relative paths of symlinks and other entries that are not regular files. */
  readonly irregular: string[] = [];
  /** Names that the directory cannot represent. Documents at or under these names do not count as locally deleted. */
  private readonly blocked = new Set<string>();
  private readonly names = new FileNames();

  /** @param prefix the prefix of all document names in the directory; empty, or ending with a slash */
  constructor(
    private readonly directory: string,
    private readonly prefix: string,
  ) {
    if (existsSync(directory)) this.scan('');
  }

  canHold(name: string): boolean {
    if (this.files.has(name)) return true;
    const parts = name.split('/');
    return (
      fitsInPath(name.slice(this.prefix.length)) &&
      !parts.some((_, i) => this.blocked.has(parts.slice(0, i + 1).join('/')))
    );
  }

  read(name: string): Uint8Array | undefined {
    const file = this.files.get(name);
    return file === undefined ? undefined : readFileSync(this.at(file));
  }

  async write(name: string, value: Uint8Array): Promise<void> {
    const file = this.at(this.files.get(name) ?? this.names.choose(name.slice(this.prefix.length)));
    makeDirectorySync(path.dirname(file));
    await replaceFile(file, value);
  }

  remove(name: string): void {
    const file = this.files.get(name);
    if (file !== undefined) rmSync(this.at(file));
  }

  private at(file: string): string {
    return path.join(this.directory, file);
  }

  private scan(folder: string): void {
    for (const entry of readdirSync(this.at(folder), { withFileTypes: true })) {
      if (isIgnoredFile(entry.name)) {
        this.ignored.push(folder + entry.name);
        continue;
      }
      const file = `${folder}${entry.name}${entry.isDirectory() ? '/' : ''}`;
      this.names.add(file);
      if (entry.isDirectory()) this.scan(file);
      else this.addFile(file, entry);
    }
  }

  private addFile(file: string, entry: Dirent): void {
    const name = this.prefix + nameOfFile(file);
    if (!entry.isFile()) {
      this.blocked.add(name);
      this.irregular.push(file);
      this.skipped.push(
        `skipped ${this.at(file)}: it is ${entry.isSymbolicLink() ? 'a symlink' : 'not a regular file'}`,
      );
    } else if (!name.includes('/')) {
      this.skipped.push(`skipped ${this.at(file)}: it is not in a namespace directory`);
    } else {
      try {
        this.check(name, file);
        this.files.set(name, file);
      } catch (error) {
        this.blocked.add(name);
        this.errors.push(`${this.at(file)} cannot be a document: ${errorMessage(error)}`);
      }
    }
  }

  private check(name: string, file: string): void {
    const { namespace, key } = documentPrefix(name);
    checkNamespace(namespace);
    checkConfigKey(key);
    const duplicate = this.files.get(name);
    if (duplicate !== undefined) throw new Error(`${this.at(duplicate)} already maps to ${name}`);
    if (statSync(this.at(file)).size > limits.configValueBytes)
      throw new Error(`it is larger than ${limits.configValueBytes} bytes`);
  }
}
