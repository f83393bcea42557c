import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Level } from 'level';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { FatalError } from '../../src/base/errors.js';
import { LevelStore } from '../../src/storage/leveldb.js';
import { Directories, levelStore } from './directories.js';
import { applied, identity, put, write } from './samples.js';
import { storeSuite } from './store-suite.js';

const onFatal = (error: FatalError): void => {
  throw error;
};

storeSuite('store on LevelDB', async () => {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-store-'));
  return {
    store: (now) => new LevelStore(path.join(directory, 'db'), { onFatal, now }),
    dispose: () => rm(directory, { recursive: true, force: true }),
  };
});

it('leaks no LevelDB batch for a snapshot chunk that completes no record', async () => {
  const directories = new Directories();
  const [sender, receiver] = [levelStore(await directories.make()), levelStore(await directories.make())];
  onTestFinished(async () => {
    vi.restoreAllMocks();
    await Promise.all([sender.close(), receiver.close()]);
    await directories.remove();
  });
  for (const store of [sender, receiver]) await store.open(identity);
  const large = [0, 1, 2].map((sub) => put(2, sub, { value: Buffer.alloc(1024 * 1024) }));
  await write(sender, { applied: [applied(1, large)] });
  const [snapshot, staged] = [await sender.openSnapshot(), await receiver.stageSnapshot()];
  const made = vi.spyOn(Level.prototype, 'batch');
  onTestFinished(() => made.mockRestore());
  for await (const chunk of snapshot.chunks()) await staged.write(chunk);
  await snapshot.close();
  expect(made).toHaveBeenCalled();
  for (const { value: batch } of made.mock.results) expect(() => batch.put('a', 'b')).toThrow('not open');
});
