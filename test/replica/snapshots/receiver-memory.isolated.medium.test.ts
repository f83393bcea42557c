import { expect, it } from 'vitest';
import { term } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import { noEra } from '../../../src/core/model/era.js';
import { replicaBounds } from '../../../src/replica/bounds.js';
import { SnapshotInstaller } from '../../../src/replica/snapshots/installer.js';
import { member, start } from '../../storage/samples.js';
import { liveBytes } from '../../support/live-bytes.js';
import { MemoryDisk, MemoryStore } from '../../support/memory-store.js';

const MiB = 2 ** 20;

it('does not keep the chunks of a Raft snapshot in memory while it waits for more', async () => {
  const store = new MemoryStore(new MemoryDisk(), { onFatal: (error) => expect.fail(String(error)) });
  // The in-memory disk would keep the staged records.
  store.stageSnapshot = async () => ({
    era: noEra,
    write: async () => {},
    commit: () => expect.fail(),
    abort: async () => {},
  });
  const before = await liveBytes();
  let held = Number.NaN;
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let n = 0; n < 32; n++) yield Buffer.alloc(MiB);
    held = (await liveBytes()) - before;
  }
  const snapshot = { from: member(1), term: term(1), meta: start(1), chunks: chunks(), sha256: () => '' };
  await new SnapshotInstaller(store, replicaBounds, silentLog).receive(snapshot, () => false);
  expect(held).toBeLessThan(8 * MiB);
});
