/**
 * The interface to a member's persistent storage. `leveldb.ts` implements it for production and
 * `test/support/memory-store.ts` for tests. The same test suite runs against both.
 */
import type { FatalError } from '../base/errors.js';
import type { ClusterId, Index, MemberId, Revision } from '../base/ids.js';
import type { StateMachineMeta, VersionReader, VersionRef, Write } from '../core/machine/types.js';
import type { Era } from '../core/model/era.js';
import type { KeyVersion } from '../core/model/key-version.js';
import type { Entry, HardState, Membership, SnapshotMeta } from '../core/raft/types.js';
import type { DiskUsage } from './disk.js';

/** The owner of a data directory. Opening a directory of another cluster or member throws a FatalError. */
export interface Identity {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly memberName: string;
}

/**
 * Chooses a data directory's identity, given the stored one or undefined for a new directory. Used by members that
 * learn their identity from the cluster. A directory without log entries (`isEmpty`) can be given another one.
 */
export type IdentityChoice = (found: Identity | undefined, isEmpty: boolean) => Promise<Identity>;

/** The atomic write of one turn of the replica loop. It is synced only if it has entries or `syncHardState` is set. */
export interface StoreBatch {
  /** The entries to append. Entries on disk at or after entries[0].index are removed in the same batch. */
  readonly entries: readonly Entry[];
  readonly hardState: HardState | undefined;
  /** Sync even if there are no entries, because the term or vote has changed. */
  readonly syncHardState: boolean;
  /** The writes and metadata of each entry applied since the last store batch, in order. */
  readonly applied: readonly AppliedWrites[];
}
export interface AppliedWrites {
  readonly writes: readonly Write[];
  readonly meta: StateMachineMeta;
  readonly membership: Membership;
}

/** Loss of data that had been synced, because a file was truncated, emptied or deleted. */
export interface DataLoss {
  /** The affected file and what is missing from it, phrased as the first clause of a message. */
  readonly what: string;
}

/** The persisted state that open() returns. */
export interface StoredState {
  readonly identity: Identity;
  /**
   * True if the directory has no hard state, entries or state machine data, so the member has never taken part in Raft.
   */
  readonly fresh: boolean;
  readonly hardState: HardState;
  readonly start: SnapshotMeta;
  readonly lastIndex: Index;
  readonly lastTerm: Entry['term'];
  /**
   * The tail of the log: all entries not known to be committed or applied, plus earlier ones up to limits.logTailBytes.
   */
  readonly tail: readonly Entry[];
  /** All membership entries after the applied index, in order. */
  readonly laterMemberships: readonly Entry[];
  /** The state machine's metadata, or undefined if nothing has been applied. */
  readonly machine: (StateMachineMeta & { readonly membership: Membership; readonly chainHash: string }) | undefined;
  /** The number of times this directory has been opened, including this one. open() syncs the new count. */
  readonly boots: number;
  /**
   * Data loss found at this or an earlier start, from which the member has not recovered yet. The remaining data is an
   * earlier consistent state. `hardState.recovering` stays set on disk until the member has caught up.
   */
  readonly loss?: DataLoss | undefined;
  /**
   * The process incarnation number. It increases at every start, even if the directory was lost: it is the wall-clock
   * time in milliseconds, or the previous incarnation plus one if that is larger.
   */
  readonly incarnation: number;
  /** The process incarnation number of the previous start, if there was one. */
  readonly previousIncarnation?: number | undefined;
}

export interface StoreOptions {
  /**
   * Called at most once, when a write fails or a read after open() finds corruption. The member must then stop. No
   * writes are accepted after a failed one.
   */
  readonly onFatal: (error: FatalError) => void;
  /** The highest feature level that this version supports (base/levels.ts). Only tests override it. */
  readonly knownLevel?: number;
  /** Returns the wall-clock time in milliseconds, from which the process incarnation number is derived. */
  readonly now?: () => number;
  /** The loss to record if the directory turns out to be new, because it replaces one that was lost. */
  readonly lost?: DataLoss | undefined;
}

/** A state machine record, as loaded at startup or from a snapshot. */
export type SnapshotRecord = Exclude<Write, { kind: 'dropVersion' }>;

export interface Store extends VersionReader {
  /**
   * Opens or creates the store, and cleans up after an interrupted snapshot install or log compaction.
   * @throws FatalError
   */
  open(identity: Identity | IdentityChoice): Promise<StoredState>;
  /**
   * Writes one batch. The next write must wait until `done` has been called. A failed write is fatal: `onFatal` is
   * called instead of `done`.
   */
  write(batch: StoreBatch, done: () => void): void;
  /**
   * Reads the entries from `first` to `last` inclusive, up to `maxBytes` of data but at least one entry.
   * @throws FatalError if an entry is corrupt
   */
  readEntries(first: Index, last: Index, maxBytes: number): Promise<Entry[]>;
  /** Reads one key version. Fails an assertion if it does not exist, and throws a FatalError if it is corrupt. */
  read(ref: VersionRef): KeyVersion;
  /**
   * Reads the versions with revisions in (after, upTo], in order. Stops at the first revision boundary past `maxBytes`.
   */
  scanVersions(after: Revision, upTo: Revision, maxBytes: number): Promise<KeyVersion[]>;
  /**
   * Calls `visit` for every state machine record, yielding to the event loop between pages. Key versions come last, in
   * revision order. Versions outside the reserved prefix may omit their values, which read() can fetch.
   */
  loadMachine(visit: (record: SnapshotRecord) => void): Promise<void>;
  /** Compacts the log up to and including `start.index`. The state machine must be synced up to that index. */
  trimLog(start: SnapshotMeta): Promise<void>;
  /** Makes all earlier writes durable, using an empty synced write. */
  sync(): Promise<void>;
  /**
   * The feature level that a version of Quorate must support to open this directory. A new directory gets the highest
   * supported level. It rises atomically with the first entry or snapshot of a higher level.
   */
  readonly format: number;
  /** The highest applied index that has been synced to disk. */
  readonly syncedApplied: Index;
  /**
   * The chain hash of everything applied up to `chainIndex`, as of the last completed write. All members have the same
   * hash at the same index.
   */
  readonly chainHash: string;
  readonly chainIndex: Index;
  /**
   * Returns the chain hash at a recent index (limits.comparableEntries), or undefined if it is too old or not applied
   * yet.
   */
  chainAt(index: Index): string | undefined;
  /** Opens a consistent snapshot of the state machine as of the last completed write. The caller must close() it. */
  openSnapshot(): Promise<Snapshot>;
  /**
   * Returns the disk space that the open snapshots keep from being freed, or undefined if none is open. It grows as the
   * data is rewritten, for each snapshot up to the size of the store when it was opened.
   */
  pinnedBytes(): number | undefined;
  /** Closes the open snapshot that holds the most space, or the oldest of several such. Its reader gets `error`. */
  cancelLargestSnapshot(error: Error): Promise<void>;
  /** Resolves once the file system has the space back that closed snapshots were holding. */
  freed(): Promise<void>;
  /**
   * Hashes the state machine's records with keys in [from, to), stopping after `maxBytes`. An empty `to` means the last
   * record. Returns undefined if the records on disk are not those of index `at`.
   */
  hashSlice(at: Index, from: Uint8Array, to: Uint8Array, maxBytes: number): Promise<SliceHash | undefined>;
  /** Starts receiving a snapshot from another member. Aborts any unfinished one. */
  stageSnapshot(): Promise<StagedSnapshot>;
  /**
   * Deletes the data that the last installed snapshot replaced. Until then, read() still finds the old versions, so the
   * old state machine can keep serving while the new one loads. The next stageSnapshot() or open() also deletes it.
   */
  clearReplaced(): Promise<void>;
  /**
   * Checks that all files are still present, and repairs what it can. Returns a warning message if it repaired
   * anything.
   * @throws FatalError if data has been lost, in which case the member must stop
   */
  check(): Promise<string | undefined>;
  /**
   * Returns the approximate size on disk in bytes.
   * @throws FatalError if the directory no longer exists
   */
  diskBytes(): Promise<number>;
  /** Measures the file system. Returns undefined if it does not report its size. */
  usage(): Promise<DiskUsage | undefined>;
  /** How often the log has been trimmed, or a replaced or aborted snapshot deleted, since the store was opened. */
  readonly bulkDeletions: number;
  /**
   * Gives the space of deleted log entries and key versions back to the file system. It needs some free space itself, so
   * it asks `hasRoom` before each step. Returns false if it stopped early.
   */
  reclaim(hasRoom: () => Promise<boolean>): Promise<boolean>;
  /**
   * Waits for the in-flight write and closes the store. Queued writes and ongoing reads are dropped, and their promises
   * never settle.
   */
  close(): Promise<void>;
}

export interface SliceHash {
  readonly hash: string;
  /** Where hashing stopped, or undefined after the last record. */
  readonly to: Uint8Array | undefined;
}

/** A readable Raft snapshot. At the same index, it is byte-identical on every member. */
export interface Snapshot {
  readonly start: SnapshotMeta;
  /**
   * Streams the snapshot in chunks. It can be called only once, and releases the disk after the last chunk.
   * @param use 'file' omits the session signing key, which hash() then also excludes
   */
  chunks(use?: 'member' | 'file'): AsyncIterable<Uint8Array>;
  /**
   * Returns the hex SHA-256 of all chunks plus `following`. Reads the whole snapshot if chunks() has not been called.
   */
  hash(following?: Uint8Array): Promise<string>;
  close(): Promise<void>;
}

/** A received snapshot is invalid or does not match its metadata. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
}

/** A snapshot that is being received. It is invisible until commit(). */
export interface StagedSnapshot {
  /** The era in the records that have been written. */
  readonly era: Era;
  write(chunk: Uint8Array): Promise<void>;
  /**
   * Replaces the log and the state machine with the snapshot in one atomic synced write. The log then starts and ends
   * at `start`. No write() may be in flight or be started until this settles. If the hash, record order or index is
   * wrong, it rejects with a SnapshotError and changes nothing.
   */
  commit(start: SnapshotMeta, sha256: string, hardState: HardState): Promise<StoredState>;
  abort(): Promise<void>;
}
