/** Command errors. They are returned as values, because applying an entry must never throw on bad client input. */

import { QuorateError, type Reason } from '../../base/errors.js';
import { displayText } from '../model/messages/display.js';
import { legacyText, type Message, withoutQuote } from '../model/messages/message.js';
import { replaySince } from './replay-levels.js';
import type { ErrorResult, Result } from './types.js';

const NO_METADATA: Readonly<Record<string, string>> = {};

/**
 * Error results are replicated state: request deduplication and bulk streams store them, they count toward the
 * eviction limits, and they go into the chain hash. Their text is therefore in core/model/messages/catalog.ts.
 */
export function failure(reason: Reason, message: Message, metadata = NO_METADATA): ErrorResult {
  return { kind: 'error', reason, message, metadata };
}

/** Rejects a command from a feature level below 17. It only occurs where errors are still stored as English text. */
export function levelTooLow(text: string): ErrorResult {
  return { kind: 'error', reason: 'LEVEL_NOT_KNOWN', message: text, metadata: NO_METADATA };
}

/** Converts a message to the form in which it is stored at a feature level. */
export function storedAt(level: number, stored: string): string {
  return level >= replaySince.messageIds ? stored : legacyText(stored);
}

/** Returns the result as it is stored at a feature level. */
export function forStorage<Stored extends Result>(result: Stored, level: number): Stored {
  return result.kind === 'error' ? { ...result, message: storedAt(level, result.message) } : result;
}

/** Returns a stored result as it is kept for retries: without quoted error text, which a redaction would not reach. */
export function forRetries<Stored extends Result>(result: Stored, level: number): Stored {
  if (result.kind !== 'error' || level < replaySince.redactedQuotes) return result;
  const mayQuote = result.reason === 'TAKEN_BACK' || result.reason === 'PROPOSAL_OUTDATED';
  return mayQuote ? { ...result, message: withoutQuote(result.message) } : result;
}

/** Returns the error result as clients see it. */
export function forDisplay(result: ErrorResult): ErrorResult {
  return { ...result, message: displayText(result.message) };
}

/** Converts an error result to an exception, for use outside of `apply`. */
export function asError(result: ErrorResult): QuorateError {
  return new QuorateError(result.reason, displayText(result.message), result.metadata);
}
