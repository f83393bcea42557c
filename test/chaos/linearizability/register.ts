/** The model of a single read-write register. '' means that it has no value. */
import type { Model } from './model.js';

export interface RegisterState {
  readonly value: string;
  /**
   * Unacknowledged deletions that have not been observed yet. Counting them saves the checker from trying every subset.
   */
  readonly pendingDeletions: number;
}

export type RegisterInput = { readonly kind: 'read' | 'write' | 'pending deletion'; readonly value: string };

/** The input includes the value read, so the output is always `true`. */
export const register: Model<RegisterState, RegisterInput, true> = {
  initial: { value: '', pendingDeletions: 0 },
  step(state, { kind, value }) {
    const { pendingDeletions } = state;
    if (kind === 'write') return { value, pendingDeletions };
    if (kind === 'pending deletion') return { ...state, pendingDeletions: pendingDeletions + 1 };
    if (value === state.value) return state;
    return value === '' && pendingDeletions > 0 ? { value, pendingDeletions: pendingDeletions - 1 } : undefined;
  },
  keyOf: ({ value, pendingDeletions }) => `${pendingDeletions}:${value}`,
  describe: ({ kind, value }) => `a ${kind} of "${value}"`,
  describeState: ({ value }) => `"${value}"`,
};
