import { QuorateError } from '../../base/errors.js';

/**
 * Refuses an answer that clients would refuse, with a status that says less; before all of it is read or written, if it can be.
 * @param bytes that it has at least
 * @param most bytes of a message
 * @throws QuorateError ANSWER_TOO_LARGE
 */
export function checkAnswerSize(bytes: number, most: number): void {
  if (bytes <= most) return;
  throw new QuorateError(
    'ANSWER_TOO_LARGE',
    `the answer has at least ${bytes} bytes, more than the ${most} of a message: ask for less at a time`,
    { bytes: String(bytes) },
  );
}
