/** What the error of a write promises. outcomes.test.ts compares the list with the manual. */
import type { Reason } from '../../src/client/index.js';
import type { Call } from './history.js';

export const unknownOutcomes: readonly Reason[] = [
  'OUTCOME_UNKNOWN',
  'DEADLINE_EXCEEDED',
  'NO_QUORUM',
  'CANCELLED',
  'ANSWER_TOO_LARGE',
  'BUG',
  'UNKNOWN',
];

export function outcomeOf(reason: Reason): Call['outcome'] {
  return unknownOutcomes.includes(reason) ? 'unknown' : 'refused';
}
