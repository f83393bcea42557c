/**
 * The limits (src/base/limits.ts) that affect a replica's code paths but not its state. Tests lower them to exercise
 * rare paths.
 */
import { limits } from '../base/limits.js';
import type { PendingWriteBounds } from './writes/pending-writes.js';

export interface ReplicaBounds extends PendingWriteBounds {
  readonly appendBytes: number;
  readonly inflightAppends: number;
  readonly inflightBytes: number;
  readonly logTailBytes: number;
  readonly untruncatedLogBytes: number;
  readonly snapshotStallMs: number;
  readonly snapshotLogBytes: number;
  readonly recentChangesBytes: number;
  readonly valueCacheBytes: number;
  readonly compareBytes: number;
  readonly comparePauseMs: number;
  readonly levelWaitMs: number;
  /**
   * The Raft log is trimmed only at recorded positions (trim points). These are the distance between two of them, in
   * entries or bytes, and how many accumulate before a trim.
   */
  readonly trimEntries: number;
  readonly trimBytes: number;
  readonly trimPoints: number;
}

export const replicaBounds: ReplicaBounds = { ...limits, trimEntries: 256, trimBytes: 1024 * 1024, trimPoints: 8 };

/** Shrinks the caches to fit a small heap. */
export function boundsFor(heapBytes: number): ReplicaBounds {
  const max = Math.floor(heapBytes / 16);
  return {
    ...replicaBounds,
    valueCacheBytes: Math.min(replicaBounds.valueCacheBytes, max),
    recentChangesBytes: Math.min(replicaBounds.recentChangesBytes, max),
    logTailBytes: Math.max(2 * replicaBounds.inflightBytes, Math.min(replicaBounds.logTailBytes, max)),
  };
}
