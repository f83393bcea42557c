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
