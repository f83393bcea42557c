/** Takes a data directory's lock without opening the database in it, which would change its files. */
import { mkdir, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { Level } from 'level';

const LOCK = 'LOCK';

/**
 * A database of its own, empty and soon gone, whose lock file is that of the directory: only LevelDB can take that.
 * @throws whatever LevelDB says when another process has the lock
 */
export async function withLock<T>(directory: string, act: () => Promise<T>): Promise<T> {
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
