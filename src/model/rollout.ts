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

/**
 * The limit that lets in as many as the step asks for: the k-th lowest place. Among few, the share itself as a limit would often reach nobody.
 * @param places of the step's audience, rising
 * @param tooMany they are only a part of it
 */
export function limitFor({ count, percent }: Step, places: readonly number[], tooMany: boolean): number {
  if (count === 0 && (percent === 0 || percent === 100)) return LAST_PLACE;
  if (count === 0 && tooMany) return Math.floor((LAST_PLACE / 100) * percent);
  const wanted = count || Math.ceil((percent * places.length) / 100);
  return places[Math.min(wanted, places.length) - 1] ?? NO_PLACE;
}
