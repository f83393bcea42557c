/** Errors for problems with a data directory. Each message says what is wrong, where, and what to do. */

import { ExitCode, FatalError } from '../base/errors.js';
import { volumeProblems } from '../base/system/file-errors.js';
import { unmaskMkdirError } from '../base/system/make-directory.js';
import { isLockConflict, missingFeatureOf } from '../base/system/missing-features.js';
import { raiseFileLimitHint } from '../base/system/open-files.js';
import { errorMessage } from '../base/thrown.js';

/** A member, as the messages about its directory name it. */
export interface MemberDirectory {
  readonly name: string;
  readonly dataDirectory: string;
}

/** Storage does not know whether other members have the data. Without them, an empty directory starts a new cluster. */
function recover(directory: string): string {
  return `if a majority of the members is healthy without it, stop the member that uses ${directory}, move its data directory aside and restart it: it will rejoin empty and catch up from them before it votes again; otherwise keep the directory, and save its data with "quorate data rescue ${directory} FILE"`;
}

/**
 * The data on disk is corrupt and cannot be repaired to any earlier consistent state. The directory was not modified.
 */
export class CorruptDirectory extends FatalError {
  /**
   * @param what the affected file or record and what is wrong with it, phrased as the first clause of the message
   * @param advice how to recover
   */
  constructor(
    readonly directory: string,
    readonly what: string,
    cause?: unknown,
    advice: string = recover(directory),
  ) {
    super(`data directory ${directory}: ${what}; ${advice}`, ExitCode.DATA, { cause });
  }

  /** Returns a copy of this error with different recovery advice. */
  withAdvice(advice: string): CorruptDirectory {
    return new CorruptDirectory(this.directory, this.what, this.cause, advice);
  }
}

export function corruption(directory: string, what: string, cause?: unknown): CorruptDirectory {
  return new CorruptDirectory(directory, what, cause);
}

/** Describes key versions that are stored although they had been deleted (leveldb-iterator.ts). */
export function describeSurplus(versions: number): string {
  const count = versions === 1 ? '1 deleted key version has' : `${versions} deleted key versions have`;
  return `${count} come back, through a LevelDB bug that affects releases up to 0.6.0`;
}

/** The error for a directory that is intact but belongs to another member or another version of Quorate. */
export function foreignDirectoryError(directory: string, message: string): FatalError {
  return new FatalError(`data directory ${directory} ${message}`, ExitCode.DATA);
}

/** LevelDB reports only the text of an error. */
const volumeErrors = [
  { code: 'ENOSPC', pattern: /no space left/i },
  { code: 'EDQUOT', pattern: /quota exceeded/i },
  { code: 'EROFS', pattern: /read-only file system/i },
] as const;

interface Details {
  readonly codes: readonly string[];
  readonly text: string;
  readonly innermost: unknown;
}

/**
 * Converts a database or file system error to a FatalError. `doing` is the failed action, such as "write to" or "open".
 */
export function diskFailure(directory: string, doing: string, error: unknown): FatalError {
  if (error instanceof FatalError) return error;
  const { codes, text, innermost } = details(unmaskMkdirError(error));
  const has = (code: string): boolean => codes.includes(code);
  if (has('LEVEL_LOCKED') && isLockConflict(text))
    return new FatalError(
      `data directory ${directory} is in use by another process: stop the member that is using it, or give this member its own directory`,
      ExitCode.DATA,
      { cause: error },
    );
  const volume = volumeErrors.find(({ code, pattern }) => has(code) || pattern.test(text))?.code;
  if (volume)
    return new FatalError(
      `cannot ${doing} data directory ${directory}: ${volumeProblems[volume].cause}; ${volumeProblems[volume].remedy} and restart this member`,
      ExitCode.DISK,
      { cause: error },
    );
  const missing = missingFeatureOf(innermost);
  if (missing)
    return new FatalError(
      `cannot ${doing} data directory ${directory}: ${missing.cause} (${text}); ${missing.remedy}, and restart this member`,
      ExitCode.DISK,
      { cause: error },
    );
  if (has('EMFILE') || has('ENFILE') || /too many open files/i.test(text))
    return new FatalError(
      `cannot ${doing} data directory ${directory}: too many open files (the disk itself is fine); ${raiseFileLimitHint}, and restart it`,
      ExitCode.DISK,
      { cause: error },
    );
  if (has('EACCES') || has('EPERM') || /permission denied/i.test(text))
    return new FatalError(
      `cannot ${doing} data directory ${directory}: permission denied; make it readable and writable for the user that runs this member`,
      ExitCode.DISK,
      { cause: error },
    );
  if (has('ENOENT') && doing === 'list')
    return new FatalError(
      `data directory ${directory} disappeared while this member was running, so further writes would be lost; restore the directory, or restart the member to catch up from the others`,
      ExitCode.DISK,
      { cause: error },
    );
  if (has('ENOTDIR') || has('EEXIST'))
    return new FatalError(
      `cannot ${doing} data directory ${directory}: the path, or a part of it, is a file; remove the file or choose another directory`,
      ExitCode.DISK,
      { cause: error },
    );
  if (has('LEVEL_CORRUPTION') || /corruption|corrupted/i.test(text))
    return corruption(directory, `the database is corrupt (${text})`, error);
  return new FatalError(
    `cannot ${doing} data directory ${directory}: ${text}; check the disk, then restart this member; if that does not help, ${recover(directory)}`,
    ExitCode.DISK,
    { cause: error },
  );
}

/** Collects the error codes and the innermost message from the database's nested causes. */
function details(error: unknown): Details {
  const codes: string[] = [];
  let innermost = error;
  let current: unknown = error;
  for (let depth = 0; depth < 5 && current instanceof Error; depth++) {
    if ('code' in current && typeof current.code === 'string') codes.push(current.code);
    innermost = current;
    current = current.cause;
  }
  return { codes, text: errorMessage(innermost), innermost };
}
