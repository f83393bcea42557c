/**
 * Encodes errors for gRPC: a status code and message, plus `google.rpc.ErrorInfo` (with the stable reason) and
 * `RetryInfo` in the rich error details.
 */
import { type Reason, reasons } from '../../base/errors.js';
import type { CallStatus } from '../../net/grpc/status.js';
import { ErrorInfo, RetryInfo, Status } from '../../wire/proto/gen/rpc.js';

/** The `ErrorInfo.domain` of Quorate's error reasons. */
export const errorDomain = 'quorate';
const detailsKey = 'grpc-status-details-bin';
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

function makeStatus({ reason, message, metadata }: Failure): CallStatus {
  const code = reasons[reason];
  const info = ErrorInfo.encode({ reason, domain: errorDomain, metadata });
  const rich = [{ type_url: errorInfoType, value: info }];
  const { retryAfterMs } = metadata;
  if (retryAfterMs !== undefined) rich.push({ type_url: retryInfoType, value: retryInfo(Number(retryAfterMs)) });
  const details = Status.encode({ code, message, details: rich });
  return { code, details: message, metadata: { [detailsKey]: details } };
}

function retryInfo(ms: number): Buffer {
  const seconds = Math.floor(ms / 1_000);
  return RetryInfo.encode({ retryDelay: { seconds, nanos: Math.round((ms - seconds * 1_000) * 1e6) } });
}
