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
const always = async () => true;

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
  await disk.compact(from, to, always);

  // LevelDB logs the output size of each step, which is the free space that the step needs.
  const log = await readFile(path.join(disk.directory, 'LOG'), 'latin1');
  const outputs = [...log.matchAll(/Compacted .* => (\d+) bytes/g)].map(([, bytes]) => Number(bytes) / MiB);
  expect(outputs).not.toEqual([]);
  expect(Math.max(...outputs)).toBeLessThan(32);

  for (let n = 0; n <= count + 1; n++) await write((batch) => batch.del(keyOf(n)));
  await disk.compact(from, to, always);
  expect(await disk.bytes()).toBeLessThan(value.length);
});

it('rewrites under an open snapshot, which pins the old tables until it is closed', async () => {
  const { disk, write } = await open();
  await write((batch) => batch.put(keyOf(1), value));
  await disk.flush();
  const snapshot = disk.snapshot(from, to);
  await write((batch) => batch.del(keyOf(1)));
  expect(snapshot.pinnedBytes()).toBe(0);
  expect(await disk.compact(from, to, always)).toBe(true);
  expect(snapshot.pinnedBytes() / value.length).toBeCloseTo(1);
  expect((await snapshot.next()).map(([key]) => key)).toEqual([keyOf(1)]);
  await snapshot.close();
  await disk.freed();
  expect(await disk.bytes()).toBeLessThan(value.length);
});

it('frees the tables that a scan was reading during the last slice', async () => {
  const { disk, write } = await open();
  await write((batch) => batch.put(keyOf(1), value));
  await disk.flush();
  await write((batch) => batch.del(keyOf(1)));
  const scan = disk.scan(from, to);
  let slices = 0;
  await disk.compact(from, to, async () => {
    if (slices++ === 1) await scan.close();
    return true;
  });
  expect(await disk.bytes()).toBeLessThan(value.length);
});

it('asks for room before each slice, and stops when there is none', async () => {
  const { disk, write } = await open();
  for (let n = 1; n <= 64; n++) await write((batch) => batch.put(keyOf(n), value));
  await disk.flush();
  await disk.check();
  for (let n = 1; n <= 64; n++) await write((batch) => batch.del(keyOf(n)));
  const sizes: number[] = [];
  expect(await disk.compact(from, to, async () => sizes.push(await disk.bytes()) < 2)).toBe(false);
  expect(sizes).toHaveLength(2);
  expect(sizes[1]).toBeLessThan((sizes[0] ?? 0) - 4 * MiB);
});
