/** Counts consecutive results, so that a single probe that fails or passes changes nothing. */

/** unknown: nothing was seen yet; the first probe decides. */
export type Verdict = 'unknown' | 'passing' | 'warning' | 'failing';

export interface Thresholds {
  /** Consecutive probes that must pass before a failing check passes, and that must fail before a passing one fails. */
  readonly rise: number;
  readonly fall: number;
  /** Consecutive failures, fewer than `fall`, that make the verdict a warning. */
  readonly warnAfter?: number;
}

export class Tally {
  private current: Verdict;
  private isFailing: boolean;
  /** Consecutive results of the same kind. The initial verdict counts as fully confirmed. */
  private run = Number.POSITIVE_INFINITY;

  /** @param verdict to count from: a member that takes a check over continues from what the others know */
  constructor(
    private readonly thresholds: Thresholds,
    verdict: Verdict,
  ) {
    this.current = verdict;
    this.isFailing = verdict === 'failing';
  }

  get verdict(): Verdict {
    return this.current;
  }

  /** Whether the latest result has reached a threshold, so that the verdict reflects it. */
  get isSettled(): boolean {
    const { rise, fall, warnAfter = fall } = this.thresholds;
    return this.run >= (this.isFailing ? Math.min(fall, warnAfter) : rise);
  }

  /** Counts a probe, and returns the verdict after it. A warning counts towards `rise`. */
  add(passed: boolean | 'warning'): Verdict {
    const isFailing = passed === false;
    if (this.current !== 'unknown') this.run = isFailing === this.isFailing ? this.run + 1 : 1;
    this.isFailing = isFailing;
    if (!this.isSettled) return this.current;
    if (isFailing) this.current = this.run >= this.thresholds.fall ? 'failing' : 'warning';
    else this.current = passed === true ? 'passing' : 'warning';
    return this.current;
  }
}

/** All must pass, one that fails is enough to fail. */
export function verdictOfAll(verdicts: readonly Verdict[]): Exclude<Verdict, 'warning'> {
  if (verdicts.includes('failing')) return 'failing';
  return verdicts.includes('unknown') ? 'unknown' : 'passing';
}
