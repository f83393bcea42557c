/** Locks a data directory without opening its database, which would modify the files. */

import { mkdir, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { Level } from 'level';
import { openExclusively, platform } from '../../base/system/platform.js';
import { errorCode, errorMessage } from '../../base/thrown.js';
import { isLockConflict, missingFeatureOf } from './missing-features.js';

const LOCK = 'LOCK';

/**
 * Runs `act` while holding the directory's lock. Only LevelDB can take an fcntl() lock, so this opens a temporary empty
 * database whose LOCK file is a symlink to the real one.
 * @throws LevelDB's error if another process holds the lock
 */
export async function withLock<T>(directory: string, act: () => Promise<T>): Promise<T> {
  if (platform.locksByOpening) return withExclusiveOpen(directory, act);
  const empty = path.join(directory, 'locked');
  await rm(empty, { recursive: true, force: true });
  await mkdir(empty, { mode: 0o700 });
  await symlink(path.join('..', LOCK), path.join(empty, LOCK));
  const database = new Level(empty);
  try {
    await database.open();
    return await act();
  } finally {
    await rm(empty, { recursive: true, force: true });
    await database.close();
  }
}

/**
 * Takes a lock that the operating system releases if the process dies, by opening an empty database in `directory`.
 * Returns a function that releases it, or undefined if another process holds it.
 */
export async function tryLock(directory: string): Promise<(() => Promise<void>) | undefined> {
  const database = new Level(directory);
  try {
    await database.open();
    return () => database.close();
  } catch (error) {
    const cause = error instanceof Error ? (error.cause ?? error) : error;
    if (errorCode(cause) === 'LEVEL_LOCKED' && isLockConflict(errorMessage(cause))) return undefined;
    const missing = missingFeatureOf(cause);
    throw missing ? new Error(`${missing.cause} (${errorMessage(cause)}); ${missing.remedy}`, { cause }) : cause;
  }
}

async function withExclusiveOpen<T>(directory: string, act: () => Promise<T>): Promise<T> {
  const lock = await openExclusively(path.join(directory, LOCK));
  if (!lock) throw Object.assign(new Error(`${LOCK} is open in another process`), { code: 'LEVEL_LOCKED' });
  try {
    return await act();
  } finally {
    await lock.close();
  }
}
