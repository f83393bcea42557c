/** Errors for requests to a member that is out of service. Clients fail over on MEMBER_STOPPING. */
import { QuorateError } from '../base/errors.js';

export function steppedAsideError(): QuorateError {
  return new QuorateError(
    'MEMBER_STOPPING',
    'this member has stepped aside because of its disk, its memory or its clock; use another member',
  );
}

export function stoppingError(): QuorateError {
  return new QuorateError('MEMBER_STOPPING', 'this member is stopping; try another member');
}
