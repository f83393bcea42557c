import { QuorateError } from '../../base/errors.js';

export function featureLevelError(): QuorateError {
  return new QuorateError(
    'LEVEL_NOT_KNOWN',
    'this request requires a higher feature level: update all members, then run "quorate cluster upgrade"',
  );
}
