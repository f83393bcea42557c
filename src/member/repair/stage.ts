/** Puts the machine's records that can be read into an empty store, made to fit together. */
import { createHash } from 'node:crypto';
import { clusterTime, index, type LeaseId, revision, term } from '../../base/ids.js';
import { MARK_KEPT_MS } from '../../core/machine/bounds.js';
import type { LeaseState } from '../../core/machine/types.js';
import { MARK_ROOT, REGISTRY_ROOT } from '../../core/model/registry-keys.js';
import type { SnapshotMeta } from '../../core/raft/types.js';
import { EMPTY_CHAIN } from '../../storage/chain.js';
import { RecordBuffer } from '../../storage/record-buffer.js';
import {
  decodeImageRecord,
  decodeMachineState,
  encodeMachineState,
  type MachineState,
  writeLease,
} from '../../storage/records.js';
import { GENERATION_BYTES, generationKey, Kind, Prefix } from '../../storage/schema.js';
import type { StagedImage, Store, StoredState } from '../../storage/store.js';
import * as wire from '../../wire/proto/gen/internal.js';
import { membershipRecord, noMembers } from '../../wire/proto/membership.js';
import { framed, type RawRecord } from '../backup/image-records.js';
import { type Contents, forEachRecord } from './contents.js';
import type { ReadableFiles } from './readable-files.js';

/** Keys whose lease cannot be read get a new one: who registered an instance does so again within seconds, others may renew theirs seldom. */
const INSTANCE_TTL_MS = 60_000;
const OTHER_TTL_MS = 3_600_000;
const WRITE_BYTES = 256 * 1024;

/** @param isWhole nothing is missing: the records are taken as they are */
export async function stage(
  files: ReadableFiles,
  contents: Contents,
  isWhole: boolean,
  store: Store,
): Promise<StoredState> {
  const state = stateOf(contents);
  const image = new ImageWriter(await store.stageImage());
  await image.add({ key: Buffer.of(Kind.state), value: encodeMachineState(state) });
  // In the order of their keys.
  await copy(files, contents, Kind.bulk, image);
  for (const [id, lease] of leasesOf(contents, state.clock, isWhole))
    await image.add({
      key: Buffer.concat([Buffer.of(Kind.lease), Buffer.from(id, 'latin1')]),
      value: leaseValue(lease),
    });
  for (const kind of [Kind.znode, Kind.origin, Kind.request, Kind.auth, Kind.version])
    await copy(files, contents, kind, image);
  const { appliedIndex, appliedTerm, membership } = state;
  return image.commit({ index: appliedIndex, term: appliedTerm, membership });
}

/** Copies the records of a kind. */
async function copy(files: ReadableFiles, { generation }: Contents, kind: number, image: ImageWriter): Promise<void> {
  const of = generationKey(Prefix.machine, generation);
  const [from, to] = [Buffer.concat([of, Buffer.of(kind)]), Buffer.concat([of, Buffer.of(kind + 1)])];
  await forEachRecord(files, from, to, [], (key, value) => {
    // One that cannot be decoded was not counted either.
    decodeImageRecord(key, value);
    return image.add({ key: key.subarray(GENERATION_BYTES), value });
  });
}

/** In order. Where something is missing, the last renewals may be: a lease that would be over has its whole time again. */
function leasesOf({ machine }: Contents, clock: number, isWhole: boolean): readonly (readonly [LeaseId, LeaseState])[] {
  const leases = new Map(machine.leases);
  if (!isWhole) {
    const anew = (ttlMs: number) => ({ ttlMs, deadline: clusterTime(clock + ttlMs) });
    for (const [id, lease] of leases) if (lease.deadline <= clock) leases.set(id, { ...lease, ...anew(lease.ttlMs) });
    for (const [id, keys] of machine.lostLeases) {
      const ofRegistration = keys.every((key) => key.startsWith(REGISTRY_ROOT));
      const ofMachine = keys.every((key) => key.startsWith(MARK_ROOT));
      const ttlMs = ofRegistration ? INSTANCE_TTL_MS : ofMachine ? MARK_KEPT_MS : OTHER_TTL_MS;
      leases.set(id, { ...anew(ttlMs), ofRegistration, ofMachine });
    }
  }
  return [...leases].sort(([a], [b]) => (a < b ? -1 : 1));
}

function leaseValue(lease: LeaseState): Buffer {
  const out = new RecordBuffer();
  out.start(0);
  writeLease(out, lease);
  return Buffer.from(out.value);
}

/** Records on their way into a store as an image. */
class ImageWriter {
  private readonly hash = createHash('sha256');
  private waiting: Buffer[] = [];
  private bytes = 0;

  constructor(private readonly image: StagedImage) {}

  async add(record: RawRecord): Promise<void> {
    const bytes = framed(record);
    this.waiting.push(bytes);
    this.bytes += bytes.length;
    if (this.bytes >= WRITE_BYTES) await this.write();
  }

  async commit(start: SnapshotMeta): Promise<StoredState> {
    await this.write();
    const hardState = { term: start.term, votedFor: undefined, commit: start.index, recovering: false };
    return this.image.commit(start, this.hash.digest('hex'), hardState);
  }

  private async write(): Promise<void> {
    const bytes = Buffer.concat(this.waiting);
    this.waiting = [];
    this.bytes = 0;
    this.hash.update(bytes);
    await this.image.write(bytes);
  }
}

/** Where the machine stands; made of what else is there if its own record is missing, or is an older one. */
function stateOf({ machine, start, log, hardState, identity }: Contents): MachineState {
  const { versions } = machine;
  if (machine.state && machine.isCurrent) return { ...machine.state, versions };
  const nothing = { membership: membershipRecord(start?.membership ?? noMembers), chainHash: EMPTY_CHAIN };
  const known = machine.state ?? decodeMachineState(wire.MachineRecord.encode(nothing));
  return {
    ...known,
    appliedIndex: index(Math.max(1, known.appliedIndex, start?.index ?? 0, machine.appliedIndex)),
    appliedTerm: term(Math.max(1, log.lastTerm, hardState?.term ?? 0)),
    revision: revision(Math.max(1, known.revision, machine.revision)),
    clock: clusterTime(Math.max(known.clock, machine.clock)),
    // The directory says what a version must know to read it.
    level: Math.max(known.level, identity?.format ?? 0),
    versions,
  };
}
