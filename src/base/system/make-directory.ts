/**
 * A recursive mkdir that reports why it failed. Node.js reports ENOENT instead of EROFS, ENOSPC, EDQUOT or EIO, because
 * it replaces any error that it does not expect with that of a stat() of the missing directory.
 */
import { existsSync, mkdirSync, rmdirSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { errorCode } from '../thrown.js';

/** Returns the first directory that it created, if any. */
export function makeDirectory(directory: string, mode?: number): Promise<string | undefined> {
  return mkdir(directory, { recursive: true, mode }).catch((error: unknown) => {
    throw unmaskMkdirError(error);
  });
}

export function makeDirectorySync(directory: string, mode?: number): void {
  try {
    mkdirSync(directory, { recursive: true, mode });
  } catch (error) {
    throw unmaskMkdirError(error);
  }
}

/** Finds the real cause of a failed recursive mkdir, by repeating its first step. Returns any other error unchanged. */
export function unmaskMkdirError(error: unknown): unknown {
  const { code, syscall, path: failed }: Partial<NodeJS.ErrnoException> = error instanceof Error ? error : {};
  if (code !== 'ENOENT' || syscall !== 'mkdir' || failed === undefined) return error;
  let first = failed;
  while (path.dirname(first) !== first && !existsSync(path.dirname(first))) first = path.dirname(first);
  try {
    mkdirSync(first);
    rmdirSync(first);
    return error;
  } catch (cause) {
    return errorCode(cause) === 'EEXIST' ? error : cause;
  }
}
