/**
 * Encodes errors for gRPC: a status code and message, plus `google.rpc.ErrorInfo` (with the stable reason) and
 * `RetryInfo` in the rich error details.
 */
import { type Reason, reasons } from '../../base/errors.js';
import type { CallStatus } from '../../net/grpc/status.js';
import { maxErrorBytes, percentEncodedBytes, shortened } from '../../net/grpc/status-message.js';
import { ErrorInfo, RetryInfo, Status } from '../../wire/proto/gen/rpc.js';

/** The `ErrorInfo.domain` of Quorate's error reasons. */
export const errorDomain = 'quorate';
const detailsKey = 'grpc-status-details-bin';
/** Base64 makes the details this much larger. */
const base64Growth = 4 / 3;
/** The size of an ErrorInfo that still leaves room for a message. Only a quotation of bad input makes one larger. */
const maxInfoBytes = 2_200;
const errorInfoType = `type.googleapis.com/${ErrorInfo.name}`;
const retryInfoType = `type.googleapis.com/${RetryInfo.name}`;

/** The fields common to QuorateError and the state machine's ErrorResult. */
export interface Failure {
  readonly reason: Reason;
  readonly message: string;
  readonly metadata: Readonly<Record<string, string>>;
}

/** One-entry cache: under load shedding, many requests are rejected with the same failure object. */
let lastFailure: Failure | undefined;
let lastStatus: CallStatus | undefined;

/** Returns the gRPC status for a failure. The `reasons` table maps each reason to its code. */
export function statusOf(failure: Failure): CallStatus {
  if (failure === lastFailure && lastStatus) return lastStatus;
  lastStatus = makeStatus(failure);
  lastFailure = failure;
  return lastStatus;
}

function makeStatus(failure: Failure): CallStatus {
  const { reason, metadata } = failure;
  const code = reasons[reason];
  const rich = [{ type_url: errorInfoType, value: errorInfo(reason, metadata) }];
  const { retryAfterMs } = metadata;
  if (retryAfterMs !== undefined) rich.push({ type_url: retryInfoType, value: retryInfo(Number(retryAfterMs)) });
  // Some clients reject an error whose two copies of the message differ, so both are shortened alike.
  const room = maxErrorBytes - base64Growth * Status.encode({ code, details: rich }).length;
  const message = shortened(
    wellFormed(failure.message),
    room,
    (each) => percentEncodedBytes(each) + base64Growth * Buffer.byteLength(each),
  );
  const details = Status.encode({ code, message, details: rich });
  return { code, details: message, metadata: { [detailsKey]: details } };
}

/** Keeps every key of the metadata, and shortens only the longest values, if it must. */
function errorInfo(reason: Reason, given: Failure['metadata']): Buffer {
  const metadata = Object.fromEntries(Object.entries(given).map(([key, value]) => [key, wellFormed(value)]));
  let info = ErrorInfo.encode({ reason, domain: errorDomain, metadata });
  for (let valueBytes = 2_048; info.length > maxInfoBytes && valueBytes >= 16; valueBytes /= 2) {
    const entries = Object.entries(metadata).map(([key, value]) => [
      key,
      shortened(value, valueBytes, Buffer.byteLength),
    ]);
    info = ErrorInfo.encode({ reason, domain: errorDomain, metadata: Object.fromEntries(entries) });
  }
  return info;
}

/** A message may quote half of a surrogate pair. Encoded as it is, that would keep strict clients from decoding the details. */
function wellFormed(text: string): string {
  return Buffer.from(text).toString();
}

function retryInfo(ms: number): Buffer {
  const seconds = Math.floor(ms / 1_000);
  return RetryInfo.encode({ retryDelay: { seconds, nanos: Math.round((ms - seconds * 1_000) * 1e6) } });
}
