import { isDenial, QuorateError } from '../../base/errors.js';
import type { Failure } from '../../server/call/status.js';
import type { HttpAnswer } from '../../server/http/http-call.js';

/** What Consul would answer: a status and a sentence that clients know. */
export function refusal(status: number, text: string, metadata: Readonly<Record<string, string>> = {}): QuorateError {
  return new QuorateError('INVALID_FIELD', text, { ...metadata, status: String(status) });
}

/** Errors are plain text. Clients take 500 for a failure that may pass (IsRetryableError of Go's client). */
export function failureAnswer({ reason, message, metadata }: Failure): HttpAnswer {
  const text = reason === 'NO_QUORUM' ? 'No cluster leader' : message;
  const headers = { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' };
  if (reason === 'INVALID_TOKEN') return { status: 403, headers, body: 'ACL not found' };
  if (isDenial(reason)) return { status: 403, headers, body: 'Permission denied' };
  if (reason === 'OVERLOADED' && metadata.limit !== undefined) return { status: 429, headers, body: text };
  // Consul has no status for this, and our importer must not retry it.
  if (reason === 'NO_SPACE') return { status: 500, headers: { ...headers, 'x-quorate-reason': reason }, body: text };
  const anonymous = metadata.anonymous && { 'x-quorate-anonymous': metadata.anonymous };
  return { status: Number(metadata.status ?? 500), headers: { ...headers, ...anonymous }, body: text };
}
