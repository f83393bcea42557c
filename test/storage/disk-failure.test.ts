import { expect, test } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { diskFailure } from '../../src/storage/corruption.js';

test.each([
  ['EROFS', 'Read-only file system', 'the file system is read-only; mount it read-write'],
  ['EDQUOT', 'Disk quota exceeded', "disk quota exceeded; raise this user's disk quota"],
  ['ENOSPC', 'No space left on device', 'the disk is full; free some space'],
  ['EACCES', 'Permission denied', 'permission denied; make it readable and writable'],
])('names the cause of %s, from Node.js or from LevelDB', (code, text, advice) => {
  const fromNode = Object.assign(new Error('failed'), { code });
  const fromLevel = new Error('failed', { cause: new Error(`IO error: data/LOCK: ${text}`) });
  for (const error of [fromNode, fromLevel])
    expect(diskFailure('data', 'open', error)).toMatchObject({
      exitCode: ExitCode.DISK,
      message: expect.stringContaining(`cannot open data directory data: ${advice}`),
    });
});

const fromLevel = (code: string, text: string) =>
  new Error('Database failed to open', { cause: Object.assign(new Error(`IO error: ${text}`), { code }) });
const fromNode = (code: string, syscall: string) => Object.assign(new Error(code), { code, syscall });

test.each([
  ['file locks', fromLevel('LEVEL_LOCKED', 'lock data/LOCK: No locks available')],
  ['file locks', fromLevel('LEVEL_LOCKED', 'lock data/LOCK: Function not implemented')],
  ['file locks', fromLevel('LEVEL_LOCKED', 'lock data/LOCK: Operation not supported')],
  ['file locks', fromLevel('LEVEL_LOCKED', 'lock data/LOCK: Not supported')],
  ['file locks', fromLevel('LEVEL_LOCKED', 'lock data/LOCK: Invalid argument')],
  ['memory-mapped files', fromLevel('LEVEL_IO_ERROR', 'data/000005.ldb: No such device')],
  ['fsync', fromLevel('LEVEL_IO_ERROR', 'data: Invalid argument')],
  ['a required operation', fromLevel('LEVEL_IO_ERROR', 'data/000001.dbtmp: Function not implemented')],
  ['fsync', fromNode('EINVAL', 'fsync')],
  ['symbolic links', fromNode('EPERM', 'symlink')],
  ['rename', fromNode('ENOSYS', 'rename')],
])('names %s as the feature that the file system lacks (%#)', (feature, error) => {
  expect(diskFailure('data', 'open', error)).toMatchObject({
    exitCode: ExitCode.DISK,
    message: expect.stringMatching(`the file system does not support ${feature}.*; use a local file system`),
  });
});

test.each([
  ['LEVEL_LOCKED', 'lock data/LOCK: Resource temporarily unavailable', 'is in use by another process'],
  ['LEVEL_LOCKED', 'lock data/LOCK: Permission denied', 'is in use by another process'],
  ['LEVEL_LOCKED', 'lock data/LOCK: already held by process', 'is in use by another process'],
  ['LEVEL_LOCKED', 'LockFile data/LOCK: The process cannot access the file', 'is in use by another process'],
  ['LEVEL_LOCKED', 'lock data/LOCK: Input/output error', 'check the disk'],
  ['LEVEL_IO_ERROR', 'data/000005.ldb: Invalid argument', 'check the disk'],
])('%s with "%s" is no missing feature', (code, text, advice) => {
  expect(diskFailure('data', 'open', fromLevel(code, text)).message).toContain(advice);
});
