import type { DeleteRangeCommand, ErrorResult, PutCommand } from '../types.js';
import type { ConfigPublishCommand } from './config-publish.js';

/**
 * One operation of a bulk write stream. An operation that failed validation is logged as its error, to keep its
 * position.
 */
export type BulkOperation = PutCommand | DeleteRangeCommand | ConfigPublishCommand | ErrorResult;

/**
 * A packet of a bulk write stream. Each operation is a separate write with its own revision. bulk-streams.ts applies
 * the packet, and src/replica/codec/bulk-codec.ts encodes and decodes it.
 */
export interface BulkCommand {
  readonly kind: 'bulk';
  readonly stream: string;
  /** The sequence number of the first operation. Each stream starts at 1. */
  readonly first: number;
  /** The client has received the results of all operations up to this sequence number. */
  readonly acknowledged: number;
  readonly operations: readonly BulkOperation[];
}
