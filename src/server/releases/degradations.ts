/** Finds the canaries that refuse more requests, are slower or have fallen silent. */
import { type CallCounts, sumOfCounts } from '../../base/documents/outcomes.js';
import type { SideEffect } from '../../base/documents/side-effects.js';
import { limits } from '../../base/limits.js';
import type { Failure } from './assessment.js';
import { type Cohort, thatWorked } from './cohort.js';
import {
  minCalls,
  referenceOf,
  type Stable,
  scores,
  staysWorse,
  strongest,
  type Worsening,
  worseningOf,
} from './comparison.js';
import type { ExaminedConsumer } from './consumer-health.js';
import type { Observations } from './observations.js';
import type { RequestMemory } from './requests.js';
import type { Series } from './series.js';

export interface Comparison {
  /** Its control group omits the former canaries that were set aside. */
  readonly cohort: Cohort;
  /** True if there are such former canaries. */
  readonly hasSubstitutes: boolean;
  readonly memory: RequestMemory;
  readonly canaries: Series;
  readonly control: Series;
  readonly stable: Stable;
  /** The side effects that the release does not tolerate. */
  readonly unwanted: readonly SideEffect[];
  readonly observations: Observations;
}

export interface Findings {
  readonly failures: readonly Failure[];
  /** Describes a worsening that may still be chance or a warm-up, or is empty. */
  readonly awaited: string;
}

/** A degradation of this share of the requests is unmistakable. */
const certainExtent = 0.7;
/** An instance counts as silent only if it had at least this many requests before. With fewer, it may be idle by chance. */
const minBusyCalls = 30;

export function degradedCanaries(comparison: Comparison): Findings {
  const { cohort, canaries, stable, unwanted, observations } = comparison;
  const ofGroup = strongest(unwanted.map((each) => worseningOf(each, canaries.spans, referenceOf(each, stable))));
  const counts = { control: sumOfCounts(cohort.control).calls, service: sumOfCounts(cohort.consumers).calls };
  const failures: Failure[] = [];
  let pending = ofGroup && `${cohort.name}: ${ofGroup.why}`;
  for (const consumer of thatWorked(cohort.canaries)) {
    const silence = silenceOf(consumer, counts, comparison);
    const isPartOfGroup = ofGroup && staysWorse(ofGroup.outcome, consumer, ofGroup.reference);
    const found = strongest([inCanary(consumer, comparison), isPartOfGroup ? ofGroup : undefined]);
    if (silence) failures.push(silence);
    if (silence || !found) continue;
    const { outcome, reference, extent, lastedMs, score, isHarm } = found;
    const why = `${consumer.name}: ${found.why}`;
    const isCold = outcome === 'slowdown' && observations.mayBeCold(consumer);
    const refusesAll =
      outcome === 'refusals' &&
      consumer.calls >= minCalls &&
      consumer.outcomes?.refused === consumer.calls - consumer.errors;
    if (refusesAll || (isHarm && !isCold))
      failures.push({
        consumer,
        why,
        isCertain: extent >= certainExtent,
        seenIn: 'degradation',
        outcome,
        reference,
        lastedMs,
      });
    // Among many canaries, some are always under a weak suspicion.
    else if (score >= scores.harm) pending = why;
  }
  return { failures, awaited: pending ? `waiting to see whether this lasts: ${pending}` : '' };
}

/** One canary can vanish in the sum of many. To save memory, it has a series only while it looks worse. */
function inCanary(canary: ExaminedConsumer, { memory, unwanted, observations }: Comparison): Worsening | undefined {
  const past = observations.pastOf(canary);
  const isOwnPast = (past.outcomes?.calls ?? 0) >= minCalls;
  const reference = { counts: isOwnPast ? past : memory.baseline, isOwnPast };
  const worse = unwanted.filter((each) => canary.outcomes && staysWorse(each, canary, reference));
  if (worse.length === 0) return undefined;
  const { spans } = observations.seriesOf(`canary ${canary.name}`, [canary]);
  return strongest(worse.map((each) => worseningOf(each, spans, reference)));
}

/** Silence is how an older library shows that requests hang. */
export function isSilent({ calls }: CallCounts, before: CallCounts): boolean {
  return before.calls >= minBusyCalls && 10 * calls < before.calls;
}

function silenceOf(
  canary: ExaminedConsumer,
  calls: { readonly control: number; readonly service: number },
  { cohort, hasSubstitutes, memory: { baseline }, unwanted, observations }: Comparison,
): Failure | undefined {
  const average = Math.round(baseline.calls / Math.max(1, baseline.consumers));
  const own = observations.beforeOf(canary);
  const before = own ?? { calls: average, errors: 0 };
  if (canary.job || !isSilent(canary, before) || observations.runningMs(canary.name) < limits.reportedCallsMs)
    return undefined;
  // Callers that wait for each response send fewer requests to a slower service.
  if (canary.calls > 0 && !unwanted.includes('slowdown')) return undefined;
  const hasServed = observations.hasServed(canary);
  const haveCallersLeft = cohort.control.length > 0 ? 3 * calls.control < average * cohort.control.length : hasServed;
  // The service as a whole has kept its traffic, apart from chance.
  const lost = baseline.calls - calls.service - 3 * Math.sqrt(baseline.calls);
  const haveCallersMoved = (hasServed || !own) && lost < before.calls / 2;
  // Few callers with long-lived connections leave instances idle on the stable version too.
  const isIdlingNormal = !own || cohort.control.some((peer) => 10 * peer.calls < average);
  if (haveCallersLeft || (hasSubstitutes && haveCallersMoved && isIdlingNormal)) return undefined;
  const why = `${canary.name}: only ${canary.calls} requests were completed, against ${before.calls} before`;
  const reference = { counts: before, isOwnPast: true };
  return { consumer: canary, why, isCertain: false, seenIn: 'degradation', outcome: 'silence', reference };
}
