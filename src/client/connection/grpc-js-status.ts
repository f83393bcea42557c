/** grpc-js reveals only in its messages that a call was never sent. No other module reads them. */
import { type StatusObject, status } from '@grpc/grpc-js';
import type { CallFailure } from '../errors.js';

export type CallStatus = StatusObject & Pick<CallFailure, 'isUnsent' | 'isAbandoned'>;

/** The details of a call whose connection attempt was abandoned, or took too long for it. */
export const connectTimedOut = 'timed out connecting';

const notConnected = /^No connection established(?:\. Last error: (?:Error: )?(.*?)\.? Resolution note: .*)?$/s;
const notResolved = /^Name resolution failed/;
const closedEarly = 'Channel closed before call started';
const stillConnecting =
  /^Deadline exceeded .*(?:waiting for name resolution|waiting for metadata filters|Waiting for LB pick)$/;

/** Sets `isUnsent` if it applies, and reduces the message to its cause. */
export function withUnsent(ended: StatusObject): CallStatus {
  const { code, details } = ended;
  if (code === status.DEADLINE_EXCEEDED && stillConnecting.test(details)) return { ...ended, isUnsent: true };
  if (code !== status.UNAVAILABLE) return ended;
  if (notResolved.test(details)) return unsent(ended, 'name resolution failed');
  if (details === closedEarly) return { ...unsent(ended, connectTimedOut), isAbandoned: true };
  const found = notConnected.exec(details);
  return found ? unsent(ended, found[1] ?? details) : ended;
}

/** Node's ERR_HTTP2_OUT_OF_STREAMS, of which grpc-js passes on only the message. */
export function isOutOfStreamIds({ code, details }: StatusObject): boolean {
  return code === status.INTERNAL && details.includes('No stream ID is available');
}

export function unsent(ended: StatusObject, cause: string): CallStatus {
  return { ...ended, code: status.UNAVAILABLE, details: cause, isUnsent: true };
}
