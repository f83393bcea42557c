/**
 * Finds the canaries that refuse more requests, are slower or have fallen silent. A scanner, a hot key or a cold cache
 * looks the same, so a degradation only holds the step until it has lasted for a while.
 */

import { type CallCounts, sumOfCounts } from '../../base/documents/outcomes.js';
import type { SideEffect } from '../../base/documents/side-effects.js';
import { limits } from '../../base/limits.js';
import type { Failure } from './assessment.js';
import { type Cohort, thatWorked } from './cohort.js';
import { degradationOf, isSilent, minCalls, noCalls, type Reference, type Worsening } from './comparison.js';
import type { ExaminedConsumer } from './consumer-health.js';
import type { Observations } from './observations.js';
import type { RequestMemory } from './requests.js';

export interface Comparison {
  readonly cohort: Cohort;
  readonly memory: RequestMemory;
  readonly tolerated: readonly SideEffect[];
  readonly observations: Observations;
}

export interface Findings {
  readonly failures: readonly Failure[];
  /** Describes a degradation that has not lasted long enough yet, or is empty. */
  readonly awaited: string;
}

type Found = Worsening & { readonly reference: Reference };

const { degradationMs, warmupMs } = limits.incidents;
/** A degradation of this share of the requests is unmistakable. */
const certainExtent = 0.7;

export function degradedCanaries(comparison: Comparison): Findings {
  const { cohort, observations } = comparison;
  const canaries = thatWorked(cohort.canaries);
  const control = sumOfCounts(cohort.control);
  const ofGroup = inQuietGroup(canaries, comparison);
  const failures: Failure[] = [];
  let awaited = '';
  for (const consumer of canaries) {
    const found = inCanary(consumer, control, comparison) ?? silenceOf(consumer, control, comparison) ?? ofGroup;
    if (!found) continue;
    const { outcome, reference, extent } = found;
    const why = `${consumer.name}: ${found.why}`;
    const lastedMs = observations.noteDegraded(consumer.name);
    const isCold =
      outcome === 'slowdown' && Math.max(lastedMs, observations.startedMs(consumer) ?? warmupMs) < warmupMs;
    const refusesAll =
      outcome === 'refusals' &&
      consumer.calls >= minCalls &&
      consumer.outcomes?.refused === consumer.calls - consumer.errors;
    if (refusesAll || (lastedMs >= degradationMs && !isCold))
      failures.push({
        consumer,
        why,
        isCertain: extent >= certainExtent,
        seenIn: 'degradation',
        outcome,
        reference,
        lastedMs,
      });
    else awaited ||= `waiting to see whether this lasts: ${why}`;
  }
  return { failures, awaited };
}

function inCanary(
  canary: ExaminedConsumer,
  control: CallCounts,
  { memory, tolerated, observations }: Comparison,
): Found | undefined {
  const against = (counts: CallCounts, isOwnPast: boolean) => compared(canary, { counts, isOwnPast }, tolerated);
  const before = observations.beforeOf(canary) ?? noCalls;
  if ((before.outcomes?.calls ?? 0) < minCalls) return against(memory.baseline, false) ?? against(control, false);
  // Its own past may have been an outage. The control group then shows more, unless this instance has always been worse.
  const wasWorse = () => degradationOf(before, { counts: memory.controlBefore ?? noCalls, isOwnPast: true }, tolerated);
  const againstControl = against(control, false);
  return against(before, true) ?? (againstControl && !wasWorse() ? againstControl : undefined);
}

/** One window of a quiet service has too few requests to compare, so the whole step counts. */
function inQuietGroup(canaries: readonly CallCounts[], { memory, tolerated }: Comparison): Found | undefined {
  if (canaries.some(({ calls }) => calls >= minCalls)) return undefined;
  return compared(
    memory.canaries,
    { counts: sumOfCounts([memory.baseline, memory.control]), isOwnPast: false },
    tolerated,
  );
}

function silenceOf(
  canary: ExaminedConsumer,
  control: CallCounts,
  { cohort, memory, tolerated, observations }: Comparison,
): Found | undefined {
  const { name, calls, job } = canary;
  const average = Math.round(memory.baseline.calls / Math.max(1, memory.baseline.consumers));
  const before = observations.beforeOf(canary) ?? { calls: average, errors: 0 };
  if (job || !isSilent(canary, before) || observations.runningMs(name) < limits.minStepMs) return undefined;
  // Callers that wait for each response send fewer requests to a slower service.
  if (calls > 0 && tolerated.includes('slowdown')) return undefined;
  const haveCallersLeft =
    cohort.control.length > 0 ? 3 * control.calls < average * cohort.control.length : observations.hasServed(canary);
  if (haveCallersLeft) return undefined;
  const why = `only ${calls} requests were completed, against ${before.calls} before`;
  return { outcome: 'silence', why, extent: 1 - calls / before.calls, reference: { counts: before, isOwnPast: true } };
}

function compared(counts: CallCounts, reference: Reference, tolerated: readonly SideEffect[]): Found | undefined {
  const found = degradationOf(counts, reference, tolerated);
  return found && { reference, ...found };
}
