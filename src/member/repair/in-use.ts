/** Ensures that a data directory is not in use while it is read. */

import type { Stats } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { ExitCode, FatalError } from '../../base/errors.js';
import { openExclusively, platform } from '../../base/system/platform.js';
import { fileFailure } from '../backup/snapshot-error.js';

/**
 * @throws FatalError if a member is running in the directory, because the read would be inconsistent. A running member
 * is detected by its file lock on Linux and Windows, and otherwise by changes to the files.
 */
export async function readUnused<T>(directory: string, read: () => Promise<T>): Promise<T> {
  const before = await listing(directory);
  if (await isOpenExclusively(path.join(directory, 'LOCK'))) throw inUse(directory, '');
  const holder = await lockHolder(path.join(directory, 'LOCK'));
  if (holder !== undefined) throw inUse(directory, ` (process ${holder})`);
  const found = await read().catch(async (error: unknown) => {
    if ((await listing(directory)) !== before) throw inUse(directory, '');
    throw error;
  });
  if ((await listing(directory)) !== before) throw inUse(directory, '');
  return found;
}

function inUse(directory: string, process: string): FatalError {
  return new FatalError(
    `data directory ${directory} is in use by a running member${process}: use "quorate status" to check its health or "quorate backup save" to back up its data, or stop it to read its files`,
    ExitCode.DATA,
  );
}

/** Names, sizes and times of all files. */
async function listing(directory: string): Promise<string> {
  const names = await readdir(directory).catch((error: unknown) => {
    throw fileFailure(directory, 'read', error);
  });
  const files = names.sort().map(async (name) => {
    const found = await stat(path.join(directory, name)).catch(() => undefined);
    return `${name} ${found?.size} ${found?.mtimeMs}`;
  });
  return (await Promise.all(files)).join('\n');
}

async function isOpenExclusively(file: string): Promise<boolean> {
  if (!platform.locksByOpening) return false;
  try {
    // Check that the file exists first, because opening it would create it and the data directory must stay unchanged.
    await stat(file);
    const handle = await openExclusively(file);
    await handle?.close();
    return handle === undefined;
  } catch {
    return false;
  }
}

/** Finds the PID that holds the lock in /proc/locks (Linux). Trying to acquire the lock would have side effects. */
async function lockHolder(file: string): Promise<string | undefined> {
  const lock = await stat(file).catch(() => undefined);
  const locks = await readFile('/proc/locks', 'utf8').catch(() => '');
  for (const line of locks.split('\n')) {
    const [, , , , holder = '', fileId = ''] = line.trim().split(/\s+/);
    if (lock && fileId.endsWith(`:${lock.ino}`) && (await hasOpen(holder, lock))) return holder;
  }
  return undefined;
}

/** Confirms the lock holder. The match in /proc/locks is by inode number, which is not unique across file systems. */
async function hasOpen(process: string, { ino, dev }: Stats): Promise<boolean> {
  const directory = `/proc/${process}/fd`;
  for (const name of await readdir(directory).catch(() => [])) {
    const open = await stat(path.join(directory, name)).catch(() => undefined);
    if (open?.ino === ino && open.dev === dev) return true;
  }
  return false;
}
