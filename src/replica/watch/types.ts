/** The watch hub's interface to the protocols. */
import type { Key, Revision } from '../../base/ids.js';
import type { KeyChange, RevisionChanges } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';

/** `end` is exclusive. If it is undefined, the range is the single key; '\0' means the end of the key space. */
export interface KeyRange {
  readonly key: Key;
  readonly end: Key | undefined;
}

export interface WatchSink {
  /**
   * Receives the changes of one revision that match the watch, in operation order. Watchers with identical ranges get
   * the same array, so its encoding can be cached. Return false for backpressure, as with a stream's write(): these
   * changes still count as delivered, nothing more is buffered, and the watcher continues from history after resume().
   */
  onChanges(revision: Revision, changes: readonly KeyChange[]): boolean;
  /**
   * Called when the next revision to deliver has been compacted, which ends the watcher. A native stream then resyncs
   * and watches again; an etcd watch is canceled.
   */
  onCompacted(compactedRevision: Revision): void;
  /**
   * Called when a lagging watcher has caught up. It is never called from within watch() or resume(), so check `live`
   * after those.
   */
  onLive?(): void;
  /**
   * Marks an internal watch, which is not counted as a client watch and does not wait for those. If its callback throws, it gets onCompacted() and
   * starts over.
   */
  readonly isOwn?: true;
}

export interface Watcher {
  /** Every matching change up to this revision has been delivered, so a progress notification may report it. */
  readonly deliveredRevision: Revision;
  /** True if changes are delivered as they are applied. False while catching up or paused. */
  readonly live: boolean;
  /** Applies backpressure, as if onChanges() had returned false. */
  pause(): void;
  /** Resumes delivery after backpressure. */
  resume(): void;
  /** Ends the watch; no callback follows. It may be called at any time, including from a callback. */
  cancel(): void;
}

/** Reads changes from the store, for watchers that need revisions that are no longer in memory. */
export interface HistoryReader {
  /**
   * Returns complete revisions with after < revision ≤ upTo, in order, about maxBytes at a time. Rejects with
   * REVISION_COMPACTED.
   */
  read(after: Revision, upTo: Revision, maxBytes: number): Promise<readonly RevisionChanges[]>;
}

export interface WatchHub {
  /**
   * Starts a watch. The sink is never called synchronously.
   * @param after only changes after this revision are delivered; it may be in the future. If after + 1 is below the
   * compacted revision, the sink gets onCompacted(), even if the changes are still in memory.
   * @param address the client's address, if the watch serves a request
   */
  watch(ranges: readonly KeyRange[], after: Revision, sink: WatchSink, address?: string): Watcher;
  /** Returns the watches that serve a request. */
  clientWatches(): Iterable<{ readonly ranges: readonly KeyRange[]; readonly address: string }>;
  /** Called by the replica after each applied batch, with the state machine's new revision. */
  publish(changes: readonly RevisionChanges[], revision: Revision): void;
  /** Called when a compaction has been applied. */
  compacted(revision: Revision): void;
  /** Called before a Raft snapshot replaces the store. Its history is unusable until reset(). */
  replacing(): void;
  /**
   * Called after a Raft snapshot at this revision was installed. Each watcher catches up from history or gets
   * onCompacted().
   */
  reset(revision: Revision, compactedRevision: Revision): void;
  readonly size: number;
  /** Number of changes delivered to client watches. */
  readonly sent: number;
}

export type { KeyChange, KeyVersion, RevisionChanges };
