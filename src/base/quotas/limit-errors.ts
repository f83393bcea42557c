/**
 * Errors for requests that exceed the `limits` section of cluster.yml. Each names its setting in the message and in
 * `metadata.limit`. Creating one for a full budget counts as a rejection.
 */
import { mebibytes } from '../bytes.js';
import { QuorateError } from '../errors.js';
import { processMemory } from '../memory/process-memory.js';

export function tooManyElements(maxElements: number): QuorateError {
  const limit = 'limits.requestElements';
  const message = `request is too large: it has more than ${maxElements} fields and list items (${limit})`;
  return new QuorateError('REQUEST_TOO_LARGE', message, { limit });
}

export function requestBuffersFull(maxBytes: number): QuorateError {
  processMemory.onRejected('requestBufferBytes');
  return overloaded(
    `partially received requests exceed ${mebibytes(maxBytes)} on this member`,
    'limits.requestBuffers',
  );
}

export function responseBuffersFull(maxBytes: number): QuorateError {
  processMemory.onRejected('responseBufferBytes');
  return overloaded(`unread responses exceed ${mebibytes(maxBytes)} on this member`, 'limits.responseBuffers');
}

/** Counts an eviction that closes a stream or a connection, and so creates no error. */
export function onResponseEvicted(): void {
  processMemory.onRejected('responseBufferBytes');
}

export function watchMemoryFull(maxBytes: number): QuorateError {
  processMemory.onRejected('watchMemoryBytes');
  const problem = `watches and open requests have used up this caller's share of ${mebibytes(maxBytes)} on this member`;
  return overloaded(problem, 'limits.watchMemory');
}

function overloaded(problem: string, limit: string): QuorateError {
  return new QuorateError('OVERLOADED', `too many requests: ${problem} (${limit})`, { limit });
}
