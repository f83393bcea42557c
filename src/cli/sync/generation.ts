/** Writes, verifies and removes one complete set of files. Symlinks are never followed. */
import { lstat, mkdir, open, readdir, readFile, rm, rmdir } from 'node:fs/promises';
import path from 'node:path';
import { syncDirectory } from '../../base/sync-directory.js';
import type { ConfigDocument } from '../../client/document.js';
import type { Files } from './file-paths.js';

/** Replaces `root` with a new directory that contains the files. */
export async function writeGeneration(root: string, files: Files, { durable }: { durable: boolean }): Promise<void> {
  await rm(root, { recursive: true, force: true });
  await mkdir(root, { mode: 0o755 });
  const directories = new Set([root]);
  for (const [name, { value, secret }] of files) {
    const file = path.join(root, name);
    if (!directories.has(path.dirname(file))) await mkdir(path.dirname(file), { recursive: true, mode: 0o755 });
    for (let at = path.dirname(file); !directories.has(at); at = path.dirname(at)) directories.add(at);
    const handle = await open(file, 'wx', secret ? 0o600 : 0o644);
    try {
      await handle.writeFile(value);
      if (durable) await handle.sync();
    } finally {
      await handle.close();
    }
  }
  if (durable) for (const directory of directories) await syncDirectory(directory);
}

export async function isIntact(root: string, files: Files): Promise<boolean> {
  for (const [name, document] of files) if (!(await matches(path.join(root, name), document))) return false;
  return true;
}

/** Removes the files that are still as they were written. Returns false if anything else remains. */
export async function removeGeneration(root: string, files: Files, below = ''): Promise<boolean> {
  let isEmpty = true;
  for (const entry of await readdir(path.join(root, below), { withFileTypes: true })) {
    const name = below + entry.name;
    const document = files.get(name);
    if (entry.isDirectory()) isEmpty = (await removeGeneration(root, files, `${name}/`)) && isEmpty;
    else if (document && (await matches(path.join(root, name), document))) await rm(path.join(root, name));
    else isEmpty = false;
  }
  if (isEmpty) await rmdir(path.join(root, below));
  return isEmpty;
}

async function matches(file: string, { value }: ConfigDocument): Promise<boolean> {
  const stats = await lstat(file).catch(() => undefined);
  return stats?.isFile() === true && stats.size === value.length && (await readFile(file)).equals(value);
}
