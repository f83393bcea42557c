/** Errors for requests to a member that is out of service. Clients of every version fail over on MEMBER_STOPPING. */
import { QuorateError } from '../base/errors.js';

export function steppedAsideError(): QuorateError {
  return new QuorateError(
    'MEMBER_STOPPING',
    'this member has stepped aside for lack of disk space or memory, or because its clock is wrong; use another member',
  );
}

export function stoppingError(): QuorateError {
  return new QuorateError('MEMBER_STOPPING', 'this member is stopping; try another member');
}
