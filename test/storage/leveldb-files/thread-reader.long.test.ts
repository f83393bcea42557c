/**
 * Reading files in worker threads must return the same data. These tests use the built program, because threads are not
 * used when running from source.
 */
import { mkdir, rm } from 'node:fs/promises';
import { afterEach, expect, test } from 'vitest';
import { keyOfText, revision } from '../../../src/base/ids.js';
import { generationKey, machineRange, Prefix, versionKey } from '../../../src/storage/schema.js';
import { contents, Directories, fill, flipByte, largestFile, levelStore, verified, withRaw } from '../directories.js';
import { applied, entry, identity, lease, put, write } from '../samples.js';

const program = new URL('../../../dist/storage/leveldb-files/thread-reader.js', import.meta.url).href;
const { ThreadReader } = (await import(
  program
)) as typeof import('../../../src/storage/leveldb-files/thread-reader.js');
const byThreads = async (directory: string) => {
  const files = await ThreadReader.open(directory, machineRange);
  return contents(directory, verified(files));
};
/**
 * Serializes the result, because comparing thousands of buffers is slow. Omits values that the state machine does not
 * parse, as the threads do.
 */
const asText = async (found: Promise<unknown>): Promise<string> =>
  JSON.stringify(await found, (name, part) =>
    name === 'version' && part.key && !part.key.startsWith('/quorate/') ? { ...part, value: undefined } : part,
  );

const directories = new Directories();
afterEach(() => directories.remove());

/** Creates a directory with records of all kinds and several pages of versions. */
async function filled(): Promise<string> {
  const directory = await directories.make();
  await fill(directory);
  const store = levelStore(directory);
  await store.open(identity);
  for (let at = 13; at < 43; at++) {
    const versions = Array.from({ length: 100 }, (_, sub) =>
      put(at + 1, sub, {
        key: keyOfText(`key ${(at * sub) % 91} \u00fc`),
        value: Buffer.alloc(sub, at),
        ...(sub % 3 === 0 ? { createRevision: revision(0), version: 0, deleted: true } : { version: sub }),
        lease: lease(sub % 4 === 1 ? 'a1' : ''),
      }),
    );
    const key = keyOfText(`/quorate/service/default/${at}`);
    versions.push(put(at + 1, 100, { key, value: Buffer.from('looked into') }));
    await write(store, { entries: [entry(at)], applied: [applied(at, versions)] });
  }
  await store.close();
  // Reopening flushes the write-ahead log to a table.
  await contents(directory);
  return directory;
}

test('reads all records', async () => {
  const directory = await filled();
  const found = await asText(byThreads(await directories.copy(directory)));
  expect(found.match(/"kind":"version"/g)?.length).toBeGreaterThan(3000);
  expect(found).toContain(JSON.stringify(Buffer.from('looked into')));
  expect(found === (await asText(contents(directory)))).toBe(true);
});

test('skips an older generation left by a crash', async () => {
  const directory = await filled();
  const clean = await asText(contents(await directories.copy(directory)));
  await withRaw(directory, async (db) => {
    const state = await db.get(Buffer.concat([generationKey(Prefix.machine, 1), Buffer.from('a')]));
    await db.put(Buffer.concat([generationKey(Prefix.machine, 0), Buffer.from('a')]), state ?? Buffer.of());
    const version = await db.get(versionKey(1, 3, 0));
    for (let at = 1; at < 2500; at++) await db.put(versionKey(0, at, 0), version ?? Buffer.of());
  });
  expect((await asText(byThreads(directory))) === clean).toBe(true);
});

test('reports corruption with the same message as the main thread', async () => {
  const directory = await filled();
  const damaged = await directories.copy(directory);
  const { file, size } = await largestFile(damaged, '.ldb');
  await flipByte(file, Math.floor(size / 2));
  const messageOf = (of: Promise<unknown>) =>
    of.then(
      () => 'nothing',
      (error: Error) => error.message,
    );
  const words = /database file \d+\.ldb is corrupt \(checksum mismatch in the block at byte \d+\)/;
  const [told] = words.exec(await messageOf(byThreads(damaged))) ?? [];
  expect(told).toBeDefined();
  expect(await messageOf(contents(damaged))).toContain(told);

  // A record that was already corrupt when LevelDB stored it.
  await withRaw(directory, async (db) => {
    const key = versionKey(1, 30, 7);
    const value = Buffer.from((await db.get(key)) ?? Buffer.of());
    value.writeUInt8(value.readUInt8(5) ^ 1, 5);
    await db.put(key, value);
  });
  const copy = await directories.copy(directory);
  expect(await messageOf(byThreads(directory))).toMatch(/the version of revision 30 \(change 7\) is corrupt/);
  expect(await messageOf(contents(copy))).toMatch(/the version of revision 30 \(change 7\) is corrupt/);
});

test('reports the error code of an unreadable file', async () => {
  const directory = await filled();
  const { file } = await largestFile(directory, '.ldb');
  await rm(file);
  await mkdir(file);
  await expect(ThreadReader.open(directory, machineRange)).rejects.toMatchObject({ code: 'EISDIR' });
});

test('accepts a directory without a database', async () => {
  const directory = await directories.make();
  const files = await ThreadReader.open(directory, machineRange);
  const store = levelStore(directory, verified(files));
  expect(await store.open(identity)).toMatchObject({ fresh: true });
  await store.close();
});
