import { QuorateError } from '../../base/errors.js';
import type { SetStatusCommand } from '../../core/machine/commands/set-status.js';
import { checkLabel, checkLease } from '../../core/model/validate.js';

/** Who sets a status: the owner by his lease, an operator by his name, or somebody who says neither. @throws QuorateError INVALID_FIELD */
export function checkSetter(request: {
  readonly lease: string;
  readonly operatorName: string;
}): Pick<SetStatusCommand, 'lease' | 'operatorName'> {
  const { lease, operatorName } = request;
  const field = 'operator_name';
  if (operatorName === '') return lease === '' ? {} : { lease: checkLease(lease) };
  if (lease !== '')
    throw new QuorateError('INVALID_FIELD', `${field} and lease are for two: an operator has no lease`, { field });
  checkLabel(operatorName, field);
  return { operatorName };
}
