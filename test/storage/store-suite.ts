/** The contract tests for a store, run against both LevelDB and the in-memory implementation. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { index, type Revision, revision } from '../../src/base/ids.js';
import { limits } from '../../src/base/limits.js';
import { entryKinds } from '../../src/core/raft/types.js';
import type { SnapshotRecord, Store, StoredState } from '../../src/storage/store.js';
import { Level } from '../../src/wire/proto/gen/internal.js';
import { applied, drop, entries, entry, hardState, identity, onePut, put, start, version, write } from './samples.js';
import { snapshotCases } from './snapshot-cases.js';

/** A storage location on which stores can be opened in succession. */
export interface StoreFixture {
  store(now?: () => number): Store;
  dispose(): Promise<void>;
}

export function storeSuite(name: string, makeBench: () => Promise<StoreFixture>): void {
  describe(name, () => {
    let bench: StoreFixture;
    let store: Store;
    let state: StoredState;
    const opened: { store: Store; bench: StoreFixture }[] = [];

    async function open(on: StoreFixture, now?: () => number): Promise<StoredState> {
      store = on.store(now);
      state = await store.open(identity);
      opened.push({ store, bench: on });
      return state;
    }
    async function reopen(now?: () => number): Promise<StoredState> {
      await store.close();
      return open(bench, now);
    }
    /** Opens a second, empty store. */
    async function another(): Promise<Store> {
      const first = store;
      await open(await makeBench());
      const second = store;
      store = first;
      return second;
    }
    async function load(from: Store = store): Promise<SnapshotRecord[]> {
      const records: SnapshotRecord[] = [];
      await from.loadMachine((record) => records.push(record));
      return records;
    }

    beforeEach(async () => {
      bench = await makeBench();
      await open(bench);
    });
    afterEach(async () => {
      const all = opened.splice(0);
      for (const one of all) await one.store.close();
      for (const dispose of new Set(all.map((one) => one.bench))) await dispose.dispose();
    });

    describe('opening', () => {
      test('a new directory is fresh and every start is counted', async () => {
        expect(state).toMatchObject({ fresh: true, boots: 1, lastIndex: 0, lastTerm: 0, tail: [], machine: undefined });
        expect(state.hardState).toEqual(hardState(0, undefined, 0));
        expect(state.start.index).toBe(0);
        expect(await reopen()).toMatchObject({ fresh: true, boots: 2 });
        await write(store, { hardState: hardState(1, 1, 0, true), syncHardState: true });
        expect(await reopen()).toMatchObject({ fresh: false, boots: 3, hardState: hardState(1, 1, 0, true) });
      });

      test('the incarnation follows the clock but increases at every start', async () => {
        expect((await reopen(() => 5_000_000_000_000)).incarnation).toBe(5_000_000_000_000);
        expect((await reopen(() => 4_000_000_000_000)).incarnation).toBe(5_000_000_000_001);
        expect((await reopen(() => 6_000_000_000_000)).incarnation).toBe(6_000_000_000_000);
      });

      test('restores the log, hard state and state machine', async () => {
        await write(store, { entries: entries(1, 4), hardState: hardState(1, 2, 3), applied: [onePut(1), onePut(2)] });
        const { chainHash } = store;
        expect(await reopen()).toMatchObject({
          fresh: false,
          lastIndex: 4,
          lastTerm: 1,
          hardState: hardState(1, 2, 3),
        });
        expect(state.tail).toEqual(entries(1, 4));
        expect(state.machine).toMatchObject({ ...onePut(2).meta, membership: onePut(2).membership, chainHash });
        expect(store).toMatchObject({ chainIndex: 2, syncedApplied: 2, chainHash });
      });

      test('limits the size of the log tail', async () => {
        const large = Buffer.alloc(limits.logTailBytes / 4, 1);
        const log = [1, 2, 3, 4, 5, 6].map((at) => entry(at, 1, large));
        for (const one of log) await write(store, { entries: [one], hardState: hardState(1, undefined, 6) });
        await reopen();
        expect(state.lastIndex).toBe(6);
        expect(state.tail.map((one) => one.index)).toEqual([3, 4, 5, 6]);
      });

      test('includes all possibly uncommitted entries in the tail, regardless of size', async () => {
        const large = Buffer.alloc(limits.logTailBytes / 4, 1);
        const log = [1, 2, 3, 4, 5, 6].map((at) => entry(at, 1, large));
        for (const one of log) await write(store, { entries: [one], hardState: hardState(1, undefined, 1) });
        await reopen();
        expect(state.tail.map((one) => one.index)).toEqual([2, 3, 4, 5, 6]);
      });
    });

    describe('the log', () => {
      // Raft §5.3: a follower deletes a conflicting entry and all entries after it.
      test('replaces conflicting entries and all entries after them', async () => {
        await write(store, { entries: entries(1, 9) });
        await write(store, { entries: entries(4, 5, 2) });
        const log = [...entries(1, 3), ...entries(4, 5, 2)];
        expect(await store.readEntries(index(1), index(5), 1e6)).toEqual(log);
        expect(await reopen()).toMatchObject({ lastIndex: 5, lastTerm: 2, tail: log });
        await write(store, { entries: entries(6, 7, 2) });
        expect(await reopen()).toMatchObject({ lastIndex: 7, lastTerm: 2 });
      });

      test('reads end at the byte limit but return at least one entry', async () => {
        const log = [1, 2, 3, 4].map((at) => entry(at, 1, Buffer.alloc(100, at)));
        await write(store, { entries: log });
        const read = (first: number, last: number, bytes: number) =>
          store.readEntries(index(first), index(last), bytes);
        expect(await read(1, 4, 250)).toEqual(log.slice(0, 2));
        expect(await read(2, 4, 1)).toEqual([log[1]]);
        expect(await read(2, 3, 1e6)).toEqual(log.slice(1, 3));
      });

      test('round-trips every kind of entry', async () => {
        const datas = { noop: Buffer.alloc(0), level: Level.encode({ level: 1 }) };
        const kinds = entryKinds.map((kind, i) => ({
          ...entry(i + 1),
          kind,
          data: { commands: Buffer.from('c'), membership: Buffer.from('m'), ...datas }[kind],
        }));
        await write(store, { entries: kinds });
        expect((await reopen()).tail).toEqual(kinds);
      });

      test('throws on an entry that would leave a gap', async () => {
        await write(store, { entries: entries(1, 2) });
        expect(() =>
          store.write({ entries: entries(4, 4), hardState: undefined, syncHardState: false, applied: [] }, () => {}),
        ).toThrow(/contiguous with the log/);
      });

      test('trimming discards entries up to the new start and survives a restart', async () => {
        await write(store, { entries: entries(1, 9), applied: [onePut(1), onePut(7)] });
        await store.trimLog(start(6));
        expect(() => store.readEntries(index(6), index(7), 1e6)).toThrow(/after the log's start/);
        expect(await store.readEntries(index(7), index(9), 1e6)).toEqual(entries(7, 9));
        expect(await reopen()).toMatchObject({ start: start(6), lastIndex: 9, tail: entries(7, 9) });
        await store.trimLog(start(2));
        expect(await reopen()).toMatchObject({ start: start(6) });
        await store.trimLog(start(7));
        await write(store, { entries: entries(8, 8, 2), applied: [onePut(8)] });
        await store.trimLog(start(8, 2));
        expect(await reopen()).toMatchObject({ start: start(8, 2), lastIndex: 8, lastTerm: 2, tail: [] });
      });

      test('throws on trimming beyond the synced applied index', async () => {
        await write(store, { entries: entries(1, 9) });
        await write(store, { applied: [onePut(5)] });
        await expect(store.trimLog(start(5))).rejects.toThrow(/synced/);
        await store.sync();
        await store.trimLog(start(5));
        expect((await reopen()).start).toEqual(start(5));
      });
    });

    describe('syncing', () => {
      test('the applied index counts as synced with the next synced write, or after sync()', async () => {
        await write(store, { entries: entries(1, 9) });
        expect(store.syncedApplied).toBe(0);
        await write(store, { applied: [onePut(1)] });
        expect(store).toMatchObject({ syncedApplied: 0, chainIndex: 1 });
        await write(store, { hardState: hardState(1, 1, 1), applied: [onePut(2)] });
        expect(store.syncedApplied).toBe(0);
        await write(store, { hardState: hardState(2, 1, 1), syncHardState: true, applied: [onePut(3)] });
        expect(store.syncedApplied).toBe(3);
        await write(store, { applied: [onePut(4)] });
        await store.sync();
        expect(store.syncedApplied).toBe(4);
      });

      test('closing finishes the in-flight write and drops queued work without an error', async () => {
        await write(store, { entries: entries(1, 2000), applied: [onePut(2000)] });
        let ended = 0;
        void store.trimLog(start(1900)).finally(() => ended++);
        let done = 0;
        store.write(
          { entries: entries(2001, 2001), hardState: undefined, syncHardState: false, applied: [] },
          () => done++,
        );
        expect(await reopen()).toMatchObject({ start: start(1900), lastIndex: 2000 + done });
        expect(ended).toBe(0);
        expect(await store.readEntries(index(1901), index(1901), 1)).toEqual([entry(1901)]);
      });

      test('closing during reads reports no corruption to the readers or the member', async () => {
        const value = Buffer.alloc(10_000, 1);
        for (let at = 1; at <= 20; at++) {
          const versions = Array.from({ length: 100 }, (_, sub) => put(at + 1, sub, { value }));
          await write(store, { entries: [entry(at, 1, value)], applied: [applied(at, versions)] });
        }
        const failed: unknown[] = [];
        const snapshot = await store.openSnapshot();
        const readers = [
          store.hashSlice(index(20), Buffer.alloc(0), Buffer.alloc(0), 1e9),
          snapshot.hash().finally(() => snapshot.close()),
          store.readEntries(index(1), index(20), 1e9),
          store.scanVersions(revision(0), revision(100), 1e9),
          store.loadMachine(() => {}),
          store.diskBytes(),
          store.openSnapshot().then((another) => another.hash()),
        ];
        for (const reader of readers) reader.catch((error: unknown) => failed.push(error));
        await reopen();
        // Any pending read would have failed by now.
        await load();
        expect(failed).toEqual([]);
      });

      test('throws on a second write while the first is in flight', async () => {
        const first = write(store, { entries: entries(1, 1) });
        expect(() =>
          store.write({ entries: entries(2, 2), hardState: undefined, syncHardState: false, applied: [] }, () => {}),
        ).toThrow(/one batch/);
        await first;
      });
    });

    describe('versions', () => {
      test('are read by revision and sub-revision', async () => {
        const fields = { lease: 'abc', version: 7, createRevision: revision(2) } as Partial<ReturnType<typeof version>>;
        await write(store, {
          entries: entries(1, 1),
          applied: [
            applied(1, [put(2), put(2, 1, fields), put(2, 2, { deleted: true, value: Buffer.alloc(0), version: 0 })]),
          ],
        });
        expect(store.read({ revision: revision(2), sub: 0 })).toEqual(version(2));
        expect(store.read({ revision: revision(2), sub: 1 })).toEqual(version(2, 1, fields));
        expect(store.read({ revision: revision(2), sub: 2 })).toMatchObject({ deleted: true, key: version(2, 2).key });
        expect(() => store.read({ revision: revision(3), sub: 0 })).toThrow(/must exist on disk/);
      });

      test('keys and values may hold any byte', async () => {
        const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
        const odd = { key: bytes.toString('latin1') as ReturnType<typeof version>['key'], value: bytes };
        await write(store, { entries: entries(1, 1), applied: [applied(1, [put(2, 0, odd)])] });
        expect(store.read({ revision: revision(2), sub: 0 })).toEqual(version(2, 0, odd));
      });

      test('a scan stops at a revision boundary once it reaches its byte limit', async () => {
        const value = Buffer.alloc(100);
        const writes = [
          put(2, 0, { value }),
          put(3, 0, { value }),
          put(3, 1, { value }),
          put(4, 0, { value }),
          put(6, 0, { value }),
        ];
        await write(store, { entries: entries(1, 1), applied: [applied(1, writes)] });
        const scan = async (after: number, upTo: number, bytes: number): Promise<string[]> => {
          const found = await store.scanVersions(after as Revision, upTo as Revision, bytes);
          return found.map(({ modRevision, sub }) => `${modRevision}.${sub}`);
        };
        expect(await scan(0, 100, 1e6)).toEqual(['2.0', '3.0', '3.1', '4.0', '6.0']);
        expect(await scan(2, 4, 1e6)).toEqual(['3.0', '3.1', '4.0']);
        expect(await scan(0, 100, 150)).toEqual(['2.0', '3.0', '3.1']);
        expect(await scan(2, 100, 1)).toEqual(['3.0', '3.1']);
        expect(await scan(6, 100, 1e6)).toEqual([]);
        expect(await scan(4, 4, 1e6)).toEqual([]);
      });

      test('cannot be read after they are dropped', async () => {
        await write(store, { entries: entries(1, 2), applied: [applied(1, [put(2), put(3)])] });
        await write(store, { applied: [applied(2, [drop(2)])] });
        expect(() => store.read({ revision: revision(2), sub: 0 })).toThrow(/must exist on disk/);
        await reopen();
        expect(await load()).toEqual([put(3)]);
      });
    });

    snapshotCases({
      store: () => store,
      another,
      load,
      reopen,
    });
  });
}
