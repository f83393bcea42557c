/** A running store must detect changes to its files at the next check. */
import { readdir, readFile, rename, rm, stat, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { CorruptDirectory } from '../../src/storage/corruption.js';
import type { LevelStore } from '../../src/storage/leveldb.js';
import { Directories, fill, largestFile, levelStore } from './directories.js';
import { entry, identity, onePut, write } from './samples.js';

const directories = new Directories();
let directory: string;
let store: LevelStore;
let log: string;

beforeEach(async () => {
  directory = await directories.make();
  await fill(directory);
  store = levelStore(directory);
  await store.open(identity);
  for (const at of [13, 14, 15]) await append(at);
  log = (await largestFile(directory, '.log')).file;
});
afterEach(async () => {
  await store.close();
  await directories.remove();
});

const append = (at: number) => write(store, { entries: [entry(at)], applied: [onePut(at)] });

/** Returns the state that a restart would find if the process were killed now. */
async function afterKill(): Promise<unknown> {
  const killed = levelStore(await directories.copy(directory));
  const { loss, lastIndex } = await killed.open(identity);
  await killed.close();
  return { loss, lastIndex };
}

test('reports nothing for intact files', async () => {
  expect(await store.check()).toBeUndefined();
  await append(16);
  expect(await store.check()).toBeUndefined();
});

test('restores a deleted log', async () => {
  await rm(log);
  expect(await store.check()).toContain(path.basename(log));
  expect(await store.check()).toBeUndefined();
  expect(await afterKill()).toEqual({ lastIndex: 15, loss: undefined });
});

test('flushes to a table if a deleted log has no hard link', async () => {
  await rm(path.join(directory, 'links'), { recursive: true });
  await rm(log);
  expect(await store.check()).toContain(path.basename(log));
  expect(await afterKill()).toEqual({ lastIndex: 15, loss: undefined });
  await append(16);
  expect(await store.check()).toBeUndefined();
  expect(await afterKill()).toEqual({ lastIndex: 16, loss: undefined });
});

test.each([0, 100])('flushes to a table if the log is truncated to %i bytes', async (length) => {
  await truncate(log, length);
  expect(await store.check()).toContain(path.basename(log));
  expect(await afterKill()).toEqual({ lastIndex: 15, loss: undefined });
});

test.each([0, 100])('flushes to a table if the log is truncated to %i bytes and then appended to', async (length) => {
  await store.check();
  await append(16);
  await truncate(log, length);
  await append(17);
  expect(await store.check()).toContain(path.basename(log));
  expect(await afterKill()).toEqual({ lastIndex: 17, loss: undefined });
});

test('repairs a log that was replaced by another file', async () => {
  await writeFile(`${directory}.other`, 'x');
  await rename(`${directory}.other`, log);
  expect(await store.check()).toContain(path.basename(log));
  expect(await afterKill()).toEqual({ lastIndex: 15, loss: undefined });
});

test('restores CURRENT and the manifest', async () => {
  const manifest = (await readFile(path.join(directory, 'CURRENT'), 'utf8')).trim();
  for (const name of ['CURRENT', manifest]) {
    await rm(path.join(directory, name));
    expect(await store.check()).toContain(name);
    expect(await afterKill()).toEqual({ lastIndex: 15, loss: undefined });
  }
});

test('a deleted table stops the member', async () => {
  const table = (await largestFile(directory, '.ldb')).file;
  await rename(table, `${directory}.ldb`);
  const error: unknown = await store.check().catch((reason: unknown) => reason);
  expect(error).toBeInstanceOf(CorruptDirectory);
  expect(error).toMatchObject({ what: expect.stringContaining(path.basename(table)) });
});

test('a deleted directory stops the member', async () => {
  await rename(directory, `${directory}.gone`);
  await expect(store.check()).rejects.toMatchObject({
    exitCode: ExitCode.DISK,
    message: expect.stringMatching(/disappeared/),
  });
  await rename(`${directory}.gone`, directory);
});

test('keeps hard links only for live logs', async () => {
  const linked = async () => (await readdir(path.join(directory, 'links'))).filter((name) => /^\d+$/.test(name));
  expect(await linked()).toEqual([path.basename(log, '.log')]);
  for (let at = 16; (await stat(log).catch(() => undefined)) !== undefined; at++)
    await write(store, { entries: [entry(at, 1, Buffer.alloc(500_000, at))] });
  await store.check();
  expect(await linked()).toEqual([path.basename((await largestFile(directory, '.log')).file, '.log')]);
});
