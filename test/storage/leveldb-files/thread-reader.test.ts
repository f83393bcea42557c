/** A member whose files are read by threads finds the same in them. Threads run the built program: sources have none. */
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
/** Comparing thousands of buffers one by one takes too long. Threads leave out values that the machine does not look into. */
const asText = async (found: Promise<unknown>): Promise<string> =>
  JSON.stringify(await found, (name, part) =>
    name === 'version' && part.key && !part.key.startsWith('/quorate/') ? { ...part, value: undefined } : part,
  );

const directories = new Directories();
afterEach(() => directories.remove());

/** Records of all kinds, and several pages of versions. */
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
  // What is in the log goes into a table.
  await contents(directory);
  return directory;
}

test('everything is found', async () => {
  const directory = await filled();
  const found = await asText(byThreads(await directories.copy(directory)));
  expect(found.match(/"kind":"version"/g)?.length).toBeGreaterThan(3000);
  expect(found).toContain(JSON.stringify(Buffer.from('looked into')));
  expect(found === (await asText(contents(directory)))).toBe(true);
});

test('what a crash left of an older generation is passed over', async () => {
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

test('damage is told in the same words', async () => {
  const directory = await filled();
  const damaged = await directories.copy(directory);
  const { file, size } = await largestFile(damaged, '.ldb');
  await flipByte(file, Math.floor(size / 2));
  const sentence = (of: Promise<unknown>) =>
    of.then(
      () => 'nothing',
      (error: Error) => error.message,
    );
  const words = /database file \d+\.ldb is corrupt \(checksum mismatch in the block at byte \d+\)/;
  const [told] = words.exec(await sentence(byThreads(damaged))) ?? [];
  expect(told).toBeDefined();
  expect(await sentence(contents(damaged))).toContain(told);

  // A record that was wrong before the database got it.
  await withRaw(directory, async (db) => {
    const key = versionKey(1, 30, 7);
    const value = Buffer.from((await db.get(key)) ?? Buffer.of());
    value.writeUInt8(value.readUInt8(5) ^ 1, 5);
    await db.put(key, value);
  });
  const copy = await directories.copy(directory);
  expect(await sentence(byThreads(directory))).toMatch(/the version of revision 30 \(change 7\) is corrupt/);
  expect(await sentence(contents(copy))).toMatch(/the version of revision 30 \(change 7\) is corrupt/);
});

test('a file that cannot be read is told with the reason', async () => {
  const directory = await filled();
  const { file } = await largestFile(directory, '.ldb');
  await rm(file);
  await mkdir(file);
  await expect(ThreadReader.open(directory, machineRange)).rejects.toMatchObject({ code: 'EISDIR' });
});

test('without a database there is nothing to verify', async () => {
  const directory = await directories.make();
  const files = await ThreadReader.open(directory, machineRange);
  const store = levelStore(directory, verified(files));
  expect(await store.open(identity)).toMatchObject({ fresh: true });
  await store.close();
});
