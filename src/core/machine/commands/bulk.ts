import type { DeleteRangeCommand, ErrorResult, PutCommand } from '../types.js';
import type { ConfigPublishCommand } from './config-publish.js';

/** One of a stream of bulk writes; one that was refused before it came into the log only takes its place in the order. */
export type BulkOperation = PutCommand | DeleteRangeCommand | ConfigPublishCommand | ErrorResult;

/**
 * Operations of a stream of bulk writes: each is a write of its own, with a revision of its own. The machine's table of streams applies it
 * (bulk-streams.ts), and src/replica/codec/bulk-codec.ts writes and reads it.
 */
export interface BulkCommand {
  readonly kind: 'bulk';
  readonly stream: string;
  /** Number of the first operation; they count from 1 in each stream. */
  readonly first: number;
  /** The client has heard of all up to this one. */
  readonly acknowledged: number;
  readonly operations: readonly BulkOperation[];
}
