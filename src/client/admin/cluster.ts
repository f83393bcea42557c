/** Cluster administration: membership, leadership, upgrades, compaction and backups. */

import { type ClusterCondition, severities } from '../../base/conditions/condition.js';
import { QuorateError } from '../../base/errors.js';
import {
  type CompactResponse,
  clusterService,
  type DeleteInvalidRecordResponse,
  type ListConditionsResponse,
  type ListInvalidRecordsResponse,
  type ListMembersResponse,
  type Member,
  type StatusResponse,
  type TransferLeadershipResponse,
  type UpgradeResponse,
} from '../../wire/proto/gen/quorate.js';
import { flag } from '../checks.js';
import type { RpcResponse } from '../connection/client-call.js';
import type { Connection } from '../connection/connection.js';
import { cancelled } from '../errors.js';
import type { CallOptions } from '../options.js';
import { streamBackup } from './backup.js';

/** Options for `cluster.status`. */
export interface StatusOptions extends CallOptions {
  /**
   * Queries only this endpoint, without retries. It must be one of the client's endpoints. By default, any member
   * responds.
   */
  readonly endpoint?: string | undefined;
  /** Also computes the state hash, which reads all of the data. */
  readonly withStateHash?: boolean | undefined;
}

/** The status of one member. */
export interface MemberStatus extends Omit<StatusResponse, 'header'> {
  readonly clusterId: number;
  readonly memberId: number;
  /** The member's current Raft term. */
  readonly term: number;
  /** The latest store revision that the member has applied. */
  readonly revision: number;
}

/** A member of the cluster. */
export interface ClusterMember {
  readonly id: number;
  /**
   * The name and client address are empty if an etcd client added the member by peer address and it has never started.
   */
  readonly name: string;
  /** The host:port that clients connect to. */
  readonly clientAddress: string;
  /** The host:port that other members connect to. */
  readonly peerAddress: string;
  /** True if the member serves reads and watches but does not vote. */
  readonly learner: boolean;
  /** True if the member is a learner that shares the clients and the health checks with the voters. Otherwise absent. */
  readonly readReplica?: boolean;
}

/** A member to add to the cluster. */
export interface NewMember {
  readonly name: string;
  /** The host:port that clients connect to. */
  readonly clientAddress: string;
  /** The host:port that other members connect to. */
  readonly peerAddress: string;
}

/** The result of `cluster.invalidRecords`. */
export interface InvalidRecords {
  /**
   * The first 1,000 invalid records, unusable ones first. Usable ones are still served, with the invalid field
   * converted or ignored.
   */
  readonly records: readonly { readonly key: string; readonly problem: string; readonly unusable: boolean }[];
  /** The total number of invalid records. */
  readonly total: number;
}

/** Options for `cluster.compact`. */
export interface CompactOptions extends CallOptions {
  /** Also waits until the old versions are deleted, so that no later backup has them. That can outlast `timeoutMs`. */
  readonly physical?: boolean | undefined;
}

/** Administers the cluster. Available as `quorate.cluster`. Methods reject with a `QuorateError`. */
export class ClusterClient {
  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /** Returns the status of one member. Works without a quorum. */
  async status(options?: StatusOptions): Promise<MemberStatus> {
    const { endpoint } = options ?? {};
    const only = endpoint === undefined ? undefined : this.connection.endpointAt(endpoint);
    const request = { withStateHash: options?.withStateHash ?? false };
    return this.connection.unary(procedures.status, request, options, only);
  }

  /** Lists the lasting states that an operator must know about, most severe first. Works without a quorum. */
  conditions(options?: CallOptions): Promise<ClusterCondition[]> {
    return this.connection.unary(procedures.conditions, {}, options);
  }

  /** Lists the members. `leaderId` is 0 if no leader is known. */
  members(options?: CallOptions): Promise<{ readonly members: readonly ClusterMember[]; readonly leaderId: number }> {
    return this.connection.unary(procedures.members, {}, options);
  }

  /**
   * Returns the cluster's ID and name. The name is empty if the responding member does not know it. `timelineId` changes
   * when the cluster is restored or re-created.
   */
  identity(
    options?: CallOptions,
  ): Promise<{ readonly id: number; readonly name: string; readonly timelineId?: number }> {
    return this.connection.unary(procedures.identity, {}, options);
  }

  /**
   * Transfers leadership to the named member or, by default, to the most up-to-date member.
   * @throws QuorateError TRANSFER_FAILED, MEMBER_NOT_FOUND
   */
  transferLeadership(
    to?: string,
    options?: CallOptions,
  ): Promise<{ readonly leaderId: number; readonly leaderName: string }> {
    return this.connection.unary(procedures.transferLeadership, { to }, options);
  }

  /**
   * Adds a member as a learner. It is promoted to voter once it has caught up, unless `stayLearner` is set. Adding the
   * same member again succeeds.
   * @throws QuorateError MEMBER_EXISTS, TOO_MANY_MEMBERS
   */
  addMember(
    member: NewMember,
    options?: CallOptions & { readonly stayLearner?: boolean | undefined },
  ): Promise<ClusterMember> {
    const request = { ...member, stayLearner: options?.stayLearner ?? false };
    return this.connection.unary(procedures.add, request, options);
  }

  /**
   * Promotes a learner to voter.
   * @throws QuorateError MEMBER_NOT_FOUND, MEMBER_NOT_READY, QUORUM_AT_RISK
   */
  promoteMember(name: string, options?: CallOptions): Promise<void> {
    return this.connection.unary(procedures.promote, { name }, options);
  }

  /**
   * Marks or unmarks a learner as a read replica, which shares the clients and the health checks with the voters. Mark
   * only learners at the voters' site.
   * @throws QuorateError MEMBER_NOT_FOUND, INVALID_FIELD for a voter
   */
  setReadReplica(name: string, enabled: boolean, options?: CallOptions): Promise<void> {
    return this.connection.unary(procedures.setReadReplica, { name, enabled }, options);
  }

  /**
   * Removes a member, even if it is the leader or is down. The removed member shuts itself down. For an unnamed member,
   * pass its ID in hex.
   * @throws QuorateError MEMBER_NOT_FOUND, QUORUM_AT_RISK
   */
  async removeMember(name: string, options?: CallOptions): Promise<void> {
    // Remove by ID, so that a retry cannot remove a different member with the same name.
    const id = await this.idOf(name, options);
    await this.connection.unary(procedures.remove, { id }, options);
  }

  /**
   * Adds a learner that replaces a voter once it has caught up. Returns the learner.
   * @throws QuorateError MEMBER_NOT_FOUND, MEMBER_EXISTS
   */
  async replaceMember(name: string, successor: NewMember, options?: CallOptions): Promise<ClusterMember> {
    const id = await this.idOf(name, options);
    return this.connection.unary(procedures.replace, { id, successor }, options);
  }

  private async idOf(name: string, options?: CallOptions): Promise<number> {
    const { members } = await this.members(options);
    const found = members.filter((member) => name !== '' && name === (member.name || member.id.toString(16)));
    const { id } = found.find(({ learner }) => !learner) ?? found[0] ?? {};
    if (id === undefined)
      throw new QuorateError('MEMBER_NOT_FOUND', `the cluster has no member '${name}'`, { member: name });
    return id;
  }

  /**
   * Raises the cluster's feature level to the highest level that a member supports. Call it after upgrading all
   * members. Afterward, members cannot be downgraded.
   * @throws QuorateError LEVEL_NOT_KNOWN
   */
  upgrade(options?: CallOptions): Promise<{ readonly level: number }> {
    return this.connection.unary(procedures.upgrade, {}, options);
  }

  /**
   * Discards all revisions below `revision` (by default the current revision), except the latest version of each
   * existing key.
   * @throws QuorateError REVISION_COMPACTED, REVISION_IN_FUTURE
   */
  async compact(revision?: number, options?: CompactOptions): Promise<{ readonly compactedRevision: number }> {
    const request = { revision, requestId: this.connection.nextRequestId(), physical: options?.physical };
    for (;;) {
      const { compactedRevision, deleting } = await this.connection.unary(procedures.compact, request, options);
      if (!deleting || !request.physical) return { compactedRevision };
    }
  }

  /** Lists stored records that this version considers invalid. Requires the `admin` permission. */
  invalidRecords(options?: CallOptions): Promise<InvalidRecords> {
    return this.connection.unary(procedures.invalidRecords, {}, options);
  }

  /**
   * Deletes an invalid record. Returns false if the record is valid or does not exist. Requires the `admin` permission.
   */
  deleteInvalidRecord(key: string, options?: CallOptions): Promise<boolean> {
    return this.connection.unary(procedures.deleteInvalidRecord, { key }, options);
  }

  /**
   * Streams a consistent backup in chunks. The generator returns the backup's SHA-256 in lowercase hex. The backup has
   * every write that was acknowledged before the call. Members are tried in turn, and share the client's timeout to
   * confirm that they are up to date.
   * @throws QuorateError NO_QUORUM if no member can confirm that
   * @throws QuorateError UNREACHABLE if the member fails midway. A backup cannot be resumed on another member.
   * @throws QuorateError BACKUP_CANCELED if the caller stops reading for a minute, or the member's disk fills up
   */
  async *snapshot(options?: {
    readonly signal?: AbortSignal | undefined;
    /**
     * Accepts a member without a quorum, whose data may lack acknowledged writes. Only the configured endpoints are
     * used.
     */
    readonly stale?: boolean | undefined;
  }): AsyncGenerator<Uint8Array, string, undefined> {
    if (this.connection.closed) throw cancelled('the client is closed');
    const [signal, stale] = [options?.signal, flag(options?.stale ?? false, 'stale')];
    // A stream is not retried with a new session, so first make a cheap request that logs in or renews it.
    if (this.connection.identity.hasSecret) await this.members({ signal });
    return yield* streamBackup(this.connection, stale, signal);
  }
}

function clusterMember({ id, name, clientAddress, peerAddress, learner, readReplica }: Member): ClusterMember {
  return { id, name, clientAddress, peerAddress, learner, ...(readReplica && { readReplica }) };
}

function added({ member }: RpcResponse & { readonly member: Member | null }): ClusterMember {
  if (!member)
    throw new QuorateError('UNKNOWN', 'the member was added, but the responding member has not applied the change yet');
  return clusterMember(member);
}

/** Defaults for the status fields that a member may omit. A copy of the response has only those that were sent. */
const statusDefaults: Partial<StatusResponse> = {
  xdsAddress: '',
  xdsAdvertised: '',
  memory: null,
  safeguards: null,
  cpu: null,
};

const procedures = {
  add: { method: clusterService.addMember, writes: true, convert: added },
  promote: { method: clusterService.promoteMember, writes: true, convert: () => undefined },
  remove: { method: clusterService.removeMember, writes: true, convert: () => undefined },
  replace: { method: clusterService.replaceMember, writes: true, convert: added },
  status: {
    method: clusterService.status,
    convert({ header, ...status }: StatusResponse): MemberStatus {
      return {
        ...statusDefaults,
        ...status,
        clusterId: header?.clusterId ?? 0,
        memberId: header?.memberId ?? 0,
        term: header?.term ?? 0,
        revision: header?.revision ?? 0,
      };
    },
  },
  members: {
    method: clusterService.listMembers,
    convert: ({ members, leaderId }: ListMembersResponse) => ({
      members: members.map(clusterMember),
      leaderId,
    }),
  },
  identity: {
    method: clusterService.listMembers,
    convert: ({ header, clusterName }: ListMembersResponse) => ({
      id: header?.clusterId ?? 0,
      name: clusterName,
      timelineId: header?.timelineId ?? 0,
    }),
  },
  conditions: {
    method: clusterService.listConditions,
    convert: ({ conditions }: ListConditionsResponse): ClusterCondition[] =>
      conditions.map(({ severity, namespace, id, author, reason, affected, sinceMs, untilMs, ...texts }) => ({
        ...texts,
        severity: severities.find((each) => each === severity) ?? 'warning',
        namespace: namespace || undefined,
        id: id || undefined,
        author: author || undefined,
        reason: reason || undefined,
        affected: affected.length > 0 ? affected : undefined,
        sinceMs: sinceMs || undefined,
        untilMs: untilMs || undefined,
      })),
  },
  transferLeadership: {
    method: clusterService.transferLeadership,
    writes: true,
    convert: ({ leaderId, leaderName }: TransferLeadershipResponse) => ({ leaderId, leaderName }),
  },
  setReadReplica: { method: clusterService.setReadReplica, writes: true, convert: (): void => {} },
  upgrade: {
    method: clusterService.upgrade,
    writes: true,
    convert: ({ level }: UpgradeResponse) => ({ level }),
  },
  invalidRecords: {
    method: clusterService.listInvalidRecords,
    convert: ({ records, total }: ListInvalidRecordsResponse): InvalidRecords => ({
      records: records.map(({ key, problem, unusable }) => ({ key, problem, unusable })),
      total,
    }),
  },
  deleteInvalidRecord: {
    method: clusterService.deleteInvalidRecord,
    writes: true,
    convert: ({ deleted }: DeleteInvalidRecordResponse) => deleted,
  },
  compact: {
    method: clusterService.compact,
    convert: (response: CompactResponse) => response,
  },
};
