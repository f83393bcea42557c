/** Writes, verifies and removes one complete set of files. Symlinks are never followed. */

import { constants, readFile } from 'node:fs';
import { chmod, chown, link, lstat, mkdir, open, readdir, rm, rmdir, unlink } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { makeDirectory } from '../../base/system/make-directory.js';
import { syncDirectory } from '../../base/system/sync-directory.js';
import type { ConfigDocument } from '../../client/config/document.js';
import type { Files } from './file-paths.js';
import { applyPermissions, isCustom, type Permissions } from './permissions.js';

/** For small files, this takes much less CPU time than the version in `fs/promises`, which creates a FileHandle. */
const readBytes = promisify(readFile);

interface WriteOptions {
  readonly durable: boolean;
  readonly permissions: Permissions;
  /** Returns the path of an existing file to keep, with its inode, mode and times, if it has the right content. */
  readonly existing?: (name: string, document: ConfigDocument) => string | undefined;
  /** Returns the path of an existing subdirectory whose mode and owner to keep. */
  readonly existingDirectory?: (name: string) => string;
}

/** Replaces `root` with a new directory that contains the files. Returns the names of those that were kept. */
export async function writeGeneration(root: string, files: Files, options: WriteOptions): Promise<Set<string>> {
  const { durable, permissions } = options;
  await rm(root, { recursive: true, force: true });
  await mkdir(root, { mode: 0o755 });
  const directories = new Set([root]);
  const kept = new Set<string>();
  for (const [name, document] of files) {
    const file = path.join(root, name);
    if (!directories.has(path.dirname(file))) await makeDirectory(path.dirname(file), 0o755);
    for (let at = path.dirname(file); !directories.has(at); at = path.dirname(at)) directories.add(at);
    const isKept = await linkIfEqual(options.existing?.(name, document), file, document);
    if (isKept) kept.add(name);
    if (isKept && !isCustom(permissions)) continue;
    const handle = await (isKept ? openFile(file) : open(file, 'wx', isPrivate(document, permissions) ? 0o600 : 0o644));
    try {
      await applyPermissions(handle, document.secret === true, permissions);
      if (isKept) continue;
      await handle.writeFile(document.value);
      if (durable) await handle.sync();
    } finally {
      await handle.close();
    }
  }
  for (const directory of directories) {
    const existing = directory === root ? undefined : options.existingDirectory?.(path.relative(root, directory));
    // The umask must not lock out the users that the options let in.
    if (isCustom(permissions)) await chmod(directory, 0o755);
    else if (existing !== undefined) await copyAccess(existing, directory);
    if (durable) await syncDirectory(directory);
  }
  return kept;
}

/** Applies options that may have changed since the files were written. */
export async function updatePermissions(root: string, files: Files, permissions: Permissions): Promise<void> {
  for (const [name, { secret = false }] of files) {
    const handle = await openFile(path.join(root, name));
    await applyPermissions(handle, secret, permissions).finally(() => handle.close());
  }
}

export async function isIntact(root: string, files: Files): Promise<boolean> {
  for (const [name, document] of files) if (!(await matches(path.join(root, name), document))) return false;
  return true;
}

/** Returns the first file at or below `name` that is not one of `files`, or has other content. */
export async function findDifference(root: string, name: string, files: Files): Promise<string | undefined> {
  const file = path.join(root, name);
  const document = files.get(name);
  if (document || !(await lstat(file)).isDirectory())
    return document && (await matches(file, document)) ? undefined : name;
  for (const entry of await readdir(file)) {
    const difference = await findDifference(root, `${name}/${entry}`, files);
    if (difference !== undefined) return difference;
  }
  return undefined;
}

/**
 * Removes the files that are still as they were written. Returns false if anything else remains.
 * @param shared the files that were hard-linked with the generation that stays. They need no comparison while that link
 * exists, because it preserves any edit.
 */
export async function removeGeneration(
  root: string,
  files: Files,
  shared: ReadonlySet<string>,
  below = '',
): Promise<boolean> {
  let isEmpty = true;
  for (const entry of await readdir(path.join(root, below), { withFileTypes: true })) {
    const name = below + entry.name;
    const file = path.join(root, name);
    const document = files.get(name);
    if (entry.isDirectory()) isEmpty = (await removeGeneration(root, files, shared, `${name}/`)) && isEmpty;
    else if (shared.has(name) && (await lstat(file)).nlink > 1) await unlink(file);
    else if (document && (await matches(file, document))) await unlink(file);
    else isEmpty = false;
  }
  if (isEmpty) await rmdir(path.join(root, below));
  return isEmpty;
}

/** A subdirectory that was closed to other users must not open up because a document changes. */
async function copyAccess(from: string, to: string): Promise<void> {
  const stats = await lstat(from).catch(() => undefined);
  if (!stats?.isDirectory()) return;
  // Only root can set every owner. The sync itself needs full access, to remove the generation later.
  await chown(to, stats.uid, stats.gid).catch(() => {});
  await chmod(to, (stats.mode & 0o7777) | 0o700);
}

function isPrivate({ secret }: ConfigDocument, { mode }: Permissions): boolean {
  return secret === true || mode !== undefined;
}

function openFile(file: string) {
  return open(file, constants.O_RDONLY | constants.O_NOFOLLOW);
}

async function linkIfEqual(existing: string | undefined, file: string, document: ConfigDocument): Promise<boolean> {
  if (existing === undefined || !(await matches(existing, document))) return false;
  // Some file systems have no hard links.
  return link(existing, file).then(
    () => true,
    () => false,
  );
}

async function matches(file: string, { value }: ConfigDocument): Promise<boolean> {
  const stats = await lstat(file).catch(() => undefined);
  return stats?.isFile() === true && stats.size === value.length && (await readBytes(file)).equals(value);
}
