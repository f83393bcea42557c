/** Implements the `etcdserverpb.Maintenance` service. */
import { Code, QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import { need } from '../../core/model/grant.js';
import type { AlarmKind } from '../../replica/monitor/alarms.js';
import type { Member } from '../../server/call/access.js';
import { staleRead } from '../../server/call/call.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import {
  type AlarmRequest,
  type AlarmResponseIn,
  type DowngradeResponseIn,
  type HashKVRequest,
  type HashKVResponseIn,
  type HashRequest,
  type HashResponseIn,
  type MoveLeaderRequest,
  type MoveLeaderResponseIn,
  maintenanceService,
  type StatusRequest,
  type StatusResponseIn,
} from '../../wire/proto/gen/etcd.js';
import { _etcdserverpb_AlarmRequest_AlarmAction as AlarmAction } from '../../wire/proto/gen/etcdserverpb/AlarmRequest.js';
import { AlarmType } from '../../wire/proto/gen/etcdserverpb/AlarmType.js';
import { etcdError, otherEtcdError } from './errors.js';
import { KeySpaceHash } from './hash.js';
import { etcdHeader } from './header.js';
import { numberOf } from './int64.js';
import { streamEtcdSnapshot } from './maintenance-snapshot.js';
import { etcdClusterVersion, etcdVersion } from './version.js';

export function serveMaintenance(table: Handlers): void {
  table.unary(maintenanceService.alarm, onAlarm);
  table.unary(maintenanceService.status, onStatus);
  // Defragment is a no-op, because disk space is reclaimed continuously. As in etcd, the response has no header.
  table.unary(maintenanceService.defragment, (_request, call) => {
    call.require(need.members);
    call.reply({});
  });
  table.unary(maintenanceService.hash, onHash);
  table.unary(maintenanceService.hashKV, onHashKv);
  table.serverStream(maintenanceService.snapshot, (_request, call) => streamEtcdSnapshot(call));
  table.unary(maintenanceService.moveLeader, onMoveLeader);
  table.unary(maintenanceService.downgrade, onDowngrade);
}

const alarmNames: Partial<Record<AlarmKind, keyof typeof AlarmType>> = {
  corrupt: 'CORRUPT',
  nospace: 'NOSPACE',
  diskfull: 'NOSPACE',
};

/** Returns the active alarms that have an etcd equivalent, under etcd's names. */
function alarmsOf({ alarms }: Member) {
  return alarms.flatMap(({ kind, member, isContained }) => {
    const name = alarmNames[kind];
    // To etcd's tools, any alarm means that the whole cluster is unhealthy.
    return name === undefined || isContained ? [] : { name, member };
  });
}

/**
 * An alarm clears itself when its cause ends. Deactivation is therefore a no-op, and its response lists no deactivated
 * alarms.
 */
function onAlarm({ action, alarm: wanted }: AlarmRequest, call: UnaryCall<AlarmResponseIn>): void {
  call.require(action === AlarmAction.GET ? need.status : need.members);
  if (action === AlarmAction.ACTIVATE)
    throw otherEtcdError(Code.UNIMPLEMENTED, 'etcdserver: alarms cannot be activated manually');
  const listed = action === AlarmAction.GET ? alarmsOf(call.replica) : [];
  const alarms = listed.map(({ name, member }) => ({ memberID: member, alarm: AlarmType[name] }));
  call.reply({
    header: etcdHeader(call.replica, call.revision),
    alarms: alarms.filter(({ alarm }) => wanted === AlarmType.NONE || alarm === wanted),
  });
}

function onStatus(_request: StatusRequest, call: UnaryCall<StatusResponseIn>): void {
  call.require(need.status);
  call.settle(statusOf(call.replica, () => call.revision));
}

async function statusOf(replica: Member, revision: () => Revision): Promise<StatusResponseIn> {
  const dbSize = await replica.diskBytes();
  const { leader, term, commitIndex, appliedIndex } = replica.status();
  return {
    header: etcdHeader(replica, revision()),
    version: etcdVersion,
    dbSize,
    dbSizeInUse: dbSize,
    leader: leader ?? 0,
    raftIndex: commitIndex,
    raftTerm: term,
    raftAppliedIndex: appliedIndex,
    errors: [
      ...(leader === undefined ? ['etcdserver: no leader'] : []),
      // Matches how etcd's protobuf library prints an alarm, including the trailing space.
      ...alarmsOf(replica).map(({ name, member }) => `memberID:${member} alarm:${name} `),
    ],
    isLearner: replica.members.find(({ id }) => id === replica.memberId)?.learner ?? false,
    storageVersion: etcdClusterVersion,
    dbSizeQuota: replica.space.quotaBytes ?? 0,
    downgradeInfo: {},
  };
}

/**
 * Hashing requires the permission to take a snapshot. A CRC is linear, so the hashes of two revisions can reveal a
 * short value.
 */
const hashNeed = need.snapshot;

/**
 * Hashes the key space. etcd hashes its entire database file here, which can differ between healthy members and is
 * therefore less useful.
 */
function onHash(_request: HashRequest, call: UnaryCall<HashResponseIn>): void {
  call.require(hashNeed);
  call.readAt(staleRead, () =>
    hashed(call, call.revision, (hash) => ({ header: etcdHeader(call.replica, call.revision), hash })),
  );
}

function onHashKv({ revision }: HashKVRequest, call: UnaryCall<HashKVResponseIn>): void {
  call.require(hashNeed);
  call.readAt(staleRead, ({ revision: current, compactedRevision }) => {
    const wanted = numberOf(revision);
    if (wanted > 0 && wanted < compactedRevision) throw etcdError('Compacted');
    if (wanted > current) throw etcdError('FutureRev');
    const at = wanted > 0 ? (wanted as Revision) : current;
    hashed(call, at, (hash) => ({
      header: etcdHeader(call.replica, call.revision),
      hash,
      // etcd reports -1 rather than 0 if nothing has been compacted.
      compact_revision: compactedRevision === 0 ? -1 : compactedRevision,
      hash_revision: at,
    }));
  });
}

function hashed<Res extends object>(call: UnaryCall<Res>, at: Revision, response: (hash: number) => Res): void {
  const hash = new KeySpaceHash(at);
  call.inTurns((machine) => {
    if (!hash.step(machine)) return false;
    call.reply(response(hash.value));
    return true;
  });
}

/** A follower rejects the request immediately, which needs no quorum. */
function onMoveLeader(request: MoveLeaderRequest, call: UnaryCall<MoveLeaderResponseIn>): void {
  call.require(need.members);
  if (call.replica.status().leader !== call.replica.memberId) throw etcdError('NotLeader');
  call.ifAllowed(need.members, () => moveLeader(request, call));
}

/** Transfers leadership. As in etcd, the response has no header. */
function moveLeader({ targetID }: MoveLeaderRequest, call: UnaryCall<MoveLeaderResponseIn>): void {
  const { replica } = call;
  const target = replica.members.find(({ id }) => String(id) === targetID);
  if (!target || target.learner) throw etcdError('BadLeaderTransferee');
  if (target.id === replica.memberId) {
    call.reply({});
    return;
  }
  call.settle(
    call.transferLeadership(target.id).then(
      () => ({}),
      (thrown: unknown) => {
        throw thrown instanceof QuorateError && thrown.reason === 'TRANSFER_FAILED' ? tookTooLong() : thrown;
      },
    ),
  );
}

function tookTooLong(): Error {
  return otherEtcdError(Code.UNAVAILABLE, 'etcdserver: request timed out, leader transfer took too long');
}

function onDowngrade(_request: object, call: UnaryCall<DowngradeResponseIn>): void {
  call.require(need.members);
  throw otherEtcdError(Code.UNIMPLEMENTED, 'etcdserver: downgrade is not supported');
}
