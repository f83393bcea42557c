/** The store suite's tests for loading state, Raft snapshots and the chain hash. */
import { describe, expect, test } from 'vitest';
import { present } from '../../src/base/assert.js';
import { clusterTime, type Index, index, keyOfText, type LeaseId, revision } from '../../src/base/ids.js';
import { limits } from '../../src/base/limits.js';
import type { Outcome, Write } from '../../src/core/machine/types.js';
import {
  type SliceHash,
  SnapshotError,
  type SnapshotRecord,
  type Store,
  type StoredState,
} from '../../src/storage/store.js';
import {
  applied,
  drop,
  entries,
  entry,
  hardState,
  lease,
  member,
  onePut,
  put,
  start,
  version,
  write,
} from './samples.js';

export interface Cases {
  store(): Store;
  /** Opens a second, empty store. */
  another(): Promise<Store>;
  load(from?: Store): Promise<SnapshotRecord[]>;
  reopen(): Promise<StoredState>;
}

const leaseWrite = (id: LeaseId, ttlMs = 5000): Write => ({
  kind: 'lease',
  id,
  lease: { ttlMs, deadline: clusterTime(1_700_000_005_000), ofRegistration: ttlMs > 5000, ofMachine: ttlMs === 5000 },
});
const originWrite = (id: number, lastSequence: number): Write => ({
  kind: 'origin',
  member: member(id),
  state: { incarnation: 1_700_000_000_123, lastSequence },
});
function requestWrite(id: string, outcome: Outcome): Write {
  const record = {
    index: index(3),
    position: 2,
    appliedAt: clusterTime(1_700_000_000_000),
    command: 'put',
    outcome,
  } as const;
  return { kind: 'request', id, record };
}
const outcomes: Outcome[] = (
  [
    { kind: 'error', reason: 'VERSION_MISMATCH', message: 'no: 3 ≠ 4', metadata: { found: '3', wanted: '4' } },
    { kind: 'put', previous: undefined },
    { kind: 'put', previous: version(5, 3, { lease: lease('ff') }) },
    { kind: 'deleteRange', deleted: 2, previous: [version(5), version(6)] },
    { kind: 'range', items: [version(7)], count: 3, more: true },
    {
      kind: 'txn',
      succeeded: true,
      responses: [
        { kind: 'put', previous: undefined },
        { kind: 'txn', succeeded: false, responses: [] },
      ],
    },
    { kind: 'compact', compactedRevision: revision(0) },
    { kind: 'leaseGrant', id: lease('7fffffffffffffff'), ttlMs: 5000 },
    { kind: 'leaseRevoke' },
    { kind: 'leaseKeepAlive', ttlsMs: [0, 5000] },
    { kind: 'configPublish', versions: [1, 99] },
    { kind: 'register', lease: lease('1'), ttlMs: 9000 },
    { kind: 'deregister' },
    { kind: 'setStatus' },
  ] as const
).map((result, i) => ({ result, revision: revision(i) }));

async function read(store: Store): Promise<{ chunks: Buffer[]; sha256: string; at: Index }> {
  const snapshot = await store.openSnapshot();
  const chunks: Buffer[] = [];
  for await (const chunk of snapshot.chunks()) chunks.push(Buffer.from(chunk));
  const sha256 = await snapshot.hash();
  await snapshot.close();
  return { chunks, sha256, at: snapshot.start.index };
}

export function snapshotCases({ store, another, load, reopen }: Cases): void {
  describe('loading the state machine', () => {
    test('returns every record, with versions last and in revision order', async () => {
      const others = [
        leaseWrite(lease('a')),
        leaseWrite(lease('b'), 6000),
        originWrite(9, 7),
        ...outcomes.map((outcome, i) => requestWrite(`request ${i} ü`, outcome)),
      ];
      const versions = [put(2), put(255), put(256), put(256, 1), put(65_536)];
      await write(store(), { entries: entries(1, 1), applied: [applied(1, [...versions].reverse().concat(others))] });
      await reopen();
      const records = await load();
      expect(records.slice(-versions.length)).toEqual(versions);
      const found = records.slice(0, -versions.length);
      expect(found).toHaveLength(others.length);
      expect(found).toEqual(expect.arrayContaining(others));
    });

    test('returns no records for an empty state machine', async () => {
      expect(await load()).toEqual([]);
    });

    test('omits deleted leases and requests, and returns the latest state of each origin', async () => {
      const first = [
        leaseWrite(lease('a')),
        leaseWrite(lease('b')),
        requestWrite('r', { result: { kind: 'deregister' }, revision: revision(1) }),
        originWrite(1, 1),
      ];
      await write(store(), { entries: entries(1, 2), applied: [applied(1, first)] });
      const second: Write[] = [
        { kind: 'lease', id: lease('a'), lease: undefined },
        { kind: 'request', id: 'r', record: undefined },
        originWrite(1, 2),
      ];
      await write(store(), { applied: [applied(2, second, { compactionCursor: keyOfText('/k') })] });
      const state = await reopen();
      expect(state.machine?.compactionCursor).toBe(keyOfText('/k'));
      expect(await load()).toEqual([leaseWrite(lease('b')), originWrite(1, 2)]);
    });

    test('visits all records across several pages', async () => {
      const writes = Array.from({ length: 5000 }, (_, i) => put(i + 2));
      await write(store(), { entries: entries(1, 1), applied: [applied(1, writes)] });
      expect(await load()).toEqual(writes);
    });
  });

  describe('snapshot slices', () => {
    /** Hashes a snapshot slice by slice, and returns each hash with its end key. */
    async function slices(of: Store, maxBytes: number): Promise<[string, string][]> {
      const found: [string, string][] = [];
      const end = Buffer.alloc(0);
      for (let from: Uint8Array | undefined = end; from; ) {
        const slice: SliceHash | undefined = await of.hashSlice(of.chainIndex, from, end, maxBytes);
        const { hash, to }: SliceHash = present(slice, 'the store is at its own index');
        expect(await of.hashSlice(of.chainIndex, from, to ?? end, Infinity)).toEqual({ hash, to });
        found.push([hash, Buffer.from(to ?? []).toString('hex')]);
        from = to;
      }
      expect(await of.hashSlice(index(of.chainIndex - 1), end, end, maxBytes)).toBeUndefined();
      return found;
    }

    test('have equal hashes for equal records, and cover all records', async () => {
      const other = await another();
      const writes = Array.from({ length: 2500 }, (_, i) => put(i + 2));
      await write(store(), { entries: entries(1, 1), applied: [applied(1, writes)] });
      await write(other, { entries: entries(1, 1), applied: [applied(1, writes)] });
      const found = await slices(store(), 20_000);
      expect(found.length).toBeGreaterThan(5);
      expect(await slices(other, 20_000)).toEqual(found);
      await write(other, { applied: [applied(2, [drop(1200)])] });
      await write(store(), { applied: [applied(2, [drop(1201)])] });
      const [mine, theirs] = [await slices(store(), 1e9), await slices(other, 1e9)];
      expect(mine).toHaveLength(1);
      expect(theirs).not.toEqual(mine);
    });
  });

  describe('chain hash', () => {
    const steps = [
      applied(1, [put(2), leaseWrite(lease('a'))]),
      applied(2, [drop(2), { kind: 'lease', id: lease('a'), lease: undefined }]),
      applied(3, [put(3), put(4)]),
    ];

    test('does not depend on how batches were grouped', async () => {
      const other = await another();
      await write(store(), { entries: entries(1, 3), applied: steps });
      await write(other, { entries: entries(1, 3) });
      for (const step of steps) await write(other, { applied: [step] });
      expect(other.chainHash).toBe(store().chainHash);
      expect(other.chainIndex).toBe(3);
    });

    test('changes with any difference in the applied writes', async () => {
      const seen = new Set<string>();
      const variants = [
        [onePut(1)],
        [applied(1, [put(2, 0, { value: Buffer.from('other') })])],
        [applied(1, [put(2, 1)])],
        [applied(1, [put(2)], { clock: clusterTime(5) })],
        [applied(1, [put(2)], { compactionCursor: keyOfText('k') })],
        [applied(1, [put(2), leaseWrite(lease('a'))])],
        [applied(1, [put(2), { kind: 'lease', id: lease('a'), lease: undefined }])],
        [{ ...onePut(1), membership: { ...onePut(1).membership, learners: [member(4)] } }],
      ];
      for (const variant of variants) {
        const one = await another();
        await write(one, { entries: entries(1, 1), applied: variant });
        seen.add(one.chainHash);
      }
      expect(seen.size).toBe(variants.length);
    });

    test('continues after a restart and after a snapshot install', async () => {
      const other = await another();
      await write(other, { entries: entries(1, 3), applied: steps });
      await write(store(), { entries: entries(1, 3), applied: steps.slice(0, 2) });
      const snapshot = await read(store());
      const third = await another();
      const staged = await third.stageSnapshot();
      for (const chunk of snapshot.chunks) await staged.write(chunk);
      await staged.commit(start(2), snapshot.sha256, hardState(1, undefined, 2));
      await reopen();
      for (const one of [store(), third]) {
        await write(one, { entries: [entry(3)], applied: steps.slice(2) });
        expect(one.chainHash).toBe(other.chainHash);
      }
    });
  });

  describe('Raft snapshots', () => {
    const writes = [
      put(2),
      put(3),
      leaseWrite(lease('a')),
      originWrite(2, 5),
      requestWrite('r', { result: { kind: 'setStatus' }, revision: revision(3) }),
    ];

    test('are byte-identical on members that reached the same state differently', async () => {
      const other = await another();
      await write(store(), {
        entries: entries(1, 2),
        hardState: hardState(1, 1, 1),
        applied: [applied(1, writes), onePut(3)],
      });
      await write(other, { entries: entries(1, 5, 3), hardState: hardState(9, 2, 1), applied: [applied(1, writes)] });
      await write(other, { applied: [onePut(3)] });
      await other.trimLog(start(1, 3));
      const [one, two] = [await read(store()), await read(other)];
      expect(two.sha256).toBe(one.sha256);
      expect(Buffer.concat(two.chunks)).toEqual(Buffer.concat(one.chunks));
      const staged = await (await another()).stageSnapshot();
      for (const chunk of one.chunks) await staged.write(chunk);
      await staged.commit(start(3), one.sha256, hardState(1, undefined, 3));
    });

    test('capture the state at one index while writes continue', async () => {
      await write(store(), { entries: entries(1, 9), applied: [applied(1, writes)] });
      const before = await read(store());
      const snapshot = await store().openSnapshot();
      await write(store(), { applied: [applied(2, [put(9), drop(2)])] });
      const chunks: Buffer[] = [];
      for await (const chunk of snapshot.chunks()) chunks.push(Buffer.from(chunk));
      expect(snapshot.start.index).toBe(1);
      expect(await snapshot.hash()).toBe(before.sha256);
      expect(Buffer.concat(chunks)).toEqual(Buffer.concat(before.chunks));
      await snapshot.close();
      expect((await read(store())).at).toBe(2);
    });

    test('are split into fixed-size chunks', async () => {
      const large = Array.from({ length: 30 }, (_, i) => put(i + 2, 0, { value: Buffer.alloc(40_000, i) }));
      await write(store(), { entries: entries(1, 1), applied: [applied(1, large)] });
      const { chunks, sha256 } = await read(store());
      expect(chunks.length).toBeGreaterThan(3);
      for (const chunk of chunks.slice(0, -1)) expect(chunk.length).toBe(limits.snapshotChunkBytes);
      const snapshot = await store().openSnapshot();
      expect(await snapshot.hash()).toBe(sha256);
      await snapshot.close();
    });

    test('replace the log and state machine atomically', async () => {
      await write(store(), { entries: entries(1, 5), applied: [applied(5, writes)] });
      const snapshot = await read(store());
      const other = await another();
      await write(other, {
        entries: entries(1, 3, 2),
        hardState: hardState(2, 1, 1),
        applied: [applied(1, [put(7), leaseWrite(lease('old'))])],
      });
      const staged = await other.stageSnapshot();
      const bytes = Buffer.concat(snapshot.chunks);
      // The receiver must accept any chunk boundaries, not only the sender's.
      for (let at = 0; at < bytes.length; at += 7) await staged.write(bytes.subarray(at, at + 7));
      expect(await load(other)).toEqual([leaseWrite(lease('old')), put(7)]);
      const state = await staged.commit(start(5), snapshot.sha256, hardState(3, undefined, 5));
      expect(state).toMatchObject({
        fresh: false,
        start: start(5),
        lastIndex: 5,
        lastTerm: 1,
        tail: [],
        hardState: hardState(3, undefined, 5),
      });
      expect(state.machine).toMatchObject({ appliedIndex: 5, chainHash: store().chainHash });
      expect(other).toMatchObject({ syncedApplied: 5, chainIndex: 5, chainHash: store().chainHash });
      expect(await load(other)).toEqual(await load());
      // The replaced state stays readable for the old state machine, which is still in use.
      expect(other.read({ revision: revision(7), sub: 0 })).toEqual(version(7));
      await other.clearReplaced();
      expect(() => other.read({ revision: revision(7), sub: 0 })).toThrow(/must exist on disk/);
      await write(other, { entries: entries(6, 6), applied: [onePut(6)] });
      expect((await read(other)).at).toBe(6);
    });

    test('survive a restart after the install, and a second install', async () => {
      const other = await another();
      await write(other, { entries: entries(1, 5), applied: [applied(5, writes)] });
      const snapshot = await read(other);
      for (let round = 1; round <= 2; round++) {
        const staged = await store().stageSnapshot();
        for (const chunk of snapshot.chunks) await staged.write(chunk);
        await staged.commit(start(5), snapshot.sha256, hardState(round, undefined, 5));
        const state = await reopen();
        expect(state).toMatchObject({ start: start(5), lastIndex: 5, lastTerm: 1, boots: round + 1 });
        expect((await read(store())).sha256).toBe(snapshot.sha256);
        expect(await load()).toHaveLength(writes.length);
      }
    });

    test('allow the store to close while the replaced state is being deleted', async () => {
      await write(store(), { entries: entries(1, 5), applied: [applied(5, writes)] });
      const snapshot = await read(store());
      const staged = await store().stageSnapshot();
      for (const chunk of snapshot.chunks) await staged.write(chunk);
      await staged.commit(start(5), snapshot.sha256, hardState(1, undefined, 5));
      // The deletion is not awaited, because a closed in-memory disk never responds.
      const errors: unknown[] = [];
      store()
        .clearReplaced()
        .catch((error) => errors.push(error));
      await reopen();
      expect((await read(store())).sha256).toBe(snapshot.sha256);
      expect(errors).toEqual([]);
    });

    test('change nothing if they have a wrong hash or index, or are truncated or corrupt', async () => {
      const other = await another();
      await write(other, { entries: entries(1, 5), applied: [applied(5, writes)] });
      const snapshot = await read(other);
      const bytes = Buffer.concat(snapshot.chunks);
      await write(store(), { entries: entries(1, 2), applied: [onePut(1)] });
      const before = await read(store());
      const attempt = async (data: Buffer, sha256: string, at: number): Promise<unknown> => {
        const staged = await store().stageSnapshot();
        await staged.write(data);
        return staged.commit(start(at), sha256, hardState(1, undefined, at));
      };
      const flipped = Buffer.from(bytes);
      flipped.writeUInt8(flipped.readUInt8(60) ^ 1, 60);
      await expect(attempt(bytes, 'f'.repeat(64), 5)).rejects.toThrow(SnapshotError);
      await expect(attempt(flipped, snapshot.sha256, 5)).rejects.toThrow(SnapshotError);
      await expect(attempt(bytes.subarray(0, -1), snapshot.sha256, 5)).rejects.toThrow(SnapshotError);
      await expect(attempt(bytes, snapshot.sha256, 4)).rejects.toThrow(SnapshotError);
      await expect(attempt(Buffer.alloc(100, 0xff), snapshot.sha256, 5)).rejects.toThrow(SnapshotError);
      await expect(attempt(Buffer.alloc(0), snapshot.sha256, 5)).rejects.toThrow(SnapshotError);
      expect((await read(store())).sha256).toBe(before.sha256);
      expect(await reopen()).toMatchObject({ lastIndex: 2, machine: { appliedIndex: 1 } });
      expect(await load()).toEqual([put(2)]);
    });

    test('replace an unfinished staged snapshot', async () => {
      const other = await another();
      await write(other, { entries: entries(1, 5), applied: [applied(5, writes)] });
      const snapshot = await read(other);
      const first = await store().stageSnapshot();
      await first.write(Buffer.concat(snapshot.chunks));
      const second = await store().stageSnapshot();
      await expect(first.write(Buffer.alloc(10))).rejects.toThrow(SnapshotError);
      await expect(first.commit(start(5), snapshot.sha256, hardState(1, undefined, 5))).rejects.toThrow(SnapshotError);
      for (const chunk of snapshot.chunks) await second.write(chunk);
      await second.commit(start(5), snapshot.sha256, hardState(1, undefined, 5));
      expect(await load()).toHaveLength(writes.length);
    });

    test('leave nothing behind when aborted or abandoned', async () => {
      const other = await another();
      await write(other, { entries: entries(1, 5), applied: [applied(5, writes)] });
      const { chunks } = await read(other);
      await write(store(), { entries: entries(1, 1), applied: [onePut(1)] });
      const first = await store().stageSnapshot();
      for (const chunk of chunks) await first.write(chunk);
      await first.abort();
      const second = await store().stageSnapshot();
      for (const chunk of chunks) await second.write(chunk);
      expect(await reopen()).toMatchObject({ lastIndex: 1, machine: { appliedIndex: 1 } });
      expect(await load()).toEqual([put(2)]);
    });
  });
}
