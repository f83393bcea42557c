/** The input and output types of the Raft core. */
import type { Index, MemberId, Term } from '../../base/ids.js';
import type { Random } from '../../base/random.js';

/** The index of each kind is its number on disk and on the wire. */
export const entryKinds = ['noop', 'commands', 'membership', 'level'] as const;
export type EntryKind = (typeof entryKinds)[number];

/** A log entry. Raft interprets `data` only for membership entries. */
export interface Entry {
  readonly index: Index;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** The persistent state apart from the log (Raft §5, figure 2). `commit` is only a hint that speeds up restarts. */
export interface HardState {
  readonly term: Term;
  /** Undefined if this member has not voted in this term. */
  readonly votedFor: MemberId | undefined;
  readonly commit: Index;
  /**
   * True if this member has lost data and may have forgotten a vote. It neither votes nor campaigns until a leader has
   * brought it up to date.
   */
  readonly recovering: boolean;
}

/**
 * A member's identity and addresses, replicated with the membership. Raft itself ignores the name and addresses.
 */
export interface MemberRecord {
  /** Member ids are never reused. */
  readonly id: MemberId;
  /** The name and client address are empty until the member has started for the first time. */
  readonly name: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
  /** For a learner: true if the leader should promote it to voter once it has caught up. */
  readonly promote: boolean;
  /** For a learner: the voter to remove in the same change that promotes it. */
  readonly replaces: MemberId | undefined;
  /** For a learner: true if it shares the clients and the health checks with the voters. */
  readonly readReplica?: boolean;
}

/**
 * A Raft configuration. `outgoing` is non-empty only during joint consensus (dissertation §4.3), when a quorum requires
 * majorities of both `voters` and `outgoing`. Learners receive the log but never count toward a quorum.
 */
export interface Membership {
  readonly voters: readonly MemberId[];
  readonly outgoing: readonly MemberId[];
  readonly learners: readonly MemberId[];
  /** One record per member. Undefined until the first leader has bootstrapped the cluster from the settings. */
  readonly records?: readonly MemberRecord[];
  /** Members that were removed, oldest first. */
  readonly removed?: readonly MemberId[];
  /** See base/history-id.ts. It never changes once it is committed. */
  readonly historyId?: number;
}

/** Encodes a configuration as the data of a 'membership' entry. */
export interface MembershipCodec {
  /** @param requester undefined if the leader makes the change by itself */
  encode(membership: Membership, previous?: Membership, requester?: string): Uint8Array;
  decode(data: Uint8Array): Membership;
}

/** The membership changes that the leader accepts. */
export type MembershipChange =
  /** Writes the initial members from the settings to a log that began without them. */
  | { readonly kind: 'bootstrap'; readonly records: readonly MemberRecord[] }
  /** Adds an ID to a history that began without one. */
  | { readonly kind: 'identify' }
  /** Adds a learner. */
  | { readonly kind: 'add'; readonly record: MemberRecord }
  /** Promotes a caught-up learner to voter. */
  | { readonly kind: 'promote'; readonly id: MemberId }
  | { readonly kind: 'remove'; readonly id: MemberId }
  | { readonly kind: 'setReadReplica'; readonly id: MemberId; readonly enabled: boolean }
  /** Updates a member's name and addresses without changing its role. */
  | {
      readonly kind: 'describe';
      readonly id: MemberId;
      readonly name: string;
      readonly clientAddress: string;
      readonly peerAddress: string;
    };

export type ChangeRejection =
  /** Transient errors. Retry, possibly on another member. */
  | 'notLeader'
  | 'inProgress'
  /** Errors that persist until the state of the cluster changes. */
  | 'unknownMember'
  | 'notCaughtUp'
  | 'losesQuorum'
  | 'tooMany';

/**
 * On success, `index` is the change's log entry. The change is complete once it commits and joint consensus has ended.
 */
export type ChangeResult =
  | { readonly index: Index; readonly refused: undefined; readonly why: '' }
  | { readonly index: undefined; readonly refused: ChangeRejection; readonly why: string };

/** The last log entry that a snapshot includes, and the configuration at that point. */
export interface SnapshotMeta {
  readonly index: Index;
  readonly term: Term;
  readonly membership: Membership;
}

interface Addressed {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: Term;
}
export interface PreVoteRequest extends Addressed {
  readonly kind: 'preVoteRequest';
  /** A pre-vote request. `term` is the term that the sender would campaign in; the sender has not adopted it yet. */
  readonly lastIndex: Index;
  readonly lastTerm: Term;
}
export interface PreVoteReply extends Addressed {
  readonly kind: 'preVoteReply';
  /** A pre-vote reply. `term` is the responder's own term. */
  readonly granted: boolean;
  /** Echoes the request's term, so that stale replies are not counted. */
  readonly requestTerm: Term;
}
export interface VoteRequest extends Addressed {
  readonly kind: 'voteRequest';
  readonly lastIndex: Index;
  readonly lastTerm: Term;
  /** True for a leadership transfer (dissertation §3.10), which bypasses leader stickiness. */
  readonly transfer: boolean;
}
export interface VoteReply extends Addressed {
  readonly kind: 'voteReply';
  readonly granted: boolean;
}
export interface AppendRequest extends Addressed {
  readonly kind: 'appendRequest';
  readonly prevIndex: Index;
  readonly prevTerm: Term;
  readonly commit: Index;
  /** True if the append only carries a new commit index. The follower need not reply unless it rejects it. */
  readonly quiet: boolean;
  readonly entries: readonly Entry[];
}
export interface AppendReply extends Addressed {
  readonly kind: 'appendReply';
  readonly rejected: boolean;
  /**
   * If accepted, the last index that matches and is persisted on the follower. If rejected, the request's prevIndex.
   */
  readonly index: Index;
  /** If rejected, the highest index at which the follower's log may match, and the follower's term at that index. */
  readonly hintIndex: Index;
  readonly hintTerm: Term;
}
export interface Heartbeat extends Addressed {
  readonly kind: 'heartbeat';
  /** The lower of the leader's commit index and the follower's match index. */
  readonly commit: Index;
  /** The latest ReadIndex round, or 0 for none. A reply confirms this round and all earlier ones. */
  readonly readRound: number;
  /** The highest committed index persisted on every member, including learners. 0 if unknown. */
  readonly replicated: Index;
}
export interface HeartbeatReply extends Addressed {
  readonly kind: 'heartbeatReply';
  readonly readRound: number;
  /** True if the follower has lost data and has not yet persisted that it has recovered. It does not vote meanwhile. */
  readonly recovering: boolean;
}
export interface ReadIndexRequest extends Addressed {
  readonly kind: 'readIndexRequest';
  /** Chosen by the requesting member and echoed in the reply. */
  readonly token: number;
  /** True if the leader may confirm it with its next regular heartbeat. */
  readonly canWait?: true;
  /** True if the sender also confirms the leadership in this term, as a heartbeat reply does. */
  readonly confirms?: true;
}
export interface ReadIndexReply extends Addressed {
  readonly kind: 'readIndexReply';
  readonly token: number;
  readonly index: Index;
  /** True if the responder is not, or is no longer, the leader. The requester should retry. */
  readonly refused: boolean;
}
export interface TimeoutNow extends Addressed {
  readonly kind: 'timeoutNow';
}
/** A leadership transfer request that a follower forwards to the leader. */
export interface TransferRequest extends Addressed {
  readonly kind: 'transferRequest';
  /** The member to transfer to, or 0 for the most up-to-date voter. */
  readonly target: MemberId;
}

export type RaftMessage =
  | PreVoteRequest
  | PreVoteReply
  | VoteRequest
  | VoteReply
  | AppendRequest
  | AppendReply
  | Heartbeat
  | HeartbeatReply
  | ReadIndexRequest
  | ReadIndexReply
  | TimeoutNow
  | TransferRequest;

export type RaftRole = 'follower' | 'preCandidate' | 'candidate' | 'leader';

export interface RaftOptions {
  readonly id: MemberId;
  /** The base election timeout. The actual timeout is random in [electionTicks, 2 * electionTicks). */
  readonly electionTicks: number;
  /** The leader's heartbeat interval in ticks. */
  readonly heartbeatTicks: number;
  readonly random: Random;
  /** The maximum bytes of entry data in one append message. */
  readonly appendBytes: number;
  /** The maximum number of append messages, and of bytes, in flight to one follower. */
  readonly inflightAppends: number;
  readonly inflightBytes: number;
  /** The memory budget for caching entries that are already persisted and applied. */
  readonly logTailBytes: number;
  readonly membershipCodec: MembershipCodec;
  /** The initial members, for the first entry of a log, and whether a leader may be elected to write it. */
  readonly bootstrap?: { readonly records: readonly MemberRecord[]; isAllowed(): boolean } | undefined;
}

/** The state that the replica restored from disk. */
export interface RestoredState {
  readonly hardState: HardState;
  /** The snapshot position at which the log starts. */
  readonly start: SnapshotMeta;
  /** The persisted applied index, at least start.index. Committed entries after it are delivered again. */
  readonly applied: Index;
  /** The membership at `applied`. */
  readonly membership: Membership;
  /** All membership entries after `applied`, in order. They take effect as soon as they are in the log. */
  readonly laterMemberships?: readonly Entry[];
  /** The index and term of the last entry on disk. Equal to those of `start` if the log is empty. */
  readonly lastIndex: Index;
  readonly lastTerm: Term;
  /**
   * The tail of the log, contiguous up to lastIndex. Older entries are loaded on demand. It must include all entries
   * after max(hardState.commit, applied), because those may have to be compared with the leader's.
   */
  readonly tail: readonly Entry[];
}

/**
 * A request to load the entries from `first` to `last` inclusive from disk: at most `maxBytes` of data, but at least
 * one entry. Pass this same object to entriesLoaded().
 */
export interface EntryLoadRequest {
  readonly for: 'apply' | MemberId;
  readonly first: Index;
  readonly last: Index;
  readonly maxBytes: number;
}

/**
 * A batch of work for the replica. `messages` can be sent, and `committed` applied, at any time. `entries` and
 * `hardState` must be written in one atomic synced batch. Only then may the replica call persisted() and send
 * `messagesAfterPersist`.
 */
export interface Ready {
  /** Set if the hard state has changed. It must be persisted before `messagesAfterPersist` are sent. */
  readonly hardState: HardState | undefined;
  /** True if only the commit index has changed, so the hard state need not be synced. */
  readonly hardStateOptional: boolean;
  /** The entries to append. They replace all entries on disk at or after entries[0].index. */
  readonly entries: readonly Entry[];
  readonly messages: readonly RaftMessage[];
  readonly messagesAfterPersist: readonly RaftMessage[];
  /** The committed entries to apply, in order. Each is delivered exactly once. */
  readonly committed: readonly Entry[];
  /** Linearizable reads that can be served once `index` is applied. If `failed`, there was no stable leader: retry. */
  readonly readStates: readonly { readonly token: number; readonly index: Index; readonly failed: boolean }[];
  /** If set, the replica must install the snapshot that it has staged (stageSnapshot). */
  readonly install: SnapshotMeta | undefined;
  /** The followers that need a snapshot. The replica streams one to each and then calls snapshotSent(). */
  readonly snapshotsWanted: readonly MemberId[];
  readonly entriesWanted: readonly EntryLoadRequest[];
  /** True if the role, term or leader has changed. */
  readonly statusChanged: boolean;
  /** Pass this to persisted() once `entries` and `hardState` are durable. Undefined if there is nothing to persist. */
  readonly persistToken: number | undefined;
}

/** A voter or learner that responds to the leader. */
export interface FollowerStatus {
  readonly id: MemberId;
  /** False while the leader probes the follower's log or sends it a snapshot, and while it recovers from data loss. */
  readonly isSynced: boolean;
  /** The follower's read index requests that the leader has not answered yet. */
  readonly pendingReads: number;
}

export interface RaftStatus {
  readonly id: MemberId;
  readonly role: RaftRole;
  readonly term: Term;
  readonly leader: MemberId | undefined;
  readonly commit: Index;
  readonly applied: Index;
  readonly lastIndex: Index;
  readonly firstIndex: Index;
  readonly membership: Membership;
  /** The log index of the current membership, or 0 if it came from the settings or a snapshot. */
  readonly membershipIndex: Index;
  readonly transferTarget: MemberId | undefined;
  readonly recovering: boolean;
  /**
   * True if the cluster has voters that this member does not know, because its log lacks the latest membership entries.
   */
  readonly hasUnknownVoters: boolean;
  /** Ticks since the last contact with a leader. Always 0 on the leader. */
  readonly leaderSilenceTicks: number;
}
