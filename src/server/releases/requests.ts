/** Compares the request counts of a service's canaries with its control group, and with the time before the release. */
import { limits } from '../../base/limits.js';
import { type CallCounts, sumOfCounts } from '../../replica/watch/reports.js';
import { certain, errorsText, exceeds, gStatistic, minCalls, minErrors, rateOf } from './comparison.js';
import type { ConsumerHealth, ExaminedConsumer } from './consumer-health.js';

/** Members keep only a short window of counts, so the analysis adds the windows up. */
export interface RequestMemory {
  /** One window of the whole service on the stable version, from the start of the step. */
  readonly baseline: CallCounts & { readonly consumers: number };
  /** The control group's part of it. Leaders of older versions did not store it. */
  readonly controlBefore?: CallCounts | undefined;
  readonly canaries: CallCounts;
  readonly control: CallCounts;
  /** When the last window was added, on the cluster clock. */
  readonly clock: number;
}

export interface RequestFindings {
  /** Set if the canaries as a group have more errors than they should. */
  readonly fault: { readonly why: string; readonly isCertain: boolean } | undefined;
  readonly isControlWorse: boolean;
  /** True if the canaries have served enough requests to count as evidence. */
  readonly haveServed: boolean;
  /** Why the step must wait for more requests, or empty. */
  readonly awaited: string;
  /** Returns true if a canary with these earlier counts should have requests. Without any, its service's decide. */
  wasBusy(before: CallCounts | undefined): boolean;
}

/** A difference in error rates that makes one consumer count as failing, and one that counts against a group. */
const [consumerMargin, groupMargin] = [0.2, 0.01];

export function mostlyFails({ calls, errors }: CallCounts): boolean {
  return errors >= 3 && 2 * errors > calls;
}

export function mostlyServes({ calls, errors }: CallCounts): boolean {
  return calls - errors >= minErrors && 5 * errors < calls;
}

/**
 * Returns a consumer's health in the light of its requests.
 * @param before its own counts from before it got the release, if they are known
 * @param hasServed true if it has served requests with the release, so that a failure cannot be an old one
 */
export function healthWithErrors(
  consumer: ExaminedConsumer,
  before: CallCounts | undefined,
  baseline: CallCounts,
  hasServed: boolean,
): ConsumerHealth {
  const { health, calls, errors } = consumer;
  if (health.kind === 'failing' && !health.isOld) return health;
  const reference = before && (before.calls >= minCalls || mostlyFails(before)) ? before : baseline;
  const why = `${errors} of ${calls} requests ${errorsText(consumer)}`;
  if (exceeds(consumer, reference, consumerMargin)) return { kind: 'failing', why, isOld: false, seenIn: 'requests' };
  if (!mostlyFails(consumer) || !mostlyFails(reference)) return health;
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

/**
 * @param canaries those that were working before the release
 * @param before their counts from that time
 */
export function judgeRequests(
  canaries: readonly CallCounts[],
  control: readonly CallCounts[],
  before: CallCounts,
  memory: RequestMemory,
  toleratesRefusals: boolean,
): RequestFindings {
  const { baseline } = memory;
  const window = { canaries: sumOfCounts(canaries), control: sumOfCounts(control) };
  // The window reacts faster, and the sum sees smaller differences.
  const periods = [window, memory];
  const wasWorse = exceeds(before, baseline, groupMargin);
  const [fault] = periods.flatMap((period) => {
    const isAlone = period.control.calls === 0;
    const reference = isAlone ? baseline : period.control;
    // While many requests fail everywhere, the groups differ merely because they report at different times.
    if (!exceeds(period.canaries, reference, Math.max(groupMargin, rateOf(reference) / 2))) return [];
    if (wasWorse && !exceeds(period.canaries, before, groupMargin)) return [];
    const { calls, errors } = period.canaries;
    const when = isAlone ? 'before the step' : 'on the stable version';
    const why = `${errors} of ${calls} canary requests ${errorsText(period.canaries)}, against ${reference.errors} of ${reference.calls} ${when}`;
    return { why, isCertain: gStatistic(period.canaries, reference) >= certain };
  });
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
    fault,
    isControlWorse: exceeds(window.control, baseline, groupMargin),
    haveServed: served >= minCalls && (hasSuccess || toleratesRefusals),
    wasBusy: (own) => Math.min(usual, own?.calls ?? usual) >= 2 * minCalls,
    awaited: isIdle
      ? `the canaries have served only ${served} requests, although the service is busy`
      : isSuspicious
        ? "most of the canaries' few requests have failed"
        : '',
  };
}
