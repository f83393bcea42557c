/** Options and results of bulk writes. */
import type { QuorateError } from '../../base/errors.js';
import type { Bytes } from './packet-writer.js';

/** Options for `quorate.bulk`. */
export interface BulkOptions {
  /** The maximum number of unacknowledged operations. Further writes wait. Default: 16,384. */
  readonly window?: number | undefined;
  /** How long to wait without any response before failing, in milliseconds. Defaults to the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /** Closes the writer when aborted, so that waiting writes and flushes fail with CANCELLED. */
  readonly signal?: AbortSignal | undefined;
  /** The author to record in the history of published documents. */
  readonly author?: string | undefined;
  /** The comment to record in the history of published documents. */
  readonly comment?: string | undefined;
  /** The Git commit to record in the history of published documents. */
  readonly commit?: string | undefined;
  /**
   * Called for each rejected operation, in order. Without it, `flush()` throws the first rejection. If it throws or
   * rejects, the next `flush()` or `end()` throws that error.
   */
  readonly onRefused?: ((refusal: BulkRefusal) => void) | undefined;
  /** Called when all operations up to a sequence number have been committed or rejected. Fails like `onRefused`. */
  readonly onAcknowledged?: ((acknowledged: BulkAcknowledged) => void) | undefined;
}

/** How far a bulk writer's operations have been acknowledged. */
export interface BulkAcknowledged {
  /** The sequence number of the last acknowledged operation. Operations are numbered from 1. */
  readonly number: number;
  /** The store revision after that operation. */
  readonly revision: number;
}

/** An operation that was rejected and changed nothing. */
export interface BulkRefusal {
  /** The operation's sequence number. */
  readonly number: number;
  /** The raw key, or undefined if the operation was on a document. */
  readonly key: Buffer | undefined;
  /** The document name (`namespace/key`), or undefined if the operation was on a raw key. */
  readonly document: string | undefined;
  /** Why the operation was rejected. */
  readonly error: QuorateError;
}

/** The progress of a bulk writer after a flush. */
export interface BulkFlushed extends BulkAcknowledged {
  /** The total number of rejected operations so far. */
  readonly refused: number;
}

/** Options for `BulkWriter.put`. */
export interface BulkPutOptions {
  /** The ID of a lease, in hex, to attach the key to. The key is deleted when the lease ends. */
  readonly lease?: string | undefined;
}

/** Options for a conditional document write in a bulk stream. */
export interface BulkConditionOptions {
  /** The version that the document must have. 0 means that it must not exist. */
  readonly ifVersion?: number | undefined;
}

/** Options for `BulkWriter.publish`. */
export interface BulkPublishOptions extends BulkConditionOptions {
  /** The document's content type. Objects default to application/json. */
  readonly contentType?: string | undefined;
}

export type { Bytes };
