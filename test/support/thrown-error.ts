import { QuorateError } from '../../src/base/errors.js';

/** Returns the QuorateError that the function throws. */
export function thrownError(act: () => unknown): QuorateError {
  try {
    act();
  } catch (error) {
    if (error instanceof QuorateError) return error;
    throw error;
  }
  throw new Error('expected a QuorateError, but nothing was thrown');
}
