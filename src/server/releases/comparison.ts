/** Decides whether one set of requests is worse than another. */

import { type CallCounts, durationAt, durationBoundsMs, durationBucket } from '../../base/documents/outcomes.js';
import type { SideEffect } from '../../base/documents/side-effects.js';

/** `errors` of `calls` requests had some unwanted outcome. */
type Share = Pick<CallCounts, 'calls' | 'errors'>;

export interface Worsening {
  /** `silence` means that requests have all but stopped, which is how an older library shows that they hang. */
  readonly outcome: SideEffect | 'errors' | 'silence';
  readonly why: string;
  /** The share of requests that got worse. */
  readonly extent: number;
}

export interface Reference {
  readonly counts: CallCounts;
  /** False if the counts are of other instances, which may be faster even when all are healthy. */
  readonly isOwnPast: boolean;
}

export const noCalls: CallCounts = { calls: 0, errors: 0 };
export const minCalls = 20;
export const minErrors = 5;
/**
 * Thresholds of the G-test, which equal 4 and 6 standard deviations. The test runs every few seconds, so at 3 it would
 * stop several good releases in a hundred.
 */
export const [likely, certain] = [16, 36];
/** The rise in errors that counts on the stable version. */
export const errorMargin = 0.05;
/** Callers cause refusals and slow requests too, so these need a wide margin. */
const degradationMargin = 0.2;
/** A faster request is never slow, whatever it took before. */
const firstSlowBucket = durationBucket(64);

/** Returns the first degradation that is not tolerated. */
export function degradationOf(
  counts: CallCounts,
  reference: Reference,
  tolerated: readonly SideEffect[],
): Worsening | undefined {
  if (!counts.outcomes || !reference.counts.outcomes) return undefined;
  for (const outcome of ['refusals', 'slowdown'] as const) {
    const { own, usual, text } = sharesOf(outcome, counts, reference);
    const extent = rateOf(own) - rateOf(usual);
    if (tolerated.includes(outcome) || extent < degradationMargin) continue;
    if (own.errors >= minErrors && gStatistic(own, usual) >= likely) return { outcome, extent, why: text() };
  }
  return undefined;
}

/** Needs only half the margin and no significance, because it is a recovery that must be shown. */
export function staysWorse(outcome: Worsening['outcome'], counts: CallCounts, reference: Reference): boolean {
  if (outcome === 'silence') return isSilent(counts, reference.counts);
  const { own, usual } =
    outcome === 'errors' ? { own: counts, usual: reference.counts } : sharesOf(outcome, counts, reference);
  return own.calls === 0 || rateOf(own) - rateOf(usual) >= (outcome === 'errors' ? errorMargin : degradationMargin) / 2;
}

export function isSilent({ calls }: CallCounts, before: CallCounts): boolean {
  return before.calls >= 2 * minCalls && 10 * calls < before.calls;
}

function sharesOf(outcome: SideEffect, counts: CallCounts, reference: Reference) {
  if (outcome === 'slowdown') return slowShares(counts, reference);
  const refused = ({ errors, outcomes }: CallCounts): Share => ({
    // An outage hides the usual refusals, so failed requests are left out.
    calls: outcomes ? Math.max(outcomes.calls - errors, outcomes.refused) : 0,
    errors: outcomes?.refused ?? 0,
  });
  const [own, usual] = [refused(counts), refused(reference.counts)];
  return {
    own,
    usual,
    text: () => `${own.errors} of ${own.calls} requests were refused, against ${usual.errors} of ${usual.calls}`,
  };
}

/**
 * Finds the duration at which two histograms differ most, as the Kolmogorov-Smirnov test does. The reference is first
 * made two or four times slower, by shifting its buckets.
 */
function slowShares({ outcomes }: CallCounts, { counts, isOwnPast }: Reference) {
  const [now, before] = [outcomes?.durations ?? [], counts.outcomes?.durations ?? []];
  const shift = isOwnPast ? 1 : 2;
  const excessAt = (bucket: number) => rateOf(shareFrom(now, bucket)) - rateOf(shareFrom(before, bucket - shift));
  let worst = firstSlowBucket;
  for (let bucket = worst + 1; bucket < now.length; bucket++) if (excessAt(bucket) >= excessAt(worst)) worst = bucket;
  const own = shareFrom(now, worst);
  const text = () =>
    `${own.errors} of ${own.calls} requests took ${durationBoundsMs[worst - 1]} ms or longer, against a median of ${Math.round(durationAt(before, 0.5) ?? 0)} ms`;
  return { own, usual: shareFrom(before, worst - shift), text };
}

function shareFrom(histogram: readonly number[], bucket: number): Share {
  const share = { calls: 0, errors: 0 };
  histogram.forEach((count, at) => {
    share.calls += count;
    if (at >= bucket) share.errors += count;
  });
  return share;
}

/** Compares error rates. One that is higher by more than a half needs no test, as a quiet service may have no reference. */
export function exceeds(counts: CallCounts, reference: CallCounts, margin: number): boolean {
  const difference = rateOf(counts) - rateOf(reference);
  if (counts.errors < minErrors || difference < margin) return false;
  // A scanner's requests dilute the errors, so the difference must also hold without the refused ones.
  const [own, usual] = [withoutRefusals(counts), withoutRefusals(reference)];
  return (
    difference > 0.5 ||
    (rateOf(own) > rateOf(usual) && Math.min(gStatistic(own, usual), gStatistic(counts, reference)) >= likely)
  );
}

function withoutRefusals({ calls, errors, outcomes }: CallCounts): Share {
  return { calls: calls - (outcomes?.refused ?? 0), errors };
}

/** Returns "failed", "hung" or "failed or hung". */
export function errorsText({ errors, outcomes }: CallCounts): string {
  if (!outcomes?.hung) return 'failed';
  return outcomes.hung < errors ? 'failed or hung' : 'hung';
}

export function rateOf({ calls, errors }: Share): number {
  return calls > 0 ? errors / calls : 0;
}

/** The likelihood ratio test for two proportions, which unlike the z-test holds for a handful of errors. */
export function gStatistic(a: Share, b: Share): number {
  const term = (count: number, total: number) => (count > 0 ? count * Math.log(count / total) : 0);
  const logLikelihood = ({ calls, errors }: Share) => term(errors, calls) + term(calls - errors, calls);
  const both = { calls: a.calls + b.calls, errors: a.errors + b.errors };
  return 2 * (logLikelihood(a) + logLikelihood(b) - logLikelihood(both));
}
