/** Plain descriptions of file system errors. */
import { errorCode, errorMessage } from '../thrown.js';
import { missingFeatureOf } from './missing-features.js';

interface Problem {
  readonly cause: string;
  readonly remedy: string;
}

/** The problems of a whole volume, which neither another path on it nor other permissions would avoid. */
export const volumeProblems = {
  EROFS: {
    cause: 'the file system is read-only',
    remedy: 'mount it read-write (if it was writable before, look for disk errors in the kernel log)',
  },
  ENOSPC: { cause: 'the disk is full', remedy: 'free some space' },
  EDQUOT: { cause: 'disk quota exceeded', remedy: "raise this user's disk quota or free some space" },
  EIO: { cause: 'input/output error', remedy: 'look for disk errors in the kernel log' },
} as const satisfies Record<string, Problem>;

const pathProblems: Readonly<Record<string, string>> = {
  ENOENT: 'no such file or directory',
  EISDIR: 'it is a directory',
  ENOTDIR: 'part of the path is not a directory',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
};

export function volumeProblemOf(error: unknown): Problem | undefined {
  const problems: Readonly<Record<string, Problem>> = volumeProblems;
  return problems[errorCode(error) ?? ''] ?? missingFeatureOf(error);
}

/** Returns the cause of the error, for a message that already names the file. */
export function describeFileError(error: unknown): string {
  return volumeProblemOf(error)?.cause ?? pathProblems[errorCode(error) ?? ''] ?? errorMessage(error);
}
