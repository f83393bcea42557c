/** The limits (src/base/limits.ts) that decide which paths a replica takes, not what its state is. Only tests set others, to make rare paths common. */
import { limits } from '../base/limits.js';
import type { ProposalBounds } from './writes/proposals.js';

export interface ReplicaBounds extends ProposalBounds {
  readonly appendBytes: number;
  readonly inflightAppends: number;
  readonly inflightBytes: number;
  readonly logTailBytes: number;
  readonly wholeLogBytes: number;
  readonly recentChangesBytes: number;
  readonly valueCacheBytes: number;
  readonly compareBytes: number;
  readonly comparePauseMs: number;
  readonly levelWaitMs: number;
  /** Log entries, or bytes, between two points at which the log may be trimmed, and points that are passed before it is. */
  readonly trimEntries: number;
  readonly trimBytes: number;
  readonly trimPoints: number;
}

export const replicaBounds: ReplicaBounds = { ...limits, trimEntries: 256, trimBytes: 1024 * 1024, trimPoints: 8 };

/** With a small heap less is kept in memory that can be read again. */
export function boundsFor(heapBytes: number): ReplicaBounds {
  const most = Math.floor(heapBytes / 16);
  return {
    ...replicaBounds,
    valueCacheBytes: Math.min(replicaBounds.valueCacheBytes, most),
    recentChangesBytes: Math.min(replicaBounds.recentChangesBytes, most),
    logTailBytes: Math.max(2 * replicaBounds.inflightBytes, Math.min(replicaBounds.logTailBytes, most)),
  };
}
