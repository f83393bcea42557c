/** The events that watches yield. */
import type { ConfigDocument } from '../config/document.js';
import type { Instance, InstanceRef } from '../registry/instance.js';

/** All selected items as of one revision. A snapshot replaces everything received before. */
export interface SnapshotEvent<Item> {
  readonly kind: 'snapshot';
  readonly revision: number;
  /** True if this snapshot replaces missed changes, for example because they were compacted. */
  readonly resync: boolean;
  readonly items: readonly Item[];
  /** Present if the member is cut off from the quorum: the age of its state, in milliseconds. */
  readonly staleMs?: number;
  /** True if this snapshot replaces the cache of another cluster. @internal */
  readonly isUnrelated?: boolean;
}

/** The selected documents that were published or deleted in one revision. Deletions have `deleted` set. */
export interface ConfigChangesEvent {
  readonly kind: 'changes';
  readonly revision: number;
  readonly items: readonly ConfigDocument[];
  /**
   * True if the consumer fell behind, so several revisions were combined and only the latest change to each key is
   * included.
   */
  readonly conflated: boolean;
}

/** The changes to the selected instances in one revision. */
export interface RegistryChangesEvent {
  readonly kind: 'changes';
  readonly revision: number;
  /** Instances that were added or changed, or that now match the selector. */
  readonly updated: readonly Instance[];
  /** Instances that were removed or no longer match the selector. */
  readonly removed: readonly InstanceRef[];
  /** True if the consumer fell behind, so several revisions were combined into this event. */
  readonly conflated: boolean;
  /** Present if the member is cut off from the quorum: the age of its state, in milliseconds. */
  readonly staleMs?: number;
}

/** Confirms that nothing changed up to `revision`. Yielded only with `progress: true`. */
export interface ProgressEvent {
  readonly kind: 'progress';
  readonly revision: number;
  /** Milliseconds since the member last heard from the leader. */
  readonly leaderContactAgeMs: number;
  /** Present if the member is cut off from the quorum: the age of its state, in milliseconds. */
  readonly staleMs?: number;
}

/** An event from `config.watch`. */
export type ConfigEvent = SnapshotEvent<ConfigDocument> | ConfigChangesEvent | ProgressEvent;
/** An event from `registry.watch`. */
export type RegistryEvent = SnapshotEvent<Instance> | RegistryChangesEvent | ProgressEvent;

/** Options that every watch accepts. */
export interface WatchOptions {
  /** Starts with the changes after this revision instead of a snapshot. */
  readonly afterRevision?: number | undefined;
  /** Also yields progress events. */
  readonly progress?: boolean | undefined;
  /** Ends the iteration when aborted. */
  readonly signal?: AbortSignal | undefined;
}
