import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { wasLossAccepted } from '../../../src/core/raft/accepted-loss.js';
import { restoreSnapshot } from '../../../src/member/backup/restore.js';
import { writeSnapshot } from '../../../src/member/backup/write.js';
import { parseSettings } from '../../../src/member/settings/settings.js';
import { LevelStore } from '../../../src/storage/leveldb.js';
import { publish } from '../../core/machine/builders.js';
import { Driver } from '../../core/machine/driver.js';
import { changes } from '../../core/machine/release-builders.js';
import { identity, onePut, write } from '../../storage/samples.js';
import { MemoryDisk, MemoryStore } from '../../support/memory-store.js';

let directory = '';
beforeEach(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'quorate-restore-'));
});
afterEach(() => rm(directory, { recursive: true, force: true }));

async function save(file: string, applied = [onePut(1), onePut(2)]): Promise<void> {
  const store = new MemoryStore(new MemoryDisk(), { onFatal: (error) => expect.fail(String(error)) });
  await store.open(identity);
  await write(store, { applied });
  const snapshot = await store.openSnapshot();
  async function* chunks(): AsyncGenerator<Uint8Array, string> {
    yield* snapshot.chunks();
    return snapshot.hash();
  }
  await writeSnapshot(file, chunks(), { clusterId: 1, savedAt: '2020-01-01T00:00:00Z', version: '0.0.0' });
  await snapshot.close();
  await store.close();
}

test('rejects a backup that does not fit in memory, and creates no files', async () => {
  const file = path.join(directory, 'full.snapshot');
  await save(file);
  const members = 'members: [{ name: n1, client: 127.0.0.1:7101, peer: 127.0.0.1:7201 }]';
  const settings = parseSettings(`cluster: fresh\n${members}\n`, path.join(directory, 'cluster.yml'));
  const restore = (maxBytes: number) => restoreSnapshot({ file, settings, name: undefined, data: undefined, maxBytes });
  await expect(restore(300)).rejects.toThrow(
    /needs about 1 MiB of memory per member, but only \d+ MiB is available on this host/,
  );
  expect(await readdir(directory)).toEqual(['full.snapshot']);
  const { summary } = await restore(2_000);
  expect(summary.memoryBytes).toBeGreaterThan(300);
});

test('makes the restored directory accessible only to its owner', async () => {
  const file = path.join(directory, 'full.snapshot');
  await save(file);
  const members = 'members: [{ name: n1, client: 127.0.0.1:7101, peer: 127.0.0.1:7201 }]';
  const settings = parseSettings(`cluster: fresh\n${members}\n`, path.join(directory, 'cluster.yml'));
  const { directories } = await restoreSnapshot({ file, settings, name: undefined, data: undefined });
  expect((await stat(directories[0]?.directory ?? '')).mode & 0o777).toBe(0o700);
});

test('skips terms, but not so many that the first election waits as after data loss', async () => {
  const file = path.join(directory, 'full.snapshot');
  await save(file);
  const members = 'members: [{ name: n1, client: 127.0.0.1:7101, peer: 127.0.0.1:7201 }]';
  const settings = parseSettings(`cluster: fresh\n${members}\n`, path.join(directory, 'cluster.yml'));
  const { summary, directories } = await restoreSnapshot({ file, settings, name: undefined, data: undefined });
  const store = new LevelStore(directories[0]?.directory ?? '', { onFatal: (error) => expect.fail(String(error)) });
  const { hardState } = await store.open(async (found) => found ?? identity);
  await store.close();
  expect(hardState.term).toBeGreaterThan(summary.state.appliedTerm);
  expect(wasLossAccepted(summary.state.appliedTerm, hardState.term)).toBe(false);
});

test('an older backup keeps its feature level, so that the first leader applies the raise', async () => {
  const level = 9;
  const driver = Object.assign(new Driver(), { level });
  driver.ok(publish(changes({ a: 'x' })), 'configPublish');
  const file = path.join(directory, 'full.snapshot');
  await save(file, driver.last ? [{ ...onePut(1), writes: driver.last.writes, meta: driver.last.meta }] : []);
  const members = 'members: [{ name: n1, client: 127.0.0.1:7101, peer: 127.0.0.1:7201 }]';
  const settings = parseSettings(`cluster: fresh\n${members}\n`, path.join(directory, 'cluster.yml'));
  const { directories } = await restoreSnapshot({ file, settings, name: undefined, data: undefined });
  const store = new LevelStore(directories[0]?.directory ?? '', { onFatal: (error) => expect.fail(String(error)) });
  const { machine } = await store.open(async (found) => found ?? identity);
  await store.close();
  expect(machine?.level).toBe(level);
});
