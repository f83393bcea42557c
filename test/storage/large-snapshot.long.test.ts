/**
 * A Raft snapshot that spans several LevelDB tables must equal that of an in-memory store with the same batches,
 * despite concurrent writes.
 */
import { readdir, readFile, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { LevelStore } from '../../src/storage/leveldb.js';
import type { Snapshot, Store } from '../../src/storage/store.js';
import { MemoryDisk, MemoryStore } from '../support/memory-store.js';
import { Directories, levelStore } from './directories.js';
import { applied, drop, hardState, identity, put, write } from './samples.js';

const directories = new Directories();
const batches = 40;
const versionsOfBatch = 50;
const valueBytes = 20_000;

afterEach(() => directories.remove());

async function opened(store: Store): Promise<Store> {
  onTestFinished(() => store.close());
  await store.open(identity);
  return store;
}

/** Builds a batch that writes new versions and drops one version from each earlier batch. */
function batchAt(at: number, bytes = valueBytes) {
  const puts = Array.from({ length: versionsOfBatch }, (_, sub) =>
    put(at + 1, sub, { value: Buffer.alloc(bytes, `<${at}.${sub}>`) }),
  );
  const drops = Array.from({ length: at - 1 }, (_, earlier) => drop(earlier + 2, at));
  return { applied: [applied(at, [...puts, ...drops])] };
}

/** Fills a LevelDB store and an in-memory store identically, and returns both with the expected snapshot hash. */
async function filled(store: (directory: string) => Store = levelStore) {
  const directory = await directories.make();
  const level = await opened(store(directory));
  const memory = await opened(new MemoryStore(new MemoryDisk(), { onFatal: () => {} }));
  for (let at = 1; at <= batches; at++) for (const each of [level, memory]) await write(each, batchAt(at));
  return { directory, level, memory, expected: await hashOf(await memory.openSnapshot()) };
}

async function hashOf(snapshot: Snapshot): Promise<string> {
  try {
    return await snapshot.hash();
  } finally {
    await snapshot.close();
  }
}

async function filesIn(directory: string, ending: string): Promise<string[]> {
  return (await readdir(directory)).filter((name) => name.endsWith(ending)).map((name) => path.join(directory, name));
}

describe('a large snapshot of a running database', () => {
  it('includes tables and the write-ahead log, but no changes made after it was opened', async () => {
    const { level, memory } = await filled();
    for (const each of [level, memory]) await write(each, batchAt(batches + 1, 10));
    const snapshot = await level.openSnapshot();
    await write(level, batchAt(batches + 2, 10));
    expect(await hashOf(snapshot)).toBe(await hashOf(await memory.openSnapshot()));
  });

  it('includes an in-flight batch entirely or not at all', async () => {
    const { level, memory, expected } = await filled();
    const hashes = new Map([[batches, expected]]);
    for (let at = batches + 1; at <= batches + 4; at++) {
      await write(memory, batchAt(at, 10));
      hashes.set(at, await hashOf(await memory.openSnapshot()));
      const written = write(level, batchAt(at, 10));
      // Block this thread, so that LevelDB finishes the write before its callback can run.
      if (at % 2 === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
      const snapshot = await level.openSnapshot();
      await written;
      expect(await hashOf(snapshot)).toBe(hashes.get(snapshot.start.index));
    }
  });

  it('is complete after an install and after a restart', async () => {
    const { memory, expected } = await filled();
    const directory = await directories.make();
    const receiver = await opened(levelStore(directory));
    const [sent, staged] = [await memory.openSnapshot(), await receiver.stageSnapshot()];
    for await (const chunk of sent.chunks()) await staged.write(chunk);
    await staged.commit(sent.start, await sent.hash(), hardState(1, undefined, batches));
    expect(await hashOf(await receiver.openSnapshot())).toBe(expected);
    await receiver.close();
    const again = await opened(levelStore(directory));
    const snapshot = await again.openSnapshot();
    await write(again, batchAt(batches + 1, 10));
    expect(await hashOf(snapshot)).toBe(expected);
  });

  it('is complete even if the write-ahead log was truncated', async () => {
    const { directory, level, memory } = await filled();
    for (const each of [level, memory]) await write(each, batchAt(batches + 1, 10));
    // LevelDB deletes the previous log in the background, once it has written that to a table.
    for (const log of await filesIn(directory, '.log'))
      await truncate(log).catch((error) => expect(error.code).toBe('ENOENT'));
    expect(await hashOf(await level.openSnapshot())).toBe(await hashOf(await memory.openSnapshot()));
  });

  it('names a corrupt record', async () => {
    const onFatal = vi.fn();
    const { directory, level } = await filled((directory) => new LevelStore(directory, { onFatal }));
    // Compact first, so that no background compaction is copying a table.
    await Reflect.get(level, 'disk').db.compactRange(Buffer.of(0), Buffer.of(0xff));
    for (const table of await filesIn(directory, '.ldb')) {
      const bytes = await readFile(table);
      const at = bytes.indexOf('<7.3>');
      if (at >= 0) await writeFile(table, bytes.fill(0, at, at + 1), { flag: 'r+' });
    }
    await expect(hashOf(await level.openSnapshot())).rejects.toThrow('the version of revision 8 (change 3) is corrupt');
    expect(onFatal).toHaveBeenCalledOnce();
  });
});
