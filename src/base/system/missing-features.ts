/** Recognizes the errors of network and FUSE file systems that lack a feature, from node:fs and from LevelDB. */
import { errorMessage } from '../thrown.js';

const locks = 'file locks';
const fsync = 'fsync of files and directories';

/** LevelDB reports only the path and strerror()'s text, which differs between glibc, musl and macOS. */
const levelErrors: readonly (readonly [pattern: RegExp, feature: string])[] = [
  [
    /^IO error: lock .*: (?:no locks available|invalid argument|function not implemented|(?:operation )?not supported)$/i,
    locks,
  ],
  [/^IO error: .*\.ldb: no such device$/i, 'memory-mapped files'],
  // For a table, this error can also mean that the file was truncated.
  [/^IO error: .*(?<!\.ldb): invalid argument$/i, fsync],
  [/^IO error: .*: (?:function not implemented|(?:operation )?not supported)$/i, 'a required operation'],
];

/** Returns the cause and the remedy if the error means that the file system lacks a feature. */
export function missingFeatureOf(error: unknown): { readonly cause: string; readonly remedy: string } | undefined {
  const feature = featureOfCall(error) ?? levelErrors.find(([pattern]) => pattern.test(errorMessage(error)))?.[1];
  if (feature === undefined) return undefined;
  const alternative = feature === locks ? ', or enable locking on this one (NFS needs its lock service)' : '';
  return {
    cause: `the file system does not support ${feature}`,
    remedy: `use a local file system such as ext4 or XFS${alternative}`,
  };
}

function featureOfCall(error: unknown): string | undefined {
  const { code, syscall }: Partial<NodeJS.ErrnoException> = error instanceof Error ? error : {};
  const isUnsupported = code === 'ENOSYS' || code === 'ENOTSUP';
  // fsync(2) and symlink(2) have their own codes for this.
  if ((syscall === 'fsync' || syscall === 'fdatasync') && (isUnsupported || code === 'EINVAL')) return fsync;
  if (syscall === 'symlink' && (isUnsupported || code === 'EPERM')) return 'symbolic links';
  return isUnsupported ? syscall : undefined;
}

/**
 * Returns true if the message of a LEVEL_LOCKED error means that the lock is held. That code is used for every failure
 * of fcntl(F_SETLK), but only EAGAIN and EACCES report a conflict. Windows has other messages.
 */
export function isLockConflict(message: string): boolean {
  const conflict = /: (?:resource temporarily unavailable|permission denied|already held by process)$/i;
  return !message.startsWith('IO error: lock ') || conflict.test(message);
}
