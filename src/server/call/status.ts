/** Errors on the wire: gRPC code and sentence, and in the rich status details `google.rpc.ErrorInfo` with the stable reason, and `RetryInfo`. */
import { type Reason, reasons } from '../../base/errors.js';
import type { CallStatus } from '../../net/grpc/status.js';
import { ErrorInfo, RetryInfo, Status } from '../../wire/proto/gen/rpc.js';

/** Where the reasons of this product are defined. */
export const errorDomain = 'quorate';
const detailsKey = 'grpc-status-details-bin';
const errorInfoType = `type.googleapis.com/${ErrorInfo.name}`;
const retryInfoType = `type.googleapis.com/${RetryInfo.name}`;

/** What an error says, whether it is a QuorateError or the machine's ErrorResult. */
export interface Failure {
  readonly reason: Reason;
  readonly message: string;
  readonly metadata: Readonly<Record<string, string>>;
}

/** When many callers are refused at once, most of them with the same failure. */
let lastFailure: Failure | undefined;
let lastStatus: CallStatus | undefined;

/** gRPC status of a failure; the code comes from the one table in base/errors.ts. */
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
