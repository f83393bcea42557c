/** `quorate.v1.ClusterService`. */

import { unreachable } from '../../base/assert.js';
import { SharedWork } from '../../base/async/shared-work.js';
import type { ClusterCondition } from '../../base/conditions/condition.js';
import { QuorateError } from '../../base/errors.js';
import type { MemberId } from '../../base/ids.js';
import { KNOWN_LEVEL } from '../../base/levels.js';
import type { MemoryReport } from '../../base/memory/process-memory.js';
import { availableMemory } from '../../base/system/memory.js';
import { openFilesLimit } from '../../base/system/open-files.js';
import { need } from '../../core/model/grant.js';
import { checkRequestId, checkRevision, shown } from '../../core/model/validate.js';
import type { RaftRole } from '../../core/raft/types.js';
import type { Credentials } from '../../net/tls/credentials.js';
import type { PortTls } from '../../net/tls/port-security.js';
import type { Replica } from '../../replica/types.js';
import type { Access, Member } from '../../server/call/access.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { whenScrubbed } from '../../server/call/when-scrubbed.js';
import type { Conditions } from '../../server/conditions/conditions.js';
import { type Handlers, withPermission } from '../../server/grpc/handlers.js';
import { memberName } from '../../server/peer-query/local-status.js';
import {
  type CompactRequest,
  type CompactResponseIn,
  clusterService,
  type ListMembersResponseIn,
  type MemberMemoryIn,
  type MemberSafeguardsIn,
  type RebalanceRequest,
  type RebalanceResponseIn,
  type StatusResponseIn,
  type TransferLeadershipRequest,
  type TransferLeadershipResponseIn,
  type UpgradeRequest,
  type UpgradeResponseIn,
} from '../../wire/proto/gen/quorate.js';
import { JoinTickets } from './join-tickets.js';
import { memberView, serveMembers } from './members.js';
import { streamSnapshot } from './snapshot.js';

export interface XdsAddresses {
  readonly address: string;
  readonly advertised: string | undefined;
}

export interface ClusterOptions {
  readonly clusterName: string;
  readonly tls: PortTls | undefined;
  readonly xds?: XdsAddresses | undefined;
  readonly safeguards: () => MemberSafeguardsIn;
  readonly conditions: Conditions;
  readonly memory?: () => MemoryReport;
}

export function serveCluster(table: Handlers, replica: Replica, options: ClusterOptions): void {
  const { clusterName, tls, xds, safeguards, conditions } = options;
  const hashed = new SharedWork(() => stateHash(replica));
  const tickets = new JoinTickets(clusterName, tls);
  table.unary(clusterService.status, ({ withStateHash }, call) => {
    call.require(withStateHash ? need.members : need.status);
    call.settle(
      statusOf(call, withStateHash ? hashed : undefined).then((status) => ({
        ...status,
        ...hostStatus(replica, tls?.credentials),
        safeguards: safeguards(),
        memory: options.memory && memoryStatus(options.memory()),
        xdsAddress: xds?.address,
        xdsAdvertised: xds?.advertised,
      })),
    );
  });
  table.unary(clusterService.listConditions, (_request, call) => {
    call.require(need.status);
    call.after(conditions.list(call), (found) =>
      call.reply({ header: headerOf(replica, call.machine.revision), conditions: found.map(plainCondition) }),
    );
  });
  table.unary(clusterService.listMembers, (_request, call) => onListMembers(clusterName, call, tickets));
  table.unary(clusterService.rebalance, onRebalance);
  table.unary(clusterService.transferLeadership, withPermission(need.members, onTransferLeadership));
  serveMembers(table, tickets);
  table.unary(clusterService.upgrade, withPermission(need.members, onUpgrade));
  table.unary(clusterService.compact, onCompact);
  table.serverStream(clusterService.snapshot, streamSnapshot);
}

export function plainCondition({ affected, ...fields }: ClusterCondition) {
  return { ...fields, ...(affected && { affected: [...affected] }) };
}

async function statusOf(call: Access, hashed: SharedWork<StateHash> | undefined): Promise<StatusResponseIn> {
  const { replica, version } = call;
  const { hash, index } = hashed ? await hashed.result() : { hash: '', index: 0 };
  const diskBytes = await replica.diskBytes();
  const status = replica.status();
  const { space } = replica;
  const { machine } = call;
  const { keys, leases } = machine.status();
  return {
    header: headerOf(replica, machine.revision),
    name: replica.memberName,
    role: roleName(status.role),
    leaderId: status.leader ?? 0,
    leaderName: memberName(replica, status.leader),
    lastIndex: status.lastIndex,
    commitIndex: status.commitIndex,
    appliedIndex: status.appliedIndex,
    firstIndex: status.firstIndex,
    compactedRevision: machine.compactedRevision,
    leaderContactAgeMs: Math.round(status.leaderContactAgeMs),
    keys,
    leases,
    exposedZnodes: machine.auth.enabled ? 0 : machine.znodes.records.restricted,
    unprotected: call.isUnprotected,
    drill: machine.era.isDrill === true,
    watchers: replica.hub.size,
    memoryBytes: process.memoryUsage.rss(),
    diskBytes,
    diskFreeBytes: replica.disk?.freeBytes ?? 0,
    diskReserveBytes: replica.disk?.reserveBytes ?? 0,
    serverVersion: version,
    startedAtMs: Math.round(performance.timeOrigin),
    stateHash: hash,
    stateHashIndex: index,
    clusterClockMs: status.clusterClock,
    recovering: status.recovering,
    alarms: replica.alarms.map(({ kind, member, since, message }) => ({
      kind,
      memberId: member,
      member: memberName(replica, member),
      sinceMs: since,
      message,
    })),
    level: status.level,
    knownLevel: KNOWN_LEVEL,
    dataBytes: space.usedBytes,
    quotaBytes: space.quotaBytes ?? 0,
    quotaMember: memberName(replica, space.member),
  };
}

/** Host and certificate details for `quorate doctor` to check. */
function hostStatus(replica: Replica, credentials: Credentials | undefined): StatusResponseIn {
  const files = openFilesLimit();
  const { stages, recentSyncMs = 0, cpu = null } = replica.load();
  return {
    wallClockMs: Date.now(),
    syncMeanMs: stages.typicalSyncMs,
    recentSyncMs,
    cpu,
    openFilesLimit: Number.isSafeInteger(files) ? files : 0,
    memoryLimitBytes: availableMemory(),
    certificateEndMs: credentials?.expiresAt.member ?? 0,
    caEndMs: credentials?.expiresAt.ca ?? 0,
  };
}

function memoryStatus({ usedBytes, limitBytes, startupLimitBytes, recentRejections }: MemoryReport): MemberMemoryIn {
  return { unreclaimableBytes: usedBytes ?? 0, limitBytes, startupLimitBytes, recentRejections };
}

interface StateHash {
  readonly hash: string;
  readonly index: number;
}

async function stateHash(replica: Replica): Promise<StateHash> {
  const snapshot = await replica.openSnapshot();
  try {
    return { hash: await snapshot.hash(), index: snapshot.start.index };
  } finally {
    await snapshot.close();
  }
}

function roleName(role: RaftRole): string {
  switch (role) {
    case 'leader':
      return 'LEADER';
    case 'follower':
      return 'FOLLOWER';
    case 'candidate':
      return 'CANDIDATE';
    case 'preCandidate':
      return 'PRE_CANDIDATE';
    default:
      return unreachable(role);
  }
}

function onListMembers(clusterName: string, call: UnaryCall<ListMembersResponseIn>, tickets: JoinTickets): void {
  if (tickets.isPresentedBy(call)) tickets.require(call);
  else call.require(need.status);
  const { replica } = call;
  call.reply({
    header: headerOf(replica, call.revision),
    clusterName,
    members: replica.members.map(memberView),
    leaderId: replica.status().leader ?? 0,
  });
}

function onRebalance(request: RebalanceRequest, call: UnaryCall<RebalanceResponseIn>): void {
  call.require(need.status);
  const target = call.balancer.takeTarget(request, call.connectionKey);
  call.reply({ header: headerOf(call.replica, call.revision), target: target && memberView(target) });
}

export function onTransferLeadership(
  request: TransferLeadershipRequest,
  call: UnaryCall<TransferLeadershipResponseIn>,
): void {
  const { replica } = call;
  call.settle(
    call.transferLeadership(memberId(replica, request.to)).then((leaderId) => ({
      header: headerOf(replica, call.revision),
      leaderId,
      leaderName: memberName(replica, leaderId),
    })),
  );
}

/** Returns undefined for an empty name, which lets the replica choose the new leader. */
function memberId(replica: Member, name: string): MemberId | undefined {
  if (name === '') return undefined;
  const member = replica.members.find((candidate) => candidate.name === name);
  if (!member) throw new QuorateError('MEMBER_NOT_FOUND', `member ${shown(name)} not found`, { member: name });
  return member.id;
}

function onUpgrade(_request: UpgradeRequest, call: UnaryCall<UpgradeResponseIn>): void {
  const { replica } = call;
  call.settle(call.raiseLevel().then((level) => ({ header: headerOf(replica, call.revision), level })));
}

const scrubWaitMs = 1_000;

function onCompact(request: CompactRequest, call: UnaryCall<CompactResponseIn>): void {
  checkRequestId(request.requestId);
  const revision = checkRevision(request.revision, 'revision');
  call.executeOrFail({ kind: 'compact', revision }, request.requestId, 'compact', ({ compactedRevision }, after) => {
    const respond = (deleting: boolean) =>
      call.reply({ header: headerOf(call.replica, after), compactedRevision, deleting });
    if (request.physical) whenScrubbed(call, call.waitAtMost(scrubWaitMs), respond);
    else respond(call.machine.compacting);
  });
}
