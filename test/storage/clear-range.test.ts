import { randomBytes } from 'node:crypto';
import { expect, it } from 'vitest';
import { clearRange } from '../../src/storage/clear-range.js';
import { temporaryDisk } from './temporary-disk.js';

it('lets a concurrent compaction delete its input files, so that clearing needs no second copy on disk', async () => {
  const disk = await temporaryDisk();
  const write = (batch: ReturnType<typeof disk.batch>) =>
    new Promise<unknown>((done) => disk.write(batch, false, done));
  // Two tables with interleaved keys, which a compaction must merge.
  for (const parity of [0, 1]) {
    const batch = disk.batch();
    for (let n = parity; n < 40; n += 2) batch.put(Buffer.of(0xf0, n), randomBytes(100_000));
    await write(batch);
    await disk.flush();
  }
  const [from, to] = [Buffer.of(0xf0), Buffer.of(0xf1)];
  const before = await disk.bytes();
  let peak = 0;
  const writer = {
    async write(batch: ReturnType<typeof disk.batch>) {
      await write(batch);
      await disk.compact(from, to, async () => true);
      peak = Math.max(peak, await disk.bytes());
    },
  };
  await clearRange(disk, writer, from, to);
  expect(peak).toBeLessThan(1.2 * before);
  expect(await disk.bytes()).toBeLessThan(0.1 * before);
});
