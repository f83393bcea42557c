/**
 * Encodes and decodes record values. A value is protobuf (proto/quorate/internal/record.proto) followed by a CRC-32 of
 * the key and value. Records that every command writes have hand-written encoders, which take a third of protobufjs's
 * time and are tested against it.
 */
import { clusterTime, index, keyOf, type LeaseId, type MemberId, type Principal, revision, term } from '../base/ids.js';
import { FIRST_LEVEL } from '../base/levels.js';
import type { Command } from '../core/machine/commands/all.js';
import { replaySince } from '../core/machine/replay-levels.js';
import type { BulkState, LeaseState, OriginState, RequestState, StateMachineMeta } from '../core/machine/types.js';
import { ERA_RECORD, type Era } from '../core/model/era.js';
import { type Entry, entryKinds, type HardState, type Membership, type SnapshotMeta } from '../core/raft/types.js';
import { DecodeError } from '../wire/proto/decode-error.js';
import * as wire from '../wire/proto/gen/internal.js';
import { membershipOf, membershipRecord } from '../wire/proto/membership.js';
import { reading } from '../wire/proto/reader.js';
import { CHECKSUM_BYTES, intactValue } from './checksum.js';
import type { RecordBuffer } from './record-buffer.js';
import { bulkFromRecord, bulkToRecord, outcomeFromRecord, outcomeToRecord } from './results.js';
import { GENERATION_BYTES, indexOf, originOf, RecordKind, versionRefOf } from './schema.js';
import type { Identity, SnapshotRecord } from './store.js';
import { decodeVersion } from './version-record.js';
import { decodeZnode } from './znode-record.js';

/** The state machine's metadata, plus the fields that storage adds. */
export type StoredMeta = StateMachineMeta & {
  readonly membership: Membership;
  readonly chainHash: string;
  /** The number of stored key versions. */
  readonly versions: number;
};

/**
 * Returns a view of the value without its checksum.
 * @throws DecodeError if the checksum does not match
 */
export function checkedValue(key: Buffer, stored: Buffer): Buffer {
  const value = intactValue(key, stored);
  if (!value) throw new DecodeError(stored.length < CHECKSUM_BYTES ? 'it is truncated' : 'checksum mismatch');
  return value;
}

// ---- singleton records ----

export function encodeIdentity({ clusterId, memberId, memberName }: Identity, format: number): Buffer {
  return wire.Identity.encode({ format, clusterId, memberId, memberName });
}
export function decodeIdentity(value: Buffer): Identity & { readonly format: number } {
  const record = wire.Identity.decode(value);
  return {
    format: record.format,
    clusterId: record.clusterId as Identity['clusterId'],
    memberId: record.memberId as MemberId,
    memberName: record.memberName,
  };
}

export function encodeHardState(state: HardState): Buffer {
  const { term, votedFor, commit, recovering } = state;
  return wire.HardState.encode({ term, votedFor: votedFor ?? 0, commit, recovering });
}
export function decodeHardState(value: Buffer): HardState {
  const record = wire.HardState.decode(value);
  return {
    term: term(record.term),
    votedFor: record.votedFor === 0 ? undefined : (record.votedFor as MemberId),
    commit: index(record.commit),
    recovering: record.recovering,
  };
}

export function encodeLogStart(start: SnapshotMeta): Buffer {
  return wire.LogStart.encode({ index: start.index, term: start.term, membership: membershipRecord(start.membership) });
}
export function decodeLogStart(value: Buffer): SnapshotMeta {
  const record = wire.LogStart.decode(value);
  return { index: index(record.index), term: term(record.term), membership: decodeMembership(record.membership) };
}

function decodeMembership(record: wire.Membership | null): Membership {
  if (!record) throw new DecodeError('it has no membership');
  return membershipOf(record);
}

export function encodeStoredMeta(state: StoredMeta): Buffer {
  return wire.MachineRecord.encode({
    appliedIndex: state.appliedIndex,
    appliedTerm: state.appliedTerm,
    revision: state.revision,
    compactedRevision: state.compactedRevision,
    ...(state.compactionCursor === undefined
      ? {}
      : { compactionCursor: Buffer.from(state.compactionCursor, 'latin1') }),
    clock: state.clock,
    chainHash: state.chainHash,
    membership: membershipRecord(state.membership),
    versions: state.versions,
    // Omit the first feature level, so the bytes match those of members that predate feature levels.
    ...(state.level >= replaySince.level && { level: state.level }),
  });
}
export function decodeStoredMeta(value: Buffer): StoredMeta {
  const record = wire.MachineRecord.decode(value);
  return {
    appliedIndex: index(record.appliedIndex),
    appliedTerm: term(record.appliedTerm),
    revision: revision(record.revision),
    compactedRevision: revision(record.compactedRevision),
    compactionCursor: record.compactionCursor ? keyOf(record.compactionCursor) : undefined,
    clock: clusterTime(record.clock),
    chainHash: record.chainHash,
    membership: decodeMembership(record.membership),
    versions: record.versions,
    level: record.level === 0 ? FIRST_LEVEL : record.level,
  };
}

// ---- log ----

export function writeEntry(out: RecordBuffer, entry: Entry): void {
  out.numberField(1, entry.term);
  out.numberField(2, entryKinds.indexOf(entry.kind));
  out.bytesField(3, entry.data);
}
export function decodeEntry(key: Buffer, value: Buffer): Entry {
  const record = wire.LogEntry.decode(value);
  const kind = entryKinds[record.kind];
  if (kind === undefined) throw new DecodeError(`unknown kind ${record.kind}`);
  const position = indexOf(key);
  if (position === undefined) throw new DecodeError('its key has the wrong length');
  return { index: index(position), term: term(record.term), kind, data: record.data };
}

// ---- state machine ----

export function writeLease(out: RecordBuffer, lease: LeaseState): void {
  out.numberField(1, lease.ttlMs);
  out.numberField(2, lease.deadline);
  out.numberField(3, lease.ofRegistration ? 1 : 0);
  out.numberField(4, lease.ofMachine ? 1 : 0);
  if (lease.session) {
    out.numberField(5, lease.session.epoch);
    out.latin1Field(6, lease.session.passwordHash);
  }
  if (lease.owner !== undefined) out.numberField(7, lease.owner);
  if (lease.creator !== undefined) out.numberField(8, lease.creator);
  if (lease.via !== undefined) out.numberField(9, lease.via);
  if (lease.extendedMs !== undefined) out.numberField(10, lease.extendedMs);
  if (lease.expiredAt !== undefined) out.numberField(11, lease.expiredAt);
}
export function writeOrigin(out: RecordBuffer, origin: OriginState): void {
  out.numberField(1, origin.incarnation);
  out.numberField(2, origin.lastSequence);
}

/**
 * Decodes any state machine record except the metadata record.
 * @throws DecodeError
 */
export function decodeSnapshotRecord(key: Buffer, value: Buffer): SnapshotRecord {
  switch (key[GENERATION_BYTES]) {
    case RecordKind.version: {
      const ref = versionRefOf(key);
      if (!ref) throw new DecodeError('its key has the wrong length');
      return { kind: 'version', version: decodeVersion(value, ref) };
    }
    case RecordKind.lease: {
      const record = wire.LeaseRecord.decode(value);
      const lease: LeaseState = {
        ttlMs: record.ttlMs,
        deadline: clusterTime(record.deadlineMs),
        ofRegistration: record.ofRegistration,
        ofMachine: record.ofMachine,
        ...(record.sessionEpoch > 0 && {
          session: { epoch: record.sessionEpoch, passwordHash: record.sessionPasswordHash },
        }),
        ...(record.owner > 0 && { owner: record.owner as Principal }),
        ...(record.creator > 0 && { creator: record.creator as Principal }),
        ...(record.via > 0 && { via: record.via as MemberId }),
        ...(record.extendedMs > 0 && { extendedMs: record.extendedMs }),
        ...(record.expiredAt > 0 && { expiredAt: record.expiredAt }),
      };
      return { kind: 'lease', id: key.toString('latin1', GENERATION_BYTES + 1) as LeaseId, lease };
    }
    case RecordKind.znode:
      return { kind: 'znode', path: keyOf(key.subarray(GENERATION_BYTES + 1)), record: decodeZnode(value) };
    case RecordKind.origin: {
      const record = wire.OriginRecord.decode(value);
      const member = originOf(key);
      if (member === undefined) throw new DecodeError('its key has the wrong length');
      return { kind: 'origin', member, state: { incarnation: record.incarnation, lastSequence: record.lastSequence } };
    }
    case RecordKind.request:
      return {
        kind: 'request',
        id: key.toString('utf8', GENERATION_BYTES + 1),
        record: decodeRequest(value),
      };
    case RecordKind.named:
      return { kind: 'named', name: key.toString('utf8', GENERATION_BYTES + 1), json: value.toString() };
    case RecordKind.bulk:
      return { kind: 'bulk', stream: key.toString('utf8', GENERATION_BYTES + 1), state: decodeBulk(value) };
    default:
      throw new DecodeError('its record kind is unknown');
  }
}

/**
 * Returns the era if this is its record.
 * @throws DecodeError
 */
export function eraIn(record: SnapshotRecord): Era | undefined {
  if (record.kind !== 'named' || record.name !== ERA_RECORD) return undefined;
  return reading('era', () => JSON.parse(record.json ?? '') as Era);
}

/** The field number of each command kind in the Command message. */
const commandNumbers: Readonly<Record<Command['kind'], number>> = {
  put: 1,
  deleteRange: 2,
  txn: 3,
  compact: 4,
  leaseGrant: 5,
  leaseRevoke: 6,
  leaseKeepAlive: 7,
  configPublish: 8,
  configRollback: 9,
  register: 10,
  deregister: 11,
  setStatus: 12,
  setWeight: 55,
  setEvacuation: 63,
  setHealth: 13,
  putService: 14,
  bulk: 16,
  changeAuth: 17,
  auditHeads: 18,
  releaseBegin: 19,
  releaseMove: 20,
  releaseJudge: 21,
  putNamespace: 24,
  putSchema: 25,
  propose: 28,
  proposalMove: 29,
  secretKeys: 34,
  configForget: 35,
  configPurge: 36,
  removeNamespace: 37,
  znodeSession: 40,
  znodeWrite: 41,
  putQuota: 47,
  changeWebhook: 48,
  webhookReport: 49,
};
const commandKinds = new Map(
  (Object.keys(commandNumbers) as Command['kind'][]).map((kind) => [commandNumbers[kind], kind]),
);

export function encodeRequest(request: RequestState): Buffer {
  return wire.RequestRecord.encode({
    appliedAtMs: request.appliedAt,
    outcome: outcomeToRecord(request.outcome),
    index: request.index,
    position: request.position,
    command: commandNumbers[request.command],
    fingerprint: request.fingerprint,
  });
}
export function decodeRequest(value: Buffer): RequestState {
  const record = wire.RequestRecord.decode(value);
  if (!record.outcome) throw new DecodeError('it has no outcome');
  const command = commandKinds.get(record.command);
  if (command === undefined) throw new DecodeError(`unknown command ${record.command}`);
  return {
    index: index(record.index),
    position: record.position,
    appliedAt: clusterTime(record.appliedAtMs),
    command,
    fingerprint: record.fingerprint || undefined,
    outcome: outcomeFromRecord(record.outcome),
  };
}

export function encodeBulk({ last, appliedAt, index, position, packets }: BulkState): Buffer {
  return wire.BulkRecord.encode({
    last,
    appliedAtMs: appliedAt,
    index,
    position,
    packets: packets.map(({ first, count, result }) => ({ first, count, result: bulkToRecord(result) })),
  });
}
export function decodeBulk(value: Buffer): BulkState {
  const record = wire.BulkRecord.decode(value);
  return {
    last: record.last,
    appliedAt: clusterTime(record.appliedAtMs),
    index: index(record.index),
    position: record.position,
    packets: record.packets.map(({ first, count, result }) => {
      if (!result) throw new DecodeError('a packet has no result');
      return { first, count, result: bulkFromRecord(result) };
    }),
  };
}
