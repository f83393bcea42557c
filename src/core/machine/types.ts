/**
 * The state machine's data types: key operations, results, changes and writes. Nearly every file in this directory
 * imports this one, so it must not import them.
 */
import type { Reason } from '../../base/errors.js';
import type { ClusterTime, Index, Key, LeaseId, MemberId, Principal, Revision, Term } from '../../base/ids.js';
import type { Command as CommandMessage } from '../../wire/proto/gen/internal.js';
import type { RequiredPermission } from '../model/grant.js';
import type { KeyVersion } from '../model/key-version.js';
import type { Stat, ZnodeCode, ZnodeEvent, ZnodeRecord } from '../model/znode.js';

// ---- queries and key operations ----

export interface RangeQuery {
  readonly kind: 'range';
  readonly key: Key;
  readonly end: Key | undefined;
  /** The maximum number of keys to return, or 0 for no limit. */
  readonly limit: number;
  /** The revision to read at, or 0 for the latest. */
  readonly revision: Revision;
  readonly sortOrder: 'none' | 'ascend' | 'descend';
  readonly sortTarget: 'key' | 'version' | 'create' | 'mod' | 'value';
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  /** Revision filters. 0 disables a filter. */
  readonly minModRevision: Revision;
  readonly maxModRevision: Revision;
  readonly minCreateRevision: Revision;
  readonly maxCreateRevision: Revision;
  /** Hides the keys under the reserved prefix. Derived from the caller's permissions and not stored in the log. */
  readonly hidesReserved?: true;
}
export type CompareTarget =
  | { readonly kind: 'version'; readonly value: number }
  | { readonly kind: 'createRevision'; readonly value: number }
  | { readonly kind: 'modRevision'; readonly value: number }
  | { readonly kind: 'value'; readonly value: Uint8Array }
  | { readonly kind: 'lease'; readonly value: LeaseId };
export interface Compare {
  readonly operator: 'equal' | 'greater' | 'less' | 'notEqual';
  readonly key: Key;
  readonly end: Key | undefined;
  readonly target: CompareTarget;
  readonly hidesReserved?: true;
}

export interface PutCommand {
  readonly kind: 'put';
  readonly key: Key;
  readonly value: Uint8Array;
  readonly lease: LeaseId;
  readonly prevKv: boolean;
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
}

/**
 * Deletes the keys from `key` to `end`, exclusive. An undefined `end` selects the single key, and '\0' all keys from
 * `key` on.
 */
export interface DeleteRangeCommand {
  readonly kind: 'deleteRange';
  readonly key: Key;
  readonly end: Key | undefined;
  readonly prevKv: boolean;
}

export interface TxnCommand {
  readonly kind: 'txn';
  readonly compares: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
  /**
   * Set by a protocol adapter that writes its own records, which may be under the reserved prefix. Clients cannot set
   * it.
   */
  readonly ownsRecords?: true;
  /**
   * With `ownsRecords`, the permissions that the caller must have, as determined by the protocol adapter. If undefined,
   * the caller must be an administrator.
   */
  readonly needs?: readonly RequiredPermission[] | undefined;
  /** Registry changes to apply with `success`. Requires `ownsRecords` and feature level `registryTxn`. */
  readonly registry?: RegistryChanges | undefined;
}

export interface RegistryChanges {
  /** Leases to create. They are created first, so that the txn's puts can use them. */
  readonly grants: readonly { readonly id: LeaseId; readonly ttlMs: number }[];
  readonly renewals: readonly LeaseId[];
  /** Leases to revoke at the end if they have no keys. Leases in `grants` that stay empty are revoked too. */
  readonly releases: readonly LeaseId[];
  /** Instances to write. Each key may appear only once, and must not also be put or deleted by the txn. */
  readonly instances: readonly InstanceWrite[];
  readonly nodeFaults: readonly NodeFault[];
}

export interface InstanceWrite {
  /** `register` stores an instance without a lease. `update` replaces its record, keeps its status and derives its health. */
  readonly action: 'register' | 'update' | 'deregister';
  readonly key: Key;
  /** Empty for `deregister`. */
  readonly json: Uint8Array;
  /** The wall-clock time of an `update`, in Unix milliseconds. */
  readonly atMs: number;
}

/** Marks all instances of a Consul node as failing or recovered, without the txn having to read them. */
export interface NodeFault {
  /** The prefix of the index records whose values are the keys of the node's instances. */
  readonly index: Key;
  /** Empty if the node has recovered. */
  readonly reason: string;
  readonly atMs: number;
}

export type Operation = RangeQuery | PutCommand | DeleteRangeCommand | TxnCommand;

// ---- key space ----

/** Identifies a stored key version by revision and sub-revision. */
export interface VersionRef {
  readonly revision: Revision;
  readonly sub: number;
}

export interface KeyChange {
  readonly current: KeyVersion;
  /**
   * The version that was replaced or deleted, or undefined if the key did not exist. Read it with StateMachine.read().
   */
  readonly previous: VersionRef | undefined;
}
/** All changes of one revision in operation order. */
export interface RevisionChanges {
  readonly revision: Revision;
  readonly changes: readonly KeyChange[];
}

// ---- results ----

export interface ErrorResult {
  readonly kind: 'error';
  readonly reason: Reason;
  /** A stored message, not English: see forDisplay. */
  readonly message: string;
  readonly metadata: Readonly<Record<string, string>>;
}
export interface PutResult {
  readonly kind: 'put';
  readonly previous: KeyVersion | undefined;
}
export interface DeleteRangeResult {
  readonly kind: 'deleteRange';
  readonly deleted: number;
  readonly previous: readonly KeyVersion[];
}
export interface RangeResult {
  readonly kind: 'range';
  readonly items: readonly KeyVersion[];
  /** The number of keys in the range. As in etcd, it ignores the limit and the revision filters. */
  readonly count: number;
  /** True if the limit or the page size truncated the result. */
  readonly more: boolean;
}
/** A query for one page of the keys that exist at a revision. `limit` must be at least 1. */
export type KeysQuery = Pick<RangeQuery, 'key' | 'end' | 'revision' | 'limit' | 'hidesReserved'>;
export interface KeysResult {
  readonly keys: readonly Key[];
  readonly more: boolean;
}
/** The result of a bulk packet. */
export interface BulkResult {
  readonly kind: 'bulk';
  /** The store's revision after the packet's last operation was first applied. */
  readonly revision: Revision;
  /** The operations that failed, in order. All others succeeded. */
  readonly refusals: readonly BulkFailure[];
}
export interface BulkFailure {
  /** The zero-based position of the operation in its packet. */
  readonly position: number;
  readonly error: ErrorResult;
}
/** The result of a ZooKeeper write or multi. */
export interface ZnodeOutcome {
  readonly code: ZnodeCode;
  /** A stored message that names the exceeded quota. The protocol has no room for a message. */
  readonly message?: string;
  /** The position of the operation that failed. */
  readonly position: number;
  /** One result per operation. Empty if an operation failed. */
  readonly written: readonly ZnodeWritten[];
  readonly revision: Revision;
}
export interface ZnodeWritten {
  readonly path: Key;
  readonly stat: Stat | undefined;
}
export interface TxnResult {
  readonly kind: 'txn';
  readonly succeeded: boolean;
  readonly responses: readonly OperationResult[];
}
export type OperationResult = PutResult | DeleteRangeResult | RangeResult | TxnResult;
export type Result =
  | ErrorResult
  | OperationResult
  | { readonly kind: 'compact'; readonly compactedRevision: Revision }
  | { readonly kind: 'leaseGrant'; readonly id: LeaseId; readonly ttlMs: number }
  | { readonly kind: 'leaseRevoke' }
  /** The TTL of each lease in milliseconds: 0 if it does not exist, or NOT_ALLOWED if its caller may not renew it. */
  | { readonly kind: 'leaseKeepAlive'; readonly ttlsMs: readonly number[] }
  /** The new version of each changed document. */
  | { readonly kind: 'configPublish'; readonly versions: readonly number[] }
  | { readonly kind: 'register'; readonly lease: LeaseId; readonly ttlMs: number }
  | { readonly kind: 'znodeWrite'; readonly outcomes: readonly ZnodeOutcome[] }
  | { readonly kind: 'deregister' }
  | { readonly kind: 'setStatus' }
  | { readonly kind: 'setHealth' }
  | { readonly kind: 'putService'; readonly version: number }
  /** Success, for a command that has nothing else to report. */
  | { readonly kind: 'ok' }
  | BulkResult;

/** The result of one command, with the store's revision after it for the response header. */
export interface Outcome {
  readonly result: Result;
  readonly revision: Revision;
}

// ---- writes: changes for storage to persist, also used as snapshot records ----

export type Write =
  | { readonly kind: 'version'; readonly version: KeyVersion }
  | { readonly kind: 'dropVersion'; readonly ref: VersionRef }
  | { readonly kind: 'lease'; readonly id: LeaseId; readonly lease: LeaseState | undefined }
  | { readonly kind: 'znode'; readonly path: Key; readonly record: Readonly<ZnodeRecord> | undefined }
  | { readonly kind: 'request'; readonly id: string; readonly record: RequestState | undefined }
  | { readonly kind: 'origin'; readonly member: MemberId; readonly state: OriginState }
  /** A JSON record outside the key space, such as a user, a quota or a webhook. The start of its name tells which. */
  | { readonly kind: 'named'; readonly name: string; readonly json: string | undefined }
  | { readonly kind: 'bulk'; readonly stream: string; readonly state: BulkState | undefined };

export interface LeaseState {
  readonly ttlMs: number;
  readonly deadline: ClusterTime;
  /**
   * True if a registration created the lease implicitly. Such a lease is removed when its last instance moves to
   * another lease.
   */
  readonly ofRegistration: boolean;
  /** True for an internal lease, used for self-preservation or a status override. Clients cannot renew it. */
  readonly ofMachine: boolean;
  readonly session?: SessionState;
  /** The id of the user who owns the ZooKeeper session or registration. */
  readonly owner?: Principal;
  /** The id of the user who created a client lease, or MEMBER. It affects quotas, but not permissions. */
  readonly creator?: Principal;
  /** The member through which a client's lease was last granted or renewed. */
  readonly via?: MemberId;
  /** How far overloads have moved the deadline since then (leases/extension.ts). */
  readonly extendedMs?: number;
  /** When an internal lease took over expired instances. Undefined if they had not renewed since an outage. */
  readonly expiredAt?: number;
}
/** The extra state of a lease that backs a ZooKeeper session. */
export interface SessionState {
  /** Incremented on every connection. It fences off delayed writes from earlier connections. */
  readonly epoch: number;
  readonly passwordHash: string;
}
export interface RequestState {
  /** The log index that applied the request, and its position within that entry. Requests are evicted in this order. */
  readonly index: Index;
  readonly position: number;
  readonly appliedAt: ClusterTime;
  /** The kind of command. A retry must be of the same kind. */
  readonly command: NonNullable<CommandMessage['kind']>;
  /** See CommandRequest.fingerprint. */
  readonly fingerprint?: number | undefined;
  readonly outcome: Outcome;
}
export interface OriginState {
  readonly incarnation: number;
  readonly lastSequence: number;
}
/** The progress of a bulk write stream. */
export interface BulkState {
  /** The sequence number of the last applied operation. */
  readonly last: number;
  /** The time, log index and position in the entry of the stream's last packet. Streams are evicted in this order. */
  readonly appliedAt: ClusterTime;
  readonly index: Index;
  readonly position: number;
  /** The packets whose results the client has not acknowledged, oldest first. Always includes the last packet. */
  readonly packets: readonly BulkPacket[];
}
export interface BulkPacket {
  readonly first: number;
  readonly count: number;
  readonly result: BulkResult;
}
/** State machine metadata, persisted with the writes of every batch. */
export interface StateMachineMeta {
  readonly appliedIndex: Index;
  readonly appliedTerm: Term;
  readonly revision: Revision;
  readonly compactedRevision: Revision;
  /** The next key that the compaction will visit, or undefined if no compaction is in progress. */
  readonly compactionCursor: Key | undefined;
  readonly clock: ClusterTime;
  /** The cluster's feature level (base/levels.ts). */
  readonly level: number;
}

/** The effects of applying one batch. */
export interface ApplyResult {
  readonly meta: StateMachineMeta;
  /**
   * The outcomes of this member's own requests (see StateMachine.apply). Duplicate and out-of-order requests have none.
   */
  readonly outcomes: readonly {
    readonly sequence: number;
    readonly outcome: Outcome;
  }[];
  readonly changes: readonly RevisionChanges[];
  readonly znodeEvents: readonly ZnodeEvent[];
  readonly writes: readonly Write[];
}

/**
 * Reads versions that are no longer in memory. Reads are synchronous, and deterministic because versions are immutable.
 */
export interface VersionReader {
  read(ref: VersionRef): KeyVersion;
}

export interface StateMachineStatus {
  readonly keys: number;
  readonly leases: number;
  /** The earliest deadline of any lease or znode, or undefined if there is none. */
  readonly nextDeadline: ClusterTime | undefined;
  /**
   * True if expiry, compaction or other background work is pending, so the leader should append an entry, even an empty
   * one.
   */
  readonly backlog: boolean;
}
