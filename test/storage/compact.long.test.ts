import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it } from 'vitest';
import type { DiskBatch } from '../../src/storage/disk.js';
import { temporaryDisk } from './temporary-disk.js';

const MiB = 2 ** 20;
const count = 160;
const value = Buffer.alloc(MiB / 2);
const keyOf = (n: number) => Buffer.of(0xf0, n);
const [from, to] = [Buffer.of(0xf0), Buffer.of(0xf1)];

async function open() {
  const disk = await temporaryDisk();
  const write = async (change: (batch: DiskBatch) => void) => {
    const batch = disk.batch();
    change(batch);
    expect(await new Promise((done) => disk.write(batch, false, done))).toBeUndefined();
  };
  return { disk, write };
}

it('compacts changes at both ends of a range without copying the data between them, and frees all of it', async () => {
  const { disk, write } = await open();
  for (let n = 1; n <= count; n++) await write((batch) => batch.put(keyOf(n), value));
  await disk.flush();
  // Like a member's metadata and its newest key version.
  for (const n of [0, count + 1]) await write((batch) => batch.put(keyOf(n), value));
  await disk.check();
  await disk.compact(from, to);

  // LevelDB logs the output size of each step, which is the free space that the step needs.
  const log = await readFile(path.join(disk.directory, 'LOG'), 'latin1');
  const outputs = [...log.matchAll(/Compacted .* => (\d+) bytes/g)].map(([, bytes]) => Number(bytes) / MiB);
  expect(outputs).not.toEqual([]);
  expect(Math.max(...outputs)).toBeLessThan(32);

  for (let n = 0; n <= count + 1; n++) await write((batch) => batch.del(keyOf(n)));
  await disk.compact(from, to);
  expect(await disk.bytes()).toBeLessThan(value.length);
});

it('frees the records that a snapshot was reading when the compaction was requested', async () => {
  const { disk, write } = await open();
  await write((batch) => batch.put(keyOf(1), value));
  await disk.flush();
  const snapshot = disk.snapshot();
  await write((batch) => batch.del(keyOf(1)));
  const compacted = disk.compact(from, to);
  // Enough rounds of LevelDB's background thread for a compaction that does not wait.
  for (let round = 0; round < 10; round++) await disk.flush();
  await snapshot.close();
  await compacted;
  expect(await disk.bytes()).toBeLessThan(value.length);
});
