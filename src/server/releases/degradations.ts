/** Finds the canaries that refuse more requests, are slower or have fallen silent. */
import type { SideEffect } from '../../base/documents/side-effects.js';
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
import type { Failure, SetAside } from './failure.js';
import type { Observations } from './observations.js';
import type { RequestMemory } from './requests.js';
import type { Series } from './series.js';
import { awaitedCallers, silentCanaries } from './silence.js';

export interface CanaryComparison {
  /** Its control group omits the former canaries that were set aside. */
  readonly cohort: Cohort;
  readonly setAside: readonly SetAside[];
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

export function degradedCanaries(comparison: CanaryComparison): Findings {
  const { cohort, canaries, stable, unwanted, observations } = comparison;
  const ofGroup = strongest(unwanted.map((each) => worseningOf(each, canaries.spans, referenceOf(each, stable))));
  const failures = silentCanaries(comparison);
  const silent = new Set(failures.map(({ consumer }) => consumer));
  let pending = ofGroup && `${cohort.name}: ${ofGroup.why}`;
  for (const consumer of thatWorked(cohort.canaries)) {
    const isPartOfGroup = ofGroup && staysWorse(ofGroup.outcome, consumer, ofGroup.reference);
    const found = strongest([inCanary(consumer, comparison), isPartOfGroup ? ofGroup : undefined]);
    if (silent.has(consumer) || !found) continue;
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
  return { failures, awaited: pending ? `waiting to see whether this lasts: ${pending}` : awaitedCallers(comparison) };
}

/** One canary can vanish in the sum of many. To save memory, it has a series only while it looks worse. */
function inCanary(
  canary: ExaminedConsumer,
  { memory, unwanted, observations }: CanaryComparison,
): Worsening | undefined {
  const past = observations.pastOf(canary);
  const isOwnPast = (past.outcomes?.calls ?? 0) >= minCalls;
  const reference = { counts: isOwnPast ? past : memory.baseline, isOwnPast };
  const worse = unwanted.filter((each) => canary.outcomes && staysWorse(each, canary, reference));
  if (worse.length === 0) return undefined;
  const { spans } = observations.seriesOf(`canary ${canary.name}`, [canary]);
  return strongest(worse.map((each) => worseningOf(each, spans, reference)));
}
