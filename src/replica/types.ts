/** What protocols see of a member. */

import type { QuorateError } from '../base/errors.js';
import type { Faults } from '../base/faults.js';
import type { ClusterId, ClusterTime, Index, MemberId, Principal, Revision, Term } from '../base/ids.js';
import type { Command } from '../core/machine/commands/all.js';
import type { Machine } from '../core/machine/machine.js';
import type { Outcome } from '../core/machine/types.js';
import type { ZnodeEvent } from '../core/model/znode.js';
import type { Role } from '../core/raft/types.js';
import type { Image } from '../storage/store.js';
import type { Inquiries } from './inquiries.js';
import type { Alarm } from './monitor/alarms.js';
import type { Space } from './monitor/quota.js';
import type { Stages } from './monitor/stages.js';
import type { Subscribers } from './watch/subscribers.js';
import type { WatchHub } from './watch/types.js';
import type { CommandQueue } from './writes/command-queue.js';
import type { ShedCalls } from './writes/fair-queue.js';

export interface MemberInfo {
  readonly id: MemberId;
  /** Empty, like its client address, until it is started for the first time; only one that was added by its peer address alone is like that. */
  readonly name: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
  /** It gets the log and answers watches and serializable reads, but does not vote. */
  readonly learner?: boolean;
}

/** A change of the membership that a caller may ask for. */
export type MemberChange =
  | {
      readonly kind: 'add';
      /** Empty, like the client address: it will say who it is when it starts, and whoever is added with its peer address then is this one. */
      readonly name: string;
      readonly clientAddress: string;
      readonly peerAddress: string;
      /** It becomes a voter once it has caught up. */
      readonly promote: boolean;
      /** The voter that leaves when this one becomes a voter. */
      readonly replaces: MemberId | undefined;
    }
  | { readonly kind: 'promote'; readonly id: MemberId }
  | { readonly kind: 'remove'; readonly id: MemberId }
  /** What is said of a member. Undefined stays as it is. */
  | {
      readonly kind: 'describe';
      readonly id: MemberId;
      readonly name?: string;
      readonly clientAddress?: string;
      readonly peerAddress?: string;
    };

export interface ReplicaStatus {
  readonly role: Role;
  readonly term: Term;
  readonly leader: MemberId | undefined;
  readonly lastIndex: Index;
  readonly commitIndex: Index;
  readonly appliedIndex: Index;
  readonly firstIndex: Index;
  readonly leaderContactAgeMs: number;
  readonly clusterClock: ClusterTime;
  readonly recovering: boolean;
  /** Of the cluster, as far as this member has applied its log (base/levels.ts). */
  readonly level: number;
}

/** What a member is busy with. */
export interface ReplicaLoad {
  /** Commands of callers of this member, and bytes of them, that wait to be handed to the leader; commands on their way; and those applied since the start. */
  readonly writesWaiting: number;
  readonly writesWaitingBytes: number;
  readonly writesUnderWay: number;
  readonly writesApplied: number;
  /** Commands whose deadline passed first, and leaders that this member has learnt of, since the start. */
  readonly writesExpired: number;
  readonly leadersSeen: number;
  /** Reads that wait for the leader's word or for a revision. */
  readonly readsWaiting: number;
  /** Callers that were told OVERLOADED since the start, by cause. */
  readonly shedCalls: ShedCalls & { readonly reads: number };
  readonly stages: Stages;
}

/** A call that waits. cancel() forgets the caller; a command that is already on its way may still be applied. */
export interface Waiting {
  cancel(): void;
}

/** Either an outcome (which may hold an ErrorResult of the machine) or a failure of the member itself. Called exactly once unless cancelled. */
export type OutcomeCallback = (error: QuorateError | undefined, outcome: Outcome | undefined) => void;

/** How far the subscribers of a service are. */
export interface SubscribersKnown {
  /** Live ones, and how many of them act by the state that was asked about. */
  readonly subscribers: number;
  readonly acknowledged: number;
  /** Names of some that do not. */
  readonly missing: readonly string[];
  /** Members that did not say what theirs do. */
  readonly silent: readonly MemberId[];
}

/** Is told in the turn in which the state changes, before any caller is. */
export interface ZnodeListener {
  onEvents(events: readonly ZnodeEvent[]): void;
  /** An image has taken the place of the state. */
  onEventsLost(): void;
}

export interface Replica {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  /** The newest that this member knows of. */
  readonly term: Term;
  readonly memberName: string;
  readonly members: readonly MemberInfo[];
  /** Another one for every set of members, and once more when one of them is started for the first time; never 0. */
  readonly membersHash: number;
  /** Applied state of this member. Do not keep a reference across turns: installing an image replaces it. */
  readonly machine: Machine;
  readonly hub: WatchHub;
  /** Are called when users or rights may have changed, before the hub hands out anything that came after that. */
  readonly rightsListeners: Set<() => void>;
  readonly znodeListeners: Set<ZnodeListener>;
  /** It recovers from a loss, so its applied state may be older than what it has shown before: only what waits for readBarrier may be answered from it. */
  readonly isBehind: boolean;
  /**
   * Replicates a command. `deadlineMs` is in performance.now() milliseconds; past it the caller gets NO_QUORUM. Commands of one queue wait for each other,
   * not for those of other queues; without one they share a queue. OVERLOADED: the queue, or the member, takes no more for now, and nothing was done. NO_SPACE: nor was it
   * done, and it will not be taken before room is made.
   * @param principal who asks for it; by default a caller without a name
   */
  submit(
    command: Command,
    requestId: string,
    deadlineMs: number,
    done: OutcomeCallback,
    queue?: CommandQueue,
    principal?: Principal,
  ): Waiting;
  /** The quota is used up, so new records are rejected. */
  readonly isFull: boolean;
  /** submit() for an encoded bulk command (bulk-codec.ts). Its operations are rejected one by one, in the outcome. */
  submitPacked(command: Uint8Array, deadlineMs: number, done: OutcomeCallback, queue?: CommandQueue): Waiting;
  /** Calls done(undefined) when this member's applied state reflects everything acknowledged before the call (read index, Raft §6.4 of the dissertation). */
  readBarrier(deadlineMs: number, done: (error: QuorateError | undefined) => void): Waiting;
  /** Calls done(undefined) when this member has applied the revision. */
  waitForRevision(revision: Revision, deadlineMs: number, done: (error: QuorateError | undefined) => void): Waiting;
  /** Whose watches this member serves. */
  readonly subscribers: Subscribers;
  /** Calls done when all live subscribers of the service, on whichever member, act by its state at the revision, or when the time is up. */
  awaitSubscribers(
    query: { readonly namespace: string; readonly service: string; readonly revision: Revision },
    deadlineMs: number,
    done: (error: QuorateError | undefined, known: SubscribersKnown | undefined) => void,
  ): Waiting;
  readonly inquiries: Pick<Inquiries, 'ask' | 'answer' | 'linkTo' | 'reachOthers'>;
  /** By the wall clock; undefined: it does not lead. */
  readonly leadsSinceMs?: number;
  status(): ReplicaStatus;
  /** Of all members, as far as this one has heard. */
  readonly alarms: readonly Alarm[];
  /** Error boundaries for the code that runs around the replica. */
  readonly faults: Faults;
  /** How much the data take, and may take. */
  readonly space: Space;
  /** A majority holds something else than this member: what it would answer is not what the cluster holds. */
  readonly differsFromMajority: boolean;
  load(): ReplicaLoad;
  /** Hands leadership over; works on any member. Rejects with TRANSFER_FAILED or MEMBER_NOT_FOUND. */
  transferLeadership(to: MemberId | undefined): Promise<MemberId>;
  /**
   * Changes the membership; works on any member. Resolves with the member that it is about when it counts (an added one is a learner then). A change that is so already
   * is no error. Rejects with MEMBER_NOT_FOUND, MEMBER_EXISTS, MEMBER_NOT_READY, QUORUM_AT_RISK, TOO_MANY_MEMBERS, CHANGE_IN_PROGRESS or NO_QUORUM.
   */
  changeMembership(change: MemberChange, deadlineMs: number): Promise<MemberId>;
  /**
   * Raises the level of the cluster to the highest that a member knows; works on any member. Resolves with it. Rejects with LEVEL_NOT_KNOWN, which names who stands
   * in the way, or with NO_QUORUM.
   */
  raiseLevel(deadlineMs: number): Promise<number>;
  /** Holds at least what is applied now. Rejects with MEMBER_STARTING while nothing is. */
  openImage(): Promise<Image>;
  diskBytes(): Promise<number>;
}
