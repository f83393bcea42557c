/**
 * The limits (src/base/limits.ts) that affect a replica's code paths but not its state. Tests lower them to exercise
 * rare paths.
 */
import { limits } from '../base/limits.js';
import { processMemory } from '../base/memory/process-memory.js';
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

/** Returns the bounds of a member. Those of the write queue change while it runs. */
export function budgetedBounds(): ReplicaBounds {
  return {
    ...replicaBounds,
    inflightBytes: processMemory.budget('inflightBytes'),
    logTailBytes: processMemory.budget('logTailBytes'),
    valueCacheBytes: processMemory.budget('valueCacheBytes'),
    recentChangesBytes: processMemory.budget('recentChangesBytes'),
    get pendingBytes() {
      return processMemory.budget('pendingBytes');
    },
    get queueBytes() {
      return processMemory.budget('queueBytes');
    },
    get forwardBytes() {
      return processMemory.budget('forwardBytes');
    },
  };
}
