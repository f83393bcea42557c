import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Level } from 'level';
import { describe, expect, it, onTestFinished } from 'vitest';
import { LevelBatch } from '../../src/storage/level-batch.js';

async function database(): Promise<Level<string, string>> {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-batch-'));
  const db = new Level<string, string>(directory);
  onTestFinished(async () => {
    await db.close();
    await rm(directory, { recursive: true, force: true });
  });
  await db.open();
  return db;
}

const bytes = (text: string) => Buffer.from(text);

describe('a batch of LevelDB', () => {
  it('writes only its new records the second time', async () => {
    const db = await database();
    const batch = new LevelBatch(db.batch());
    for (const key of ['a', 'b', 'c']) batch.put(bytes(key), bytes('first'));
    await batch.write(true);
    await db.put('a', 'of another');
    expect(batch.emptied()).toBe(batch);
    batch.del(bytes('b'));
    batch.put(bytes('d'), bytes('second'));
    expect(batch.length).toBe(2);
    await batch.write(false);
    expect(Object.fromEntries(await db.iterator().all())).toEqual({ a: 'of another', c: 'first', d: 'second' });
  });

  it('is given up when it has taken much memory', async () => {
    const db = await database();
    const chained = db.batch();
    const batch = new LevelBatch(chained);
    batch.put(bytes('large'), Buffer.alloc(5 * 1024 * 1024));
    await batch.write(false);
    expect(batch.emptied()).toBeUndefined();
    expect(() => chained.put('a', 'b')).toThrow('not open');
  });
});
