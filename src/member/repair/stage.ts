/** Copies the readable state machine records into an empty store and makes them consistent. */
import { createHash } from 'node:crypto';
import { type ClusterTime, clusterTime, index, type LeaseId, revision, term } from '../../base/ids.js';
import type { LeaseState } from '../../core/machine/types.js';
import type { SnapshotMeta } from '../../core/raft/types.js';
import { EMPTY_CHAIN } from '../../storage/chain.js';
import { decodeSnapshotRecord, decodeStoredMeta, encodeStoredMeta, type StoredMeta } from '../../storage/records.js';
import { GENERATION_BYTES, generationKey, Prefix, RecordKind } from '../../storage/schema.js';
import type { StagedSnapshot, Store, StoredState } from '../../storage/store.js';
import * as wire from '../../wire/proto/gen/internal.js';
import { membershipRecord, noMembers } from '../../wire/proto/membership.js';
import { leaseRecords } from '../backup/live-keys.js';
import { frameRecord, type RawRecord } from '../backup/snapshot-records.js';
import { type Contents, forEachRecord } from './contents.js';
import type { ReadableFiles } from './readable-files.js';

const WRITE_BYTES = 256 * 1024;

/** @param isIntact true if nothing is missing, so the records are copied unchanged */
export async function stage(
  files: ReadableFiles,
  contents: Contents,
  isIntact: boolean,
  store: Store,
): Promise<StoredState> {
  const state = stateOf(contents);
  const snapshot = new SnapshotWriter(await store.stageSnapshot());
  await snapshot.add({ key: Buffer.of(RecordKind.state), value: encodeStoredMeta(state) });
  // Records must be written in key order.
  await copy(files, contents, RecordKind.bulk, snapshot);
  for (const record of leaseRecords(leasesOf(contents, state.clock, isIntact))) await snapshot.add(record);
  for (const kind of [RecordKind.znode, RecordKind.origin, RecordKind.request, RecordKind.named, RecordKind.version])
    await copy(files, contents, kind, snapshot);
  const { appliedIndex, appliedTerm, membership } = state;
  return snapshot.commit({ index: appliedIndex, term: appliedTerm, membership });
}

/** Copies all records of one kind. */
async function copy(
  files: ReadableFiles,
  { generation }: Contents,
  kind: number,
  snapshot: SnapshotWriter,
): Promise<void> {
  const of = generationKey(Prefix.machine, generation);
  const [from, to] = [Buffer.concat([of, Buffer.of(kind)]), Buffer.concat([of, Buffer.of(kind + 1)])];
  await forEachRecord(files, from, to, [], (key, value) => {
    // Decode only to validate: a corrupt record throws, and forEachRecord skips it. The record counts also exclude
    // corrupt records.
    decodeSnapshotRecord(key, value);
    return snapshot.add({ key: key.subarray(GENERATION_BYTES), value });
  });
}

/**
 * After data loss the last renewals may be missing, so expired leases get a full TTL. Otherwise a key whose lease is
 * missing had been deleted with it, and expires again at once.
 */
function leasesOf({ machine }: Contents, clock: ClusterTime, isIntact: boolean): ReadonlyMap<LeaseId, LeaseState> {
  if (isIntact && machine.surplus === 0) return machine.leases;
  const leases = new Map([...machine.leases, ...machine.live.missingLeases(machine.leases, clock)]);
  if (!isIntact)
    for (const [id, lease] of leases)
      if (lease.deadline <= clock) leases.set(id, { ...lease, deadline: clusterTime(clock + lease.ttlMs) });
  return leases;
}

/** Writes records into a store as a Raft snapshot. */
class SnapshotWriter {
  private readonly hash = createHash('sha256');
  private pending: Buffer[] = [];
  private bytes = 0;

  constructor(private readonly snapshot: StagedSnapshot) {}

  async add(record: RawRecord): Promise<void> {
    const bytes = frameRecord(record);
    this.pending.push(bytes);
    this.bytes += bytes.length;
    if (this.bytes >= WRITE_BYTES) await this.write();
  }

  async commit(start: SnapshotMeta): Promise<StoredState> {
    await this.write();
    const hardState = { term: start.term, votedFor: undefined, commit: start.index, recovering: false };
    return this.snapshot.commit(start, this.hash.digest('hex'), hardState);
  }

  private async write(): Promise<void> {
    const bytes = Buffer.concat(this.pending);
    this.pending = [];
    this.bytes = 0;
    this.hash.update(bytes);
    await this.snapshot.write(bytes);
  }
}

/** Returns the state machine metadata. If its record is missing or stale, it is reconstructed from other records. */
function stateOf({ machine, start, log, hardState, identity }: Contents): StoredMeta {
  const { versions } = machine;
  if (machine.state && machine.isCurrent) return { ...machine.state, versions };
  const empty = { membership: membershipRecord(start?.membership ?? noMembers), chainHash: EMPTY_CHAIN };
  const known = machine.state ?? decodeStoredMeta(wire.MachineRecord.encode(empty));
  return {
    ...known,
    appliedIndex: index(Math.max(1, known.appliedIndex, start?.index ?? 0, machine.appliedIndex)),
    appliedTerm: term(Math.max(1, log.lastTerm, hardState?.term ?? 0)),
    revision: revision(Math.max(1, known.revision, machine.revision)),
    clock: clusterTime(Math.max(known.clock, machine.clock)),
    // The data directory's format number is the feature level required to read it, so the cluster had at least that
    // level.
    level: Math.max(known.level, identity?.format ?? 0),
    versions,
  };
}
