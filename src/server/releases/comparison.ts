/**
 * Decides whether a group's requests are worse than a reference. Failures, refusals and slow requests are all shares, so
 * one test serves them. Requests fail together, so its samples are report intervals.
 */
import {
  type CallCounts,
  durationAt,
  durationBoundsMs,
  durationBucket,
  sumOfCounts,
} from '../../base/documents/outcomes.js';
import type { SideEffect } from '../../base/documents/side-effects.js';
import { limits } from '../../base/limits.js';
import { gScore, intervalScore, noShare, rateOf, type Share, sumOfShares, varianceOf } from './shares.js';

export type Outcome = SideEffect | 'errors';

export interface Reference {
  readonly counts: CallCounts;
  /** False if the counts are only of other instances, which may be faster even when all are healthy. */
  readonly isOwnPast: boolean;
}

export interface Worsening {
  readonly outcome: Outcome;
  readonly reference: Reference;
  readonly why: string;
  /** The rise in the share of requests, and the number of standard errors that it amounts to. */
  readonly extent: number;
  readonly score: number;
  /** The time from the first report that showed it to the last. */
  readonly lastedMs: number;
  /** False while it may still be chance or a warm-up. */
  readonly isHarm: boolean;
}

export const noCalls: CallCounts = { calls: 0, errors: 0 };
export const minCalls = 20;
export const minErrors = 5;
/**
 * In standard errors. The test runs every few seconds, so harm at 3 would stop several good releases in a hundred. The
 * count of bursts changes only with each burst, so 3 is enough for that.
 */
export const scores = { suspected: 2.5, burstHarm: 3, harm: 4, certain: 6 } as const;
/** The smallest rises that count. Callers cause refusals and slow requests too, so these need more. */
export const margins = { errors: 0.01, peerErrors: 0.05, consumerErrors: 0.2, refusals: 0.2, slowdown: 0.1 } as const;

/** A faster request is never slow, whatever it took before. */
const firstSlowBucket = durationBucket(64);
/** The longest pause that counts as one event, as a share of an interval. */
const pauseShare = 0.6;
/** A burst is a rise of the error rate by this much, from one interval to the next. */
const burstMargin = 0.1;
/** A slowdown that halves within this time is a warm-up. */
const warmupHalfLifeMs = 60_000;

/**
 * Applies the test to each span, and returns the strongest result that is at least a suspicion.
 * @param spans lists of consecutive intervals, each oldest first
 */
export function worseningOf(
  outcome: Outcome,
  spans: readonly (readonly CallCounts[])[],
  reference: Reference,
  margin: number = margins[outcome],
): Worsening | undefined {
  return strongest(spans.map((span) => inSpan(outcome, span, reference, margin)));
}

export function strongest(found: readonly (Worsening | undefined)[]): Worsening | undefined {
  return found
    .filter((each) => each !== undefined)
    .sort((a, b) => Number(b.isHarm) - Number(a.isHarm) || b.score - a.score)[0];
}

function inSpan(
  outcome: Outcome,
  span: readonly CallCounts[],
  reference: Reference,
  margin: number,
): Worsening | undefined {
  const total = sumOfCounts(span);
  const measured = measure(outcome, total, reference.counts, shiftOf(reference));
  if (!exceedsMargin(outcome, measured, margin)) return undefined;
  const { shareOf, own, usual, extent, text } = measured;
  const shares = span.map(shareOf);
  const score = Math.min(gScore(own, usual), intervalScore(shares, extent));
  // So few intervals say little about the variance, so the rise must be more than one pause can explain.
  const intervals = own.of ** 2 / shares.reduce((sum, { of }) => sum + of ** 2, 0);
  const mayBePause =
    intervals < 3.5 && extent - 2 * Math.sqrt((rateOf(own) * (1 - rateOf(own))) / own.of) < pauseShare / intervals;
  const half = shares.length >> 1;
  const [early, late] = [sumOfShares(shares.slice(0, half)), sumOfShares(shares.slice(-half))];
  const hasFaded = late.of > 0 && rateOf(late) - rateOf(usual) < extent / 2;
  if (score < scores.suspected || hasFaded) return undefined;
  const apartMs = (shares.length - half) * limits.reportEveryMs;
  const isHarm =
    score >= scores.harm &&
    !mayBePause &&
    // A scanner or a batch can take up two whole intervals.
    (outcome === 'errors' || shares.filter(({ of }) => of > 0).length > 2) &&
    (outcome !== 'slowdown' || outlastsWarmup(early, late, rateOf(usual), apartMs));
  return { outcome, reference, why: text(), extent, score, lastedMs: (span.length - 1) * limits.reportEveryMs, isHarm };
}

function exceedsMargin(outcome: Outcome, { own, usual, extent }: Measure, margin: number): boolean {
  // While many requests fail everywhere, groups differ merely because they report at different times.
  return own.hits >= minErrors && extent >= Math.max(margin, outcome === 'errors' ? rateOf(usual) / 2 : 0);
}

/** Returns true if clearly more is left of the early excess than a warm-up would leave. */
function outlastsWarmup(early: Share, late: Share, usualRate: number, apartMs: number): boolean {
  const left = 2 ** (-apartMs / warmupHalfLifeMs);
  const surplus = rateOf(late) - usualRate - left * (rateOf(early) - usualRate);
  return surplus >= 3 * Math.sqrt(varianceOf(late) + left ** 2 * varianceOf(early));
}

export interface Bursts extends Share {
  /** The number of intervals in which any began. A pause that hits a whole group is one event. */
  readonly times: number;
}

/** Counts the bursts of errors that began in one consumer's last intervals, among the intervals that could show one. */
export function burstsIn(intervals: readonly CallCounts[], last: number): Share {
  const share = { hits: 0, of: 0 };
  for (let at = Math.max(1, intervals.length - last); at < intervals.length; at++) {
    const [before = noCalls, counts = noCalls] = [intervals[at - 1], intervals[at]];
    if (counts.calls < minCalls) continue;
    share.of++;
    // Most intervals have no errors, so the first condition saves the comparison.
    if (counts.errors >= minErrors && isAbove('errors', counts, before, burstMargin)) share.hits++;
  }
  return share;
}

/**
 * A group's own bursts make its intervals vary, and so would excuse themselves. They are chance only if the stable version
 * has about as many, so this test takes each burst as a sample.
 */
export function worseningInBursts(
  { total, bursts }: { readonly total: CallCounts; readonly bursts: Bursts },
  stableBursts: Share,
  stable: Stable,
): Worsening | undefined {
  const score = gScore(bursts, stableBursts);
  if (bursts.times < 2 || rateOf(bursts) <= rateOf(stableBursts) || score < scores.suspected) return undefined;
  const reference = referenceOf('errors', stable);
  // An instance may have had bursts of its own before the release.
  const rises = [reference.counts, stable.ownPast].map((each) => measure('errors', total, each, 0));
  if (!rises.every((each) => exceedsMargin('errors', each, margins.errors))) return undefined;
  const extent = Math.min(...rises.map((each) => each.extent));
  const why = `${bursts.hits} of ${bursts.of} reports showed a burst of errors, against ${stableBursts.hits} of ${stableBursts.of}`;
  const isHarm = bursts.times >= 3 && score >= scores.burstHarm;
  return { outcome: 'errors', reference, why, extent, score: Math.min(score, scores.harm), lastedMs: 0, isHarm };
}

/** Needs only half the margin and no significance, because it is a recovery that must be shown. */
export function staysWorse(outcome: Outcome, counts: CallCounts, reference: Reference): boolean {
  const { own, extent } = measure(outcome, counts, reference.counts, shiftOf(reference));
  return own.of === 0 || extent >= margins[outcome === 'errors' ? 'peerErrors' : outcome] / 2;
}

/** Compares two sums as if their requests were independent. That can excuse a release, but never convict it. */
export function isAbove(outcome: Outcome, counts: CallCounts, other: CallCounts, margin: number, shift = 0): boolean {
  const { own, usual, extent } = measure(outcome, counts, other, shift);
  return own.hits >= minErrors && extent >= margin && gScore(own, usual) >= 3;
}

/** The rise above which two sets of requests on the stable version cannot be pooled. Bursts stay below it. */
const poolingMargin = 0.05;

function areAlike(a: CallCounts, b: CallCounts): boolean {
  return (['errors', 'refusals', 'slowdown'] as const).every(
    (outcome) => !isAbove(outcome, a, b, poolingMargin) && !isAbove(outcome, b, a, poolingMargin),
  );
}

/** Prefers minutes of the past to its last 30 s, unless an outage has begun or ended in between. */
export function normalOf(recent: CallCounts, past: CallCounts): CallCounts {
  return past.calls > recent.calls && areAlike(recent, past) ? past : recent;
}

/** The requests that a service has served on the stable version. */
export interface Stable {
  /** The canaries' and the control group's, before the step. */
  readonly ownPast: CallCounts;
  readonly controlPast: CallCounts;
  /** The last 30 s of `ownPast`. */
  readonly ownRecent: CallCounts;
  /** The control group's since the step began. */
  readonly control: CallCounts;
}

/** Pools all that is comparable. Canaries that have always differed from their peers have only their own past. */
export function referenceOf(outcome: Outcome, { ownPast, ownRecent, controlPast, control }: Stable): Reference {
  const pooled = (a: CallCounts, b: CallCounts) => (areAlike(a, b) ? sumOfCounts([a, b]) : a);
  const isOwnPast = ownPast.calls >= minCalls;
  const exceeds = (other: CallCounts) => isAbove(outcome, ownPast, other, margins[outcome] / 2);
  // A past that is also worse than its own end has only had a burst.
  const hasDiffered =
    (exceeds(controlPast) && !exceeds(ownRecent)) || isAbove(outcome, controlPast, ownPast, poolingMargin);
  return { counts: hasDiffered ? ownPast : pooled(pooled(control, controlPast), ownPast), isOwnPast };
}

/** Each bucket doubles the duration, so a slow request takes twice as long as its own past, or four times as long. */
function shiftOf({ isOwnPast }: Reference): number {
  return isOwnPast ? 1 : 2;
}

interface Measure {
  shareOf(counts: CallCounts): Share;
  readonly own: Share;
  readonly usual: Share;
  readonly extent: number;
  text(): string;
}

function measure(outcome: Outcome, counts: CallCounts, reference: CallCounts, shift: number): Measure {
  if (outcome === 'slowdown') return measureSlowdown(counts, reference, shift);
  const by = (shareOf: Measure['shareOf'], verb: string): Measure => {
    const [own, seen] = [shareOf(counts), shareOf(reference)];
    // A quiet service may have no reference, but then it is not normal that most requests fail.
    const usual = outcome === 'errors' && seen.of < minCalls ? { hits: rateOf(seen) * minCalls, of: minCalls } : seen;
    const text = () => `${own.hits} of ${own.of} requests ${verb}, against ${seen.hits} of ${seen.of}`;
    return { shareOf, own, usual, extent: rateOf(own) - rateOf(usual), text };
  };
  if (outcome === 'refusals') return by(refusedOf, 'were refused');
  const all = by(({ calls, errors }) => ({ hits: errors, of: calls }), errorsText(counts));
  // A scanner's requests dilute the errors, so the rise must also hold without the refused ones.
  const accepted = by(({ calls, errors, outcomes }) => ({ hits: errors, of: calls - (outcomes?.refused ?? 0) }), '');
  return accepted.extent < all.extent ? { ...accepted, text: all.text } : all;
}

/** An outage hides the usual refusals, so failed requests are left out. */
function refusedOf({ errors, outcomes }: CallCounts): Share {
  return outcomes ? { hits: outcomes.refused, of: Math.max(outcomes.calls - errors, outcomes.refused) } : noShare;
}

/**
 * Finds the duration at which two histograms differ most, as the Kolmogorov-Smirnov test does. The reference is first
 * made slower, by shifting its buckets.
 */
function measureSlowdown(counts: CallCounts, reference: CallCounts, shift: number): Measure {
  const excessAt = (bucket: number) => rateOf(slowFrom(counts, bucket)) - rateOf(slowFrom(reference, bucket - shift));
  // Between two references, a difference just below the floor matters too, because a slowdown would carry it across.
  let worst = firstSlowBucket - Number(shift === 0);
  let extent = excessAt(worst);
  for (let bucket = worst + 1; bucket < (counts.outcomes?.durations.length ?? 0); bucket++) {
    const excess = excessAt(bucket);
    if (excess >= extent) [worst, extent] = [bucket, excess];
  }
  const own = slowFrom(counts, worst);
  const text = () =>
    `${own.hits} of ${own.of} requests took ${durationBoundsMs[worst - 1]} ms or longer, against a median of ${Math.round(durationAt(reference.outcomes?.durations ?? [], 0.5) ?? 0)} ms`;
  return { shareOf: (each) => slowFrom(each, worst), own, usual: slowFrom(reference, worst - shift), extent, text };
}

function slowFrom({ outcomes }: CallCounts, bucket: number): Share {
  const share = { hits: 0, of: 0 };
  outcomes?.durations.forEach((count, at) => {
    share.of += count;
    if (at >= bucket) share.hits += count;
  });
  return share;
}

export function mostlyFails({ calls, errors }: CallCounts): boolean {
  return errors >= 3 && 2 * errors > calls;
}

export function mostlyServes({ calls, errors }: CallCounts): boolean {
  return calls - errors >= minErrors && 5 * errors < calls;
}

/** Returns "failed", "hung" or "failed or hung". */
export function errorsText({ errors, outcomes }: CallCounts): string {
  if (!outcomes?.hung) return 'failed';
  return outcomes.hung < errors ? 'failed or hung' : 'hung';
}
