/** A member that starts while its old process is still writing reads outdated files. */
import { afterEach, describe, expect, test } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { forEachPage } from '../../../src/storage/disk.js';
import { type OpenFiles, readUnchanged, VerifiedFiles } from '../../../src/storage/leveldb-files/open-files.js';
import { machineRange } from '../../../src/storage/schema.js';
import { contents, Directories, fill, levelStore, verified } from '../directories.js';
import { entry, identity, onePut, write } from '../samples.js';

const directories = new Directories();
afterEach(() => directories.remove());

async function goOn(directory: string): Promise<void> {
  const store = levelStore(directory);
  await store.open(identity);
  for (let at = 13; at < 20; at++) await write(store, { entries: [entry(at)], applied: [onePut(at)] });
  await store.close();
}

async function countRecords(files: OpenFiles | undefined): Promise<number> {
  let count = 0;
  await forEachPage(present(files, 'the files can be read').scan(...machineRange), (page) => {
    count += page.length;
    return true;
  });
  return count;
}

test('reopens files that changed after they were verified', async () => {
  const directory = await directories.make();
  await fill(directory);
  const before = await countRecords(await (await VerifiedFiles.open(directory)).take());
  const early = await VerifiedFiles.open(directory);
  await goOn(directory);
  expect(await countRecords(await early.take())).toBeGreaterThan(before);
});

test('hands over the files only once, because they hold a lot of memory', async () => {
  const directory = await directories.make();
  await fill(directory);
  const files = await VerifiedFiles.open(directory);
  await (await files.take())?.close();
  expect(await files.take()).toBeUndefined();
});

test('rereads outdated files through LevelDB', async () => {
  const [directory, empty] = [await directories.make(), await directories.make()];
  const nothing = await (await VerifiedFiles.open(empty)).take();
  await fill(directory);
  const early = await (await VerifiedFiles.open(directory)).take();
  await goOn(directory);
  const expected = await contents(await directories.copy(directory));
  for (const files of [nothing, early])
    expect(await contents(await directories.copy(directory), verified(files))).toEqual(expected);
});

describe('a failed read', () => {
  const failure = new Error('no such file');
  const readWhile = (states: string[], failures: number) =>
    readUnchanged(
      async () => states.shift() ?? 'the last',
      async () => {
        if (failures-- > 0) throw failure;
        return 'read';
      },
    );

  test('is retried if the files changed meanwhile', async () => {
    expect(await readWhile(['a', 'b', 'c', 'd', 'e'], 2)).toEqual({ state: 'e', found: 'read' });
  });

  test('is reported as corruption if the files did not change', async () => {
    await expect(readWhile(['a', 'a'], 1)).rejects.toBe(failure);
  });

  test('is reported after too many retries', async () => {
    const states = Array.from({ length: 100 }, (_, i) => String(i));
    await expect(readWhile(states, 100)).rejects.toBe(failure);
  });
});
