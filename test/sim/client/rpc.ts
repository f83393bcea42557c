import { QuorateError, type Reason } from '../../../src/base/errors.js';
import { type CallStatus, OK } from '../../../src/net/grpc/status.js';
import { statusOf } from '../../../src/server/call/status.js';

export const ok: CallStatus = { code: OK, details: '' };

export function failure(reason: Reason): CallStatus {
  return statusOf(new QuorateError(reason, `the model member reports ${reason}`));
}
