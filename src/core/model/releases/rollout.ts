/** The steps and analysis settings of a canary release. */
import { type AnalysisSettings, type CanarySelection, MAX_RANK, NO_RANK, type Step } from './release.js';

export interface Rollout {
  readonly steps: readonly Step[];
  /** The canary analysis settings, or undefined for a manual release. */
  readonly guard: AnalysisSettings | undefined;
}

/**
 * The input for starting a release, including the first step's canaries. If none are selected, the leader selects them
 * later.
 */
export interface ReleasePlan extends Rollout, CanarySelection {
  readonly salt: string;
}

/** The canaries of a release's next step. */
export interface NextStep extends CanarySelection {
  /** A step to insert first. The selection is then for that step. */
  readonly inserted?: Step | undefined;
}

/**
 * Returns the selection hash limit that admits as many consumers as the step asks for: for k consumers, the kth lowest
 * hash. Only for releases in the older format, without `Release.pinned`.
 * @param ranks the selection hashes of the consumers that the step targets, ascending
 * @param tooMany true if `ranks` was truncated
 */
export function limitFor(step: Step, ranks: readonly number[], tooMany: boolean): number {
  if (isForWholeAudience(step)) return MAX_RANK;
  if (step.count === 0 && tooMany) return shareOfRanks(step);
  return ranks[sizeOf(step, ranks.length) - 1] ?? NO_RANK;
}

export function isForWholeAudience({ count, percent }: Step): boolean {
  return count === 0 && (percent === 0 || percent === 100);
}

export function sizeOf({ count, percent }: Step, groups: number): number {
  return Math.min(groups, count || Math.ceil((percent * groups) / 100));
}

export function shareOfRanks({ percent }: Step): number {
  return Math.floor((MAX_RANK / 100) * percent);
}
