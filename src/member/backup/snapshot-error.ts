/** Errors for snapshot files. */

import { ExitCode, FatalError } from '../../base/errors.js';
import { describeFileError } from '../../base/system/file-errors.js';

/** The error for a file that is corrupt or is not a snapshot. */
export function invalidSnapshot(file: string, problem: string, cause?: unknown): FatalError {
  return new FatalError(`snapshot ${file} ${problem}`, ExitCode.DATA, { cause });
}

/** Converts a file system error into a FatalError. `operation` is "read" or "write". */
export function fileFailure(file: string, operation: string, error: unknown): FatalError {
  if (error instanceof FatalError) return error;
  const exitCode = operation === 'read' ? ExitCode.DATA : ExitCode.DISK;
  return new FatalError(`cannot ${operation} ${file}: ${describeFileError(error)}`, exitCode, {
    cause: error,
  });
}
