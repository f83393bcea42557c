import { statfs } from 'node:fs/promises';
import { expect, test, vi } from 'vitest';
import { volumeOf } from '../../src/base/system/volume.js';
import { temporaryDisk } from './temporary-disk.js';

vi.mock('node:fs/promises', async (original) => ({ ...(await original<object>()), statfs: vi.fn() }));

test.each([
  ['frsize on virtiofs', { bsize: 2 ** 20, frsize: 4_096 }],
  ['bsize if Node.js omits frsize', { bsize: 4_096 }],
  ['bsize if the file system leaves frsize 0', { bsize: 4_096, frsize: 0 }],
])('blocks are counted in %s', async (_name, sizes) => {
  const stats = { type: 0, blocks: 1_024, bfree: 512, bavail: 256, files: 0, ffree: 0, ...sizes };
  vi.mocked(statfs).mockResolvedValue(stats as Awaited<ReturnType<typeof statfs>>);
  const disk = await temporaryDisk();
  const space = { totalBytes: 4 * 2 ** 20, freeBytes: 2 ** 20 };
  expect(await disk.usage()).toMatchObject(space);
  expect(await volumeOf(disk.directory)).toMatchObject({ ...space, usedBytes: 2 * 2 ** 20 });
});
