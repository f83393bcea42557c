/** How a release goes out. */
import { type Guard, LAST_PLACE, NO_PLACE, type Step } from './release.js';

export interface Rollout {
  readonly steps: readonly Step[];
  /** Undefined: only people move it. */
  readonly guard: Guard | undefined;
}

/** All that the machine needs to begin. */
export interface ReleasePlan extends Rollout {
  readonly salt: string;
  /** Of the first step. With NO_PLACE the leader finds one. */
  readonly limit: number;
}

/** The step is for its whole audience. */
export function isForWholeAudience({ count, percent }: Step): boolean {
  return count === 0 && (percent === 0 || percent === 100);
}

/**
 * The limit that lets in as many as the step asks for: the k-th lowest place. The share itself as a limit would often reach nobody among few.
 * @param places the lowest of the audience's, in any order
 * @param total of the audience; more than the places where those are too many to gather
 */
export function limitFor(step: Step, places: readonly number[], total = places.length): number {
  if (isForWholeAudience(step)) return LAST_PLACE;
  const wanted = Math.min(total, step.count || Math.ceil((step.percent * total) / 100));
  if (wanted > places.length) return Math.floor(LAST_PLACE * (wanted / total));
  return places.toSorted((a, b) => a - b)[wanted - 1] ?? NO_PLACE;
}
