/** LevelDB's diagnostic log must not grow for as long as a member runs. */
import { appendFile, readFile, rename, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { LevelDisk } from '../../src/storage/leveldb.js';
import { temporaryDisk } from './temporary-disk.js';

const MiB = 2 ** 20;
const lines = `${'a line\n'.repeat(MiB / 2)}the last line\n`;

async function expectTail(file: string): Promise<void> {
  const text = await readFile(file, 'latin1');
  expect(text.length).toBeLessThanOrEqual(MiB);
  expect([text.slice(0, 7), text.slice(-14)]).toEqual(['a line\n', 'the last line\n']);
}

test.each(['LOG', 'LOG.old'])('a check rotates the log while it is named %s', async (name) => {
  const disk = await temporaryDisk();
  const [log, old] = [path.join(disk.directory, 'LOG'), path.join(disk.directory, 'LOG.old')];
  await rename(log, path.join(disk.directory, name));
  await appendFile(path.join(disk.directory, name), lines);
  expect(await disk.check()).toBeUndefined();
  await expectTail(old);
  expect(await disk.bytes()).toBeLessThan(1.1 * MiB);
  await disk.flush();
  await disk.check();
  await expectTail(old);
});

test('the hole that a rotation leaves is neither counted nor rotated again', async () => {
  const disk = await temporaryDisk();
  const [log, old] = [path.join(disk.directory, 'LOG'), path.join(disk.directory, 'LOG.old')];
  // LevelDB logs the bounds of a compaction, with four characters for each of these bytes.
  const [from, to] = [Buffer.alloc(3_000, 0xf0), Buffer.alloc(3_000, 0xf1)];
  const compact = () => disk.compact(from, to, async () => true);
  while ((await stat(log)).size < 2 * MiB) await compact();
  await disk.check();
  const rotated = await readFile(old);
  await compact();
  await disk.check();
  expect((await stat(log)).size).toBeGreaterThan(2 * MiB);
  expect(await disk.bytes()).toBeLessThan(1.5 * MiB);
  expect((await readFile(old)).equals(rotated)).toBe(true);
});

test('a start keeps only the end of a large log', async () => {
  const first = await temporaryDisk();
  await first.close();
  await writeFile(path.join(first.directory, 'LOG'), lines);
  const disk = new LevelDisk(first.directory, undefined);
  onTestFinished(() => disk.close());
  await disk.open();
  await expectTail(path.join(disk.directory, 'LOG.old'));
});
