import type { Excuse } from './excuses.js';

/** A validator's result. */
export interface Finding {
  /** One message per violation. */
  readonly violations: string[];
  /** How many items were checked, by kind. A validator that checked nothing proves nothing. */
  readonly checked: Record<string, number>;
  /** How often the validator used each of its excuses, including those that it never used. */
  readonly excused?: Partial<Record<Excuse, number>>;
}
