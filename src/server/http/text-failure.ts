import { isDenial, type Reason, reasons } from '../../base/errors.js';
import type { Failure } from '../call/status.js';
import type { HttpResponse } from './http-call.js';
import { httpStatusOf, quotaExceededStatus } from './http-status.js';

/** Formats a failure as one line of plain text, for Prometheus. */
export function textFailure({ reason, message }: Failure): HttpResponse {
  return { status: statusOf(reason), headers: { 'content-type': 'text/plain; charset=utf-8' }, body: `${message}\n` };
}

function statusOf(reason: Reason): number {
  if (reason === 'QUOTA_EXCEEDED') return quotaExceededStatus;
  const isOwn = isDenial(reason) || ['INVALID_NAME', 'INVALID_FIELD', 'BUG'].includes(reason);
  return isOwn ? httpStatusOf(reasons[reason]) : 503;
}
