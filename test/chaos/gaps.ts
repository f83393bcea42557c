/** Measures for how long a fault kept the cluster from acknowledging writes. */
import type { Fault, History } from './history.js';

/** Returns the times of the acknowledgments, in order. */
export function acknowledgedWrites({ calls }: History): number[] {
  return calls
    .filter(
      ({ request, outcome }) => outcome === 'ok' && ['put', 'delete', 'rollback', 'publish'].includes(request.kind),
    )
    .map(({ end }) => end)
    .sort((a, b) => a - b);
}

/** Returns the longest time without an acknowledgment between the start of a fault and the start of the next. */
export function longestGap(acknowledged: readonly number[], { begin }: Pick<Fault, 'begin'>, next: number): number {
  let longest = 0;
  let last = begin;
  for (const at of acknowledged) {
    if (at < begin) continue;
    longest = Math.max(longest, Math.min(at, next) - last);
    last = at;
    if (at > next) break;
  }
  return longest;
}
