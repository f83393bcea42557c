/** The interface through which protocols use a member. */

import type { CpuReport } from '../base/cpu-shortage.js';
import type { QuorateError } from '../base/errors.js';
import type { Faults } from '../base/faults.js';
import type { ClusterId, ClusterTime, Index, MemberId, Principal, Revision, Term } from '../base/ids.js';
import type { Command } from '../core/machine/commands/all.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import type { Outcome } from '../core/machine/types.js';
import type { ZnodeEvent } from '../core/model/znode.js';
import type { FollowerStatus, Membership, RaftRole } from '../core/raft/types.js';
import type { Snapshot } from '../storage/store.js';
import type { Alarm } from './monitor/alarms.js';
import type { DiskStatus } from './monitor/disk-thresholds.js';
import type { MemoryQuotaUsage } from './monitor/quota.js';
import type { WriteStages } from './monitor/stages.js';
import type { PeerQueries } from './peer-queries.js';
import type { Subscribers } from './watch/subscribers.js';
import type { WatchHub } from './watch/types.js';
import type { CommandQueue } from './writes/command-queue.js';
import type { ShedCalls } from './writes/fair-queue.js';

export interface MemberInfo {
  readonly id: MemberId;
  /** Empty, like `clientAddress`, for a member that was added by peer address only and has not been started yet. */
  readonly name: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
  /** A learner replicates the log and serves watches and serializable reads, but does not vote. */
  readonly learner?: boolean;
  /** True for a learner that shares the clients and the health checks with the voters. */
  readonly readReplica?: boolean;
}

/** A membership change that a client can request. */
export type MemberChangeRequest = MemberAction & {
  /** The authenticated user who asks, for the change log. */
  readonly user?: string | undefined;
};

type MemberAction =
  | {
      readonly kind: 'add';
      /**
       * May be empty, along with `clientAddress`. The member that later joins with this peer address then fills them
       * in.
       */
      readonly name: string;
      readonly clientAddress: string;
      readonly peerAddress: string;
      /** Promote the member to voter once it has caught up. */
      readonly promote: boolean;
      /** The voter to remove when this member is promoted. */
      readonly replaces: MemberId | undefined;
    }
  | { readonly kind: 'promote'; readonly id: MemberId }
  | { readonly kind: 'remove'; readonly id: MemberId }
  | { readonly kind: 'setReadReplica'; readonly id: MemberId; readonly enabled: boolean }
  /** Updates a member's name or addresses. Undefined fields are unchanged. */
  | {
      readonly kind: 'describe';
      readonly id: MemberId;
      readonly name?: string;
      readonly clientAddress?: string;
      readonly peerAddress?: string;
    };

/** The state of a member that hears from the leader, but does not keep up with it. */
export interface MemberLag {
  /** True if it cannot send to the leader. */
  readonly isDisconnected: boolean;
  /** True if a peer has applied entries that it has not, or if news of them would arrive late. */
  readonly missesCommits: boolean;
}

/** How recent a member's state is (monitor/recency.ts). */
export interface StateRecency {
  /** An upper bound on the time since the state had every committed write. */
  readonly ageMs: number;
  /** The age that readers are told. It is 0 unless the member may have missed writes that another one has. */
  readonly staleMs: number;
  /** True if the member has lost contact with the leader, or trails it. */
  readonly isCutOff: boolean;
  /** False until the member has caught up after its start. */
  readonly hasBeenFresh: boolean;
  /** Sets the age of the stored state, which applies until the first read barrier. */
  assumeAge(ageMs: number): void;
  /** Makes the member report its age until the next read barrier. */
  markStale(): void;
}

export interface ReplicaStatus {
  readonly role: RaftRole;
  readonly term: Term;
  /** Undefined also if the leader is silent, or if this member cannot send to it. */
  readonly leader: MemberId | undefined;
  readonly lastIndex: Index;
  readonly commitIndex: Index;
  readonly appliedIndex: Index;
  readonly firstIndex: Index;
  /** The time since the last contact with a leader. Once this member cannot send to it, heartbeats do not count. */
  readonly leaderContactAgeMs: number;
  readonly lag?: MemberLag | undefined;
  readonly clusterClock: ClusterTime;
  readonly recovering: boolean;
  /** The cluster's feature level at this member's applied index (base/levels.ts). */
  readonly level: number;
}

/** A member's load statistics. */
export interface ReplicaLoad {
  /** This member's writes: queued for the leader (count and bytes), in flight, and applied since startup. */
  readonly writesWaiting: number;
  readonly writesWaitingBytes: number;
  readonly writesInFlight: number;
  readonly writesApplied: number;
  /** Writes that timed out, and leader changes seen, since startup. */
  readonly writesExpired: number;
  readonly leadersSeen: number;
  /** Reads that are waiting for a read index or a revision. */
  readonly readsWaiting: number;
  /** Requests rejected with OVERLOADED since startup, by cause. */
  readonly shedCalls: ShedCalls & { readonly reads: number };
  readonly stages: WriteStages;
  /** The disk's own time for a recent sync (monitor/sync-time.ts). Undefined before the first. */
  readonly recentSyncMs?: number | undefined;
  /** The recent wait for a CPU, and the total since startup (monitor/cpu-wait.ts). */
  readonly cpu?: CpuReport | undefined;
  readonly cpuWaitedMs: number;
}

/**
 * A handle for a pending request. cancel() drops the callback, but a command that is already in flight may still be
 * applied.
 */
export interface RequestHandle {
  cancel(): void;
}

/**
 * Receives either an outcome, which may be an ErrorResult from the state machine, or an error from the member itself.
 * Called exactly once unless canceled.
 */
export type OutcomeCallback = (error: QuorateError | undefined, outcome: Outcome | undefined) => void;

/** The progress of a service's subscribers. */
export interface SubscriberProgress {
  /** Number of live subscribers, and how many of them have acknowledged the requested revision. */
  readonly subscribers: number;
  readonly acknowledged: number;
  /** Names of some subscribers that have not acknowledged it. */
  readonly missing: readonly string[];
  /** Members that did not report on their subscribers. */
  readonly silent: readonly MemberId[];
  /** With `caches` in the query: how much longer cached lists may be in use, and the consumers that may exceed that. */
  readonly remainingMs?: number;
  readonly unconfirmed?: readonly string[];
}

/** The change of a service that a drain waits for. */
export interface DrainQuery {
  readonly namespace: string;
  readonly service: string;
  readonly revision: Revision;
  /** Makes the drain also wait for consumers that cache or poll. */
  readonly caches?: {
    /** The service's minimum drain time, or 0. */
    readonly minDrainMs: number;
    /** The time to allow for consumers that no member has a record of. */
    readonly cachedMs: number;
    /** How long the instance has been out of service. */
    readonly elapsedMs: number;
  };
}

/** Notified synchronously when the state changes, before any client gets a response. */
export interface ZnodeListener {
  onEvents(events: readonly ZnodeEvent[]): void;
  /** Called when events were missed, such as when a Raft snapshot replaced the state. */
  onEventsLost(): void;
}

export interface Replica {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  /** The latest term that this member has seen. */
  readonly term: Term;
  readonly memberName: string;
  readonly members: readonly MemberInfo[];
  /** The membership at the applied index. `members` also reflects changes that may never commit. */
  readonly membership: Membership;
  /** A nonzero hash of the member list. It also changes when a member is started for the first time. */
  readonly membersHash: number;
  /** The ID of the cluster's era, or 0 if it has none yet. */
  readonly eraId: number;
  /** Set by server/balance while this member has more than its share of the clients. Response headers report it. */
  hasExcessClients?: boolean;
  readonly recency: StateRecency;
  /**
   * This member's applied state. Do not keep a reference across turns, because installing a Raft snapshot replaces it.
   */
  readonly machine: StateMachine;
  readonly hub: WatchHub;
  /** Called when users or permissions may have changed, before watches receive any later change. */
  readonly permissionListeners: Set<() => void>;
  readonly znodeListeners: Set<ZnodeListener>;
  /**
   * True until this member has applied an entry. It cannot tell a new cluster from one whose data it has lost. In a
   * cluster that starts with authentication enabled, true until root exists.
   */
  readonly isEmpty?: boolean;
  /** While an empty member waits for peers that may have data, a message that names them and the ways forward. */
  readonly bootstrapWait?: string | undefined;
  /** True while this member is empty, is recovering from data loss, or has stepped aside. */
  readonly lacksData: boolean;
  /** True while reads, writes and background work wait for the minimum feature level (level-gate.ts). */
  readonly isBelowMinLevel: boolean;
  /** True while this member lacks data or is below the minimum level, so every read must go through readBarrier(). */
  readonly isBehind: boolean;
  /**
   * True while this member's state is recent enough to act on (monitor/recency.ts). False after a start, a Raft
   * snapshot, a partition or a long pause, until the member has caught up. An election or a small lag does not end it.
   */
  readonly isCurrent: boolean;
  /**
   * Replicates a command. It fails with:
   * - NO_QUORUM once `deadlineMs` (performance.now() time) has passed;
   * - OVERLOADED, without effect, if the queue or the member is shedding load;
   * - NO_SPACE, without effect, until memory or disk space is freed;
   * - MEMBER_STARTING, without effect, if the leader keeps the cluster below the minimum feature level;
   * - LEVEL_NOT_KNOWN, without effect, if the command is above the feature level that this member has applied.
   *
   * `done` gets each of these errors, possibly before this returns. A member's own commands use submitAsMember().
   * @param queue commands in one queue wait only for each other; by default they share a common queue
   * @param principal the caller; anonymous by default
   * @param fingerprint identifies the request that has the ID (see CommandRequest.fingerprint); 0 for none
   */
  submit(
    command: Command,
    requestId: string,
    deadlineMs: number,
    done: OutcomeCallback,
    queue?: CommandQueue,
    principal?: Principal,
    fingerprint?: number,
  ): RequestHandle;
  /**
   * On the leader, sends the commit index to the followers now, instead of after the responses to clients. A protocol
   * whose reads are local calls this before it acknowledges a write, at the cost of one system call per follower.
   */
  announceCommit(): void;
  /** True if the memory quota is exhausted or a disk that the quorum needs is almost full, so new records are rejected. */
  readonly isFull: boolean;
  /** Like submit(), for an encoded bulk command (bulk-codec.ts). The outcome reports rejections per operation. */
  submitPacked(command: Uint8Array, deadlineMs: number, done: OutcomeCallback, queue?: CommandQueue): RequestHandle;
  /**
   * Calls done(undefined) once this member's applied state reflects every write acknowledged before the call (read
   * index, Raft dissertation §6.4).
   */
  readBarrier(deadlineMs: number, done: (error: QuorateError | undefined) => void): RequestHandle;
  /** Like readBarrier, but passes the level gate. Only for managing the cluster, which includes raising its level. */
  readBarrierAtAnyLevel(deadlineMs: number, done: (error: QuorateError | undefined) => void): RequestHandle;
  /** Calls done(undefined) when this member has applied the revision. */
  waitForRevision(
    revision: Revision,
    deadlineMs: number,
    done: (error: QuorateError | undefined) => void,
  ): RequestHandle;
  /** The subscribers whose watches this member serves. */
  readonly subscribers: Subscribers;
  /**
   * Calls `done` once all live subscribers of the service, on any member, have acknowledged the revision, or at the
   * deadline.
   */
  awaitSubscribers(
    query: DrainQuery,
    deadlineMs: number,
    done: (error: QuorateError | undefined, known: SubscriberProgress | undefined) => void,
  ): RequestHandle;
  readonly peerQueries: Pick<PeerQueries, 'query' | 'handler' | 'linkTo' | 'isDown'>;
  /** When this member became leader, by the wall clock. Undefined if it is not the leader. */
  readonly leadsSinceMs?: number;
  /** On the leader: true while a member that may be running is unreachable, and shortly afterward. */
  readonly isPartitioned?: boolean;
  status(): ReplicaStatus;
  /** The voters and learners that respond to this member. Empty unless it is the leader. */
  followers(): readonly FollowerStatus[];
  /** The alarms of all members, as far as this member knows. */
  readonly alarms: readonly Alarm[];
  /** Error boundaries for the code that runs around the replica. */
  readonly faults: Faults;
  /** Memory quota usage. */
  readonly space: MemoryQuotaUsage;
  /** This member's free disk space. Undefined if it is not known. */
  readonly disk?: DiskStatus | undefined;
  /** True if this member's data has diverged from the majority, so its responses could be wrong. */
  readonly differsFromMajority: boolean;
  /** Returns true while a member, by default this one, is out of service (monitor/step-aside.ts). */
  hasSteppedAside(member?: MemberId): boolean;
  /** Returns true while the disk of a member, by default this one, completes no writes (monitor/disk-stall.ts). */
  hasStalledDisk(member?: MemberId): boolean;
  /** Returns true if a member is this one, or is connected and has recently sent Raft messages or reports. */
  hearsFrom(member: MemberId): boolean;
  /** Returns how many of this member's entries a peer lacks, if its reports have shown that for seconds, or else 0. */
  entriesBehind(peer: MemberId): number;
  /** Called when this member steps aside. */
  readonly stepAsideListeners: Set<() => void>;
  load(): ReplicaLoad;
  /** Transfers leadership. Can be called on any member. Rejects with TRANSFER_FAILED or MEMBER_NOT_FOUND. */
  transferLeadership(to: MemberId | undefined): Promise<MemberId>;
  /**
   * Changes the membership. Can be called on any member, and is idempotent. Resolves with the affected member's ID once
   * the change takes effect; an added member is a learner at that point. Rejects with MEMBER_NOT_FOUND, MEMBER_EXISTS,
   * MEMBER_NOT_READY, QUORUM_AT_RISK, TOO_MANY_MEMBERS, CHANGE_IN_PROGRESS or NO_QUORUM.
   * @param isAbandoned returns true once the caller has stopped waiting, which ends the retries of a rejected change
   */
  changeMembership(change: MemberChangeRequest, deadlineMs: number, isAbandoned?: () => boolean): Promise<MemberId>;
  /**
   * Raises the cluster's feature level to the highest that any member supports, and resolves with it. Can be called on
   * any member. Rejects with LEVEL_NOT_KNOWN, which names the blocking members, or with NO_QUORUM.
   */
  raiseLevel(deadlineMs: number, isAbandoned?: () => boolean): Promise<number>;
  /**
   * Opens a Raft snapshot that includes everything applied so far. Rejects with MEMBER_STARTING if nothing is applied
   * yet.
   */
  openSnapshot(): Promise<Snapshot>;
  /** The size of the data directory, or its last known size if the disk does not respond. */
  diskBytes(): Promise<number>;
}
