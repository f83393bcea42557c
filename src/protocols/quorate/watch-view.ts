/**
 * The interface for the parts that differ between config watches and registry watches. WatchStream is common to both.
 */
import type { Key, Revision } from '../../base/ids.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { KeyChange } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { KeyRange } from '../../replica/watch/types.js';
import type { ProgressIn, ResponseHeaderIn } from '../../wire/proto/gen/quorate.js';

/** The latest change to a key across one or more revisions. */
export interface KeyUpdate {
  readonly current: KeyVersion;
  /** True if the key existed before the first of those revisions. */
  readonly existed: boolean;
}

/** Reads the selected state at one revision, in batches. */
export interface StateReader<Item> {
  readonly done: boolean;
  /**
   * Reads the next batch of items, doing a bounded amount of work.
   * @param maxBytes asks a reader of large items for a smaller batch
   * @throws QuorateError REVISION_COMPACTED
   */
  read(machine: StateMachine, maxBytes?: number): readonly Item[];
}

/**
 * @typeParam Item an element of the snapshot
 * @typeParam Content the payload of one changes message
 */
export interface WatchView<Item, Content> {
  /** The key ranges to watch. They may cover more keys than the client selected. */
  readonly ranges: readonly KeyRange[];
  /** Cache key for encoded messages: streams with the same selection receive identical messages. */
  readonly selection: string;
  /** True if the view tracks the client's state. `contentOf` must then be called for every change. */
  readonly tracksClientState: boolean;
  stateAt(revision: Revision): StateReader<Item>;
  /**
   * Reads the state that a client resuming after this revision already has. Returns undefined if the view does not need
   * it.
   */
  clientStateAt(revision: Revision): StateReader<Item> | undefined;
  /** Returns the item's approximate encoded size in bytes. */
  sizeOf(item: Item): number;
  /** Returns the approximate encoded size in bytes of a change to this version. */
  sizeOfChange(version: KeyVersion): number;
  /** Returns false if the client cannot resume after this revision and needs a full snapshot. */
  canResume?(after: Revision): boolean;
  /**
   * Maps a revision's changes to the changes that this client should see. Streams that get the same array share its
   * encoding. Returns undefined if the client needs a full snapshot.
   */
  translate?(revision: Revision, changes: readonly KeyChange[]): readonly KeyChange[] | undefined;
  /**
   * Called with all changes of a revision before any of them is sent. Returns false if the client needs a full
   * snapshot.
   */
  pass?(changes: readonly KeyChange[]): boolean;
  /** Clears the tracked client state before a new snapshot. */
  forget(): void;
  /** Records that the client has these items. */
  remember(items: readonly Item[]): void;
  /**
   * Returns the conflation key: for a slow client, a change replaces earlier changes with the same key. Returns
   * undefined if the change is not selected.
   */
  nameOf(version: KeyVersion): Key | undefined;
  /** The empty payload, sent when conflated changes cancel out, such as an instance that was added and then removed. */
  readonly nothing: Content;
  /** Returns the payload for these updates, or undefined if there is nothing to send. */
  contentOf(updates: Iterable<KeyUpdate>): Content | undefined;
  /** Returns true if the payload depends on the caller's permissions, so its encoding must not be shared. */
  isCallerSpecific?(content: Content): boolean;
  /** Returns how long these changes may wait to share a socket write with later ones. By default, they may not. */
  holdMs?(revision: Revision, changes: readonly KeyChange[]): number;
  /** Returns true if the caller has gained access to values that were withheld, and therefore needs a full snapshot. */
  hasGainedAccess?(): boolean;
  encodeSnapshot(header: ResponseHeaderIn, items: readonly Item[], resync: boolean, more: boolean): Buffer;
  encodeChanges(header: ResponseHeaderIn, content: Content, conflated: boolean): Buffer;
  encodeProgress(header: ResponseHeaderIn, progress: ProgressIn): Buffer;
}
