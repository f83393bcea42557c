/** The data types of the state machine: key operations, results, changes and writes. Nearly every file imports this one, so it imports none of them. */
import type { Reason } from '../../base/errors.js';
import type { ClusterTime, Index, Key, LeaseId, MemberId, Principal, Revision, Term } from '../../base/ids.js';
import type { Command as CommandMessage } from '../../wire/proto/gen/internal.js';
import type { Need } from '../model/grant.js';
import type { KeyVersion } from '../model/key-version.js';
import type { Stat, ZnodeCode, ZnodeEvent, ZnodeRecord } from '../model/znode.js';

// ---- queries and key operations ----

export interface RangeQuery {
  readonly kind: 'range';
  readonly key: Key;
  readonly end: Key | undefined;
  /** 0: no limit. */
  readonly limit: number;
  /** 0: the current revision. */
  readonly revision: Revision;
  readonly sortOrder: 'none' | 'ascend' | 'descend';
  readonly sortTarget: 'key' | 'version' | 'create' | 'mod' | 'value';
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  /** 0: no bound. */
  readonly minModRevision: Revision;
  readonly maxModRevision: Revision;
  readonly minCreateRevision: Revision;
  readonly maxCreateRevision: Revision;
  /** As if there were no keys under the reserved root. It follows from the caller's rights, and is not in the log. */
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

/** `end`: undefined = the one key; '\0' = to the end of the key space; else exclusive. */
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
  /** A protocol writes records of its own, which may lie under the reserved root. No caller can ask for that. */
  readonly ownsRecords?: true;
  /** With ownsRecords: what the caller must be allowed, since only the protocol knows what its records mean. Undefined: everything. */
  readonly needs?: readonly Need[] | undefined;
  /** With ownsRecords, from feature level `registryTxn` on: applied together with `success`. */
  readonly registry?: RegistryChanges | undefined;
}

export interface RegistryChanges {
  /** Granted first, so that the txn's puts can use them. */
  readonly grants: readonly { readonly id: LeaseId; readonly ttlMs: number }[];
  readonly renewals: readonly LeaseId[];
  /** Revoked last, each only if no key is attached to it. The same holds for the leases that the txn grants. */
  readonly releases: readonly LeaseId[];
  /** Each key at most once, and none that the txn also puts or deletes. */
  readonly instances: readonly InstanceWrite[];
  readonly nodeFaults: readonly NodeFault[];
}

export interface InstanceWrite {
  /** `register` stores an instance without a lease. `update` replaces its record, keeps its status and derives its health. */
  readonly action: 'register' | 'update' | 'deregister';
  readonly key: Key;
  /** Empty for `deregister`. */
  readonly json: Uint8Array;
  /** Wall-clock time of an `update`, in milliseconds since 1970. */
  readonly atMs: number;
}

/** Makes all instances of a node fail or recover, without the txn having to read them. */
export interface NodeFault {
  /** The prefix of the index records whose values are the keys of the node's instances. */
  readonly index: Key;
  /** Empty if the node has recovered. */
  readonly reason: string;
  readonly atMs: number;
}

export type Operation = RangeQuery | PutCommand | DeleteRangeCommand | TxnCommand;

// ---- key space ----

/** Names a version on disk. */
export interface VersionRef {
  readonly revision: Revision;
  readonly sub: number;
}

export interface Change {
  readonly current: KeyVersion;
  /** The live version that it replaced or deleted; undefined when the key did not exist. Read it with machine.read. */
  readonly previous: VersionRef | undefined;
}
/** All changes of one revision in operation order. */
export interface RevisionChanges {
  readonly revision: Revision;
  readonly changes: readonly Change[];
}

// ---- results ----

export interface ErrorResult {
  readonly kind: 'error';
  readonly reason: Reason;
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
  /** Keys in the range, whatever the limit and the revision filters (etcd). */
  readonly count: number;
  /** More keys than the limit (or the page) let through. */
  readonly more: boolean;
}
/** A page of the keys that exist at a revision; `limit` is at least 1. */
export type KeysQuery = Pick<RangeQuery, 'key' | 'end' | 'revision' | 'limit' | 'hidesReserved'>;
export interface KeysResult {
  readonly keys: readonly Key[];
  readonly more: boolean;
}
/** What became of the operations of a bulk command. */
export interface BulkResult {
  readonly kind: 'bulk';
  /** The store's revision after the last of them, when they were applied. */
  readonly revision: Revision;
  /** In order. All other operations were done. */
  readonly refusals: readonly BulkRefused[];
}
export interface BulkRefused {
  /** 0 is the first operation of the command. */
  readonly position: number;
  readonly error: ErrorResult;
}
/** What became of a write or multi of a ZooKeeper client. */
export interface ZnodeOutcome {
  readonly code: ZnodeCode;
  /** Of the operation that has failed. */
  readonly position: number;
  /** By operation, if none has. */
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
  /** ttlMs per id, 0 for one that does not exist, NOT_ALLOWED for one that its caller may not renew. */
  | { readonly kind: 'leaseKeepAlive'; readonly ttlsMs: readonly number[] }
  /** New version of each change. */
  | { readonly kind: 'configPublish'; readonly versions: readonly number[] }
  | { readonly kind: 'register'; readonly lease: LeaseId; readonly ttlMs: number }
  | { readonly kind: 'znodeWrite'; readonly outcomes: readonly ZnodeOutcome[] }
  | { readonly kind: 'deregister' }
  | { readonly kind: 'setStatus' }
  | { readonly kind: 'setHealth' }
  | { readonly kind: 'putService'; readonly version: number }
  | { readonly kind: 'changeAuth' }
  | BulkResult;

/** The result of one command; `revision` is the store's revision after it (for the response header). */
export interface Outcome {
  readonly result: Result;
  readonly revision: Revision;
}

// ---- writes: what storage must keep; also the records of the machine's image ----

export type Write =
  | { readonly kind: 'version'; readonly version: KeyVersion }
  | { readonly kind: 'dropVersion'; readonly ref: VersionRef }
  | { readonly kind: 'lease'; readonly id: LeaseId; readonly lease: LeaseState | undefined }
  | { readonly kind: 'znode'; readonly path: Key; readonly record: Readonly<ZnodeRecord> | undefined }
  | { readonly kind: 'request'; readonly id: string; readonly record: RequestState | undefined }
  | { readonly kind: 'origin'; readonly member: MemberId; readonly state: OriginState }
  | { readonly kind: 'auth'; readonly name: string; readonly json: string | undefined }
  | { readonly kind: 'bulk'; readonly stream: string; readonly state: BulkState | undefined };

export interface LeaseState {
  readonly ttlMs: number;
  readonly deadline: ClusterTime;
  /** Granted by a registration, not by a lease grant: it goes when its last instance moves to another lease. */
  readonly ofRegistration: boolean;
  /** Granted by the machine itself, for the guard of a service: nobody renews it. */
  readonly ofMachine: boolean;
  readonly session?: SessionState;
  /** The id of the user whose ZooKeeper session or registration it is. */
  readonly owner?: Principal;
}
/** Of a lease that is a session of ZooKeeper's protocol. */
export interface SessionState {
  /** Counts its connections. Writes of an earlier one are refused, however long they were on their way. */
  readonly epoch: number;
  readonly passwordHash: string;
}
export interface RequestState {
  /** Entry that applied it and its place among the requests remembered there: the order in which requests are forgotten. */
  readonly index: Index;
  readonly position: number;
  readonly appliedAt: ClusterTime;
  /** A repeat must be of the same kind. */
  readonly command: NonNullable<CommandMessage['kind']>;
  readonly outcome: Outcome;
}
export interface OriginState {
  readonly incarnation: number;
  readonly lastSequence: number;
}
/** How far a stream of bulk writes came. */
export interface BulkState {
  /** Number of the last operation applied. */
  readonly last: number;
  /** When its last packet was applied, by which entry, and its place among those of the entry: streams are forgotten in this order. */
  readonly appliedAt: ClusterTime;
  readonly index: Index;
  readonly position: number;
  /** Those whose answers the client may not have heard, oldest first; the last packet always. */
  readonly packets: readonly BulkPacket[];
}
export interface BulkPacket {
  readonly first: number;
  readonly count: number;
  readonly result: BulkResult;
}
/** Kept beside the writes of every batch. */
export interface MachineMeta {
  readonly appliedIndex: Index;
  readonly appliedTerm: Term;
  readonly revision: Revision;
  readonly compactedRevision: Revision;
  /** Where a compaction in progress stands; undefined: none in progress. */
  readonly compactionCursor: Key | undefined;
  readonly clock: ClusterTime;
  /** See base/levels.ts. */
  readonly level: number;
}

/** What applying one batch did. */
export interface Applied {
  readonly meta: MachineMeta;
  /** For runs of the member that asked (see Machine.apply): outcome of each request; undefined for one that was a repeat or out of sequence. */
  readonly outcomes: readonly {
    readonly sequence: number;
    readonly outcome: Outcome;
  }[];
  readonly changes: readonly RevisionChanges[];
  readonly znodeEvents: readonly ZnodeEvent[];
  readonly writes: readonly Write[];
}

/** Reads versions that are no longer in memory. Synchronous: versions are immutable, so the answer depends on nothing else. */
export interface VersionReader {
  read(ref: VersionRef): KeyVersion;
}

export interface MachineStatus {
  readonly keys: number;
  readonly leases: number;
  /** Deadline of the lease or znode that expires first; undefined: there is none. */
  readonly nextDeadline: ClusterTime | undefined;
  /** More leases are due, or a compaction is in progress: another batch (even an empty one) is wanted. */
  readonly backlog: boolean;
}
