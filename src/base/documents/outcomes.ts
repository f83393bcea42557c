/** The request counts that consumers report for canary analysis. */

export interface CallCounts {
  readonly calls: number;
  /** The requests that failed or hung. */
  readonly errors: number;
  /** Missing if the consumer reports only calls and errors. */
  readonly outcomes?: Outcomes | undefined;
}

export interface Outcomes {
  /** The number of requests that these fields describe. A program may count further ones itself. */
  readonly calls: number;
  readonly refused: number;
  readonly hung: number;
  /** A histogram of the successful requests, apart from streams and long polls. Trailing zeros may be missing. */
  readonly durations: readonly number[];
}

/** The exclusive upper bounds of the histogram's buckets. One more bucket has all longer requests. */
export const durationBoundsMs: readonly number[] = Array.from({ length: 13 }, (_, at) => 4 << at);

export function durationBucket(ms: number): number {
  const at = durationBoundsMs.findIndex((bound) => ms < bound);
  return at < 0 ? durationBoundsMs.length : at;
}

/** Estimates a quantile in milliseconds. Returns undefined if the histogram is empty. */
export function durationAt(durations: readonly number[], quantile: number): number | undefined {
  let rank = quantile * durations.reduce((sum, count) => sum + count, 0);
  for (const [at, count] of durations.entries()) {
    if (count > 0 && rank <= count) return 2 ** (at + 1 + rank / count);
    rank -= count;
  }
  return undefined;
}

export function sumOfCounts(all: readonly CallCounts[]): CallCounts {
  let [calls, errors] = [0, 0];
  let sum: { calls: number; refused: number; hung: number; durations: number[] } | undefined;
  for (const each of all) {
    calls += each.calls;
    errors += each.errors;
    if (!each.outcomes) continue;
    sum ??= { calls: 0, refused: 0, hung: 0, durations: [] };
    sum.calls += each.outcomes.calls;
    sum.refused += each.outcomes.refused;
    sum.hung += each.outcomes.hung;
    const { durations } = each.outcomes;
    for (let at = 0; at < durations.length; at++) sum.durations[at] = (sum.durations[at] ?? 0) + (durations[at] ?? 0);
  }
  return sum ? { calls, errors, outcomes: sum } : { calls, errors };
}
