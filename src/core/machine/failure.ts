/** Command errors. They are returned as values, because applying an entry must never throw on bad client input. */
import { QuorateError, type Reason } from '../../base/errors.js';
import { displayText } from '../model/stored-text.js';
import type { ErrorResult } from './types.js';

const NO_METADATA: Readonly<Record<string, string>> = {};

/**
 * Error results are replicated state: request deduplication and bulk streams store them, they count toward the
 * eviction limits, and they go into the chain hash. The text of any error that applying an entry can return must
 * therefore stay byte for byte, or members of different versions diverge. To change what clients see, add a rule to
 * `displayText`.
 *
 * Denials and PUBLICATION_STALE are exempt from request deduplication (see StateMachine.applyOnce), but are still
 * stored if they come from a bulk operation or explain why a proposal is outdated.
 */
export function failure(reason: Reason, message: string, metadata = NO_METADATA): ErrorResult {
  return { kind: 'error', reason, message, metadata };
}

/** Returns the error result as clients see it. */
export function forDisplay(result: ErrorResult): ErrorResult {
  return { ...result, message: displayText(result.message) };
}

/** Converts an error result to an exception, for use outside of `apply`. */
export function asError(result: ErrorResult): QuorateError {
  return new QuorateError(result.reason, displayText(result.message), result.metadata);
}
