/** Compares the request counts of a service's canaries with its control group, and with the time before the release. */
import { limits } from '../../base/limits.js';
import { type CallCounts, sumOfCounts } from '../../replica/watch/reports.js';
import { thatWorked } from './cohort.js';
import {
  errorsText,
  isAbove,
  margins,
  minCalls,
  minErrors,
  mostlyFails,
  referenceOf,
  scores,
  strongest,
  type Worsening,
  worseningInBursts,
  worseningOf,
} from './comparison.js';
import type { ConsumerHealth, ExaminedConsumer } from './consumer-health.js';
import type { CanaryComparison } from './degradations.js';
import type { Failure } from './failure.js';
import { intervalsOf, recentSpans } from './series.js';

/** The counts that a new leader needs. They are stored, so the fields keep their names. */
export interface RequestMemory {
  /** One window of the whole service on the stable version, from the start of the step. */
  readonly baseline: CallCounts & { readonly consumers: number };
  /** The control group's requests before the step. Absent in old records. */
  readonly controlBefore?: CallCounts | undefined;
  /** The sums of all windows since the canaries got the release. */
  readonly canaries: CallCounts;
  readonly control: CallCounts;
  /** True once an instance of the busy service has been idle on the stable version. */
  readonly hasIdled?: boolean | undefined;
  /** When the last window was added, on the cluster clock. */
  readonly clock: number;
}

export interface RequestFindings {
  /** Set if the canaries as a group have more errors than they should. */
  readonly fault: Pick<Failure, 'why' | 'isCertain' | 'lastedMs'> | undefined;
  readonly isControlWorse: boolean;
  /** True if the canaries have served enough requests to count as evidence. */
  readonly haveServed: boolean;
  /** The number of requests that count toward that. */
  readonly served: number;
  /** Why the step must wait for more requests, or empty. */
  readonly awaited: string;
  /** Returns true if a canary with these earlier counts should have requests. Without any, its service's decide. */
  wasBusy(before: CallCounts | undefined): boolean;
}

/**
 * Returns a consumer's health in the light of its requests.
 * @param before its own counts from before it got the release
 * @param hasServed true if it has served requests with the release, so that a failure cannot be an old one
 */
export function healthWithErrors(
  consumer: ExaminedConsumer,
  before: CallCounts,
  baseline: CallCounts,
  hasServed: boolean,
): ConsumerHealth {
  const { health, calls, errors } = consumer;
  if (health.kind === 'failing' && !health.isOld) return health;
  const reference = before.calls >= minCalls || mostlyFails(before) ? before : baseline;
  const spans = errors >= minErrors ? recentSpans(intervalsOf([consumer])) : [];
  const found = worseningOf('errors', spans, { counts: reference, isOwnPast: true }, margins.consumerErrors);
  if (found?.isHarm)
    return { kind: 'failing', why: found.why, isOld: false, seenIn: 'requests', lastedMs: found.lastedMs };
  if (!mostlyFails(consumer) || !mostlyFails(reference)) return health;
  const why = `${errors} of ${calls} requests ${errorsText(consumer)}`;
  return hasServed ? { kind: 'failing', why, isOld: false, seenIn: 'requests' } : { kind: 'failing', why, isOld: true };
}

export function tally(memory: RequestMemory, canaries: CallCounts, control: CallCounts, clock: number): RequestMemory {
  if (clock - memory.clock < limits.reportedCallsMs) return memory;
  return {
    ...memory,
    canaries: sumOfCounts([memory.canaries, canaries]),
    control: sumOfCounts([memory.control, control]),
    clock,
  };
}

function errorsOf({ canaries, control, stable }: CanaryComparison): Worsening | undefined {
  return strongest([
    worseningOf('errors', canaries.spans, referenceOf('errors', stable)),
    worseningInBursts(canaries, control.bursts, stable),
  ]);
}

export function judgeRequests(comparison: CanaryComparison): RequestFindings {
  const { cohort, memory, unwanted } = comparison;
  const { baseline } = memory;
  const [canaries, control] = [thatWorked(cohort.canaries), thatWorked(cohort.control)];
  const window = { canaries: sumOfCounts(canaries), control: sumOfCounts(control) };
  const periods = [window, memory];
  const found = canaries.length > 0 ? errorsOf(comparison) : undefined;
  const why = found ? `on the canaries, ${found.why} on the stable version` : '';
  const served = Math.max(...periods.map((each) => each.canaries.calls - each.canaries.errors));
  const hasSuccess = periods.some(({ canaries: own }) => own.calls - own.errors > (own.outcomes?.refused ?? 0));
  const usual =
    control.length > 0
      ? Math.max(window.control.calls, memory.control.calls) / control.length
      : baseline.calls / Math.max(1, baseline.consumers);
  const isIdle = served < minCalls && usual * canaries.length >= 2 * minCalls;
  // The counts of canaries that have left could never be outweighed.
  const isSuspicious =
    canaries.length > 0 && periods.some(({ canaries: own }) => 2 * own.errors > own.calls) && !mostlyFails(baseline);
  return {
    fault: found?.isHarm ? { why, isCertain: found.score >= scores.certain, lastedMs: found.lastedMs } : undefined,
    isControlWorse: isAbove('errors', window.control, baseline, margins.errors),
    haveServed: served >= minCalls && (hasSuccess || !unwanted.includes('refusals')),
    served: hasSuccess ? served : 0,
    wasBusy: (own) => Math.min(usual, own?.calls ?? usual) >= 2 * minCalls,
    awaited:
      (isIdle && `the canaries have served only ${served} of ${minCalls} requests, although the service is busy`) ||
      (isSuspicious && "most of the canaries' few requests have failed") ||
      (why && `waiting to see whether this lasts: ${why}`),
  };
}
