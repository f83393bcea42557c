import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { keyOfText, NO_LEASE, revision, term } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import { replicaBounds } from '../../../src/replica/bounds.js';
import { loadMachine, SnapshotInstaller } from '../../../src/replica/snapshots/installer.js';
import type { IncomingSnapshot } from '../../../src/replica/transport/transport.js';
import { identity, member, start } from '../../storage/samples.js';
import { MemoryDisk, MemoryStore } from '../../support/memory-store.js';

it('a snapshot from a later term replaces a stalled one', async () => {
  const store = new MemoryStore(new MemoryDisk(), { onFatal: (error) => expect.fail(String(error)) });
  await store.open(identity);
  const installer = new SnapshotInstaller(store, replicaBounds, silentLog);
  const offered: string[] = [];
  const receive = (name: string, of: number, chunks: AsyncIterable<Uint8Array>) => {
    const snapshot: IncomingSnapshot = {
      from: member(of),
      term: term(of),
      meta: start(1),
      chunks,
      sha256: () => createHash('sha256').digest('hex'),
    };
    return installer.receive(snapshot, () => {
      offered.push(name);
      return false;
    });
  };
  const first = receive('first', 1, endless());
  expect(await receive('another of the same term', 1, nothing())).toBe(false);
  expect(offered).toEqual([]);
  expect(await receive('of the next term', 2, nothing())).toBe(false);
  expect(await first).toBe(false);
  expect(offered).toEqual(['of the next term']);
  await store.close();
});

it('fails to load data larger than the heap, reporting the required size before running out of memory', async () => {
  const store = new MemoryStore(new MemoryDisk(), { onFatal: (error) => expect.fail(String(error)) });
  const stored = await store.open(identity);
  const version = { value: Buffer.of(), modRevision: revision(2), createRevision: revision(2), sub: 0, version: 1 };
  let visited = 0;
  const full = {
    ...stored,
    loadMachine: async (visit: Parameters<typeof store.loadMachine>[0]) => {
      for (; visited < 100_000; visited++)
        visit({
          kind: 'version',
          version: { ...version, key: keyOfText(`${visited}`), lease: NO_LEASE, deleted: false },
        });
    },
    read: () => expect.fail('nothing is read'),
  };
  const machine = { appliedIndex: 1 } as NonNullable<typeof stored.machine>;
  await expect(loadMachine(full, { ...stored, machine }, 0, undefined, 5_000_000)).rejects.toThrow(
    /^the data needs about 29 MiB of memory, but the V8 heap can hold only 5 MiB: start this member with NODE_OPTIONS=--max-old-space-size=\d+$/,
  );
  expect(visited).toBe(100_000);
  await store.close();
});

async function* endless(): AsyncGenerator<Uint8Array> {
  await new Promise(() => undefined);
}

async function* nothing(): AsyncGenerator<Uint8Array> {}
