/**
 * Judges the canaries of one service. Finding no failure proves nothing: a canary is healthy only once it has had the
 * release for long enough that one of its signals would have failed.
 */
import type { CallCounts } from '../../base/documents/outcomes.js';
import { limits } from '../../base/limits.js';
import type { Canary, ServiceResult, Signal } from '../../core/model/releases/analysis.js';
import { type Cohort, isAFifth, thatWorked, wasFailing } from './cohort.js';
import type { ExaminedConsumer } from './consumer-health.js';
import type { Findings } from './degradations.js';
import { type Explanation, firstOf, joined } from './explanation.js';
import type { Failure } from './failure.js';
import type { ServiceMetrics } from './metrics/check.js';
import type { Observations } from './observations.js';
import type { PeerFindings } from './peers.js';
import { summariesOf } from './request-summary.js';
import type { RequestFindings } from './requests.js';
import type { ServiceTrend } from './service-trend.js';

/** All that one round has found out about a service. */
export interface Measurements {
  readonly cohort: Cohort;
  /** The service's requests from before the step. */
  readonly baseline: CallCounts;
  readonly requests: RequestFindings;
  readonly degraded: Findings;
  readonly peers: PeerFindings;
  readonly metrics: ServiceMetrics;
  /** The instances that belong to no known consumer. Undefined unless some canary's instance is unknown. */
  readonly unlinked: (ServiceTrend & { readonly detectionMs: number }) | undefined;
  /** How many canaries were failing before the release, and work with it. */
  readonly healed: number;
  /** True if the service did not work with the stable version. */
  readonly wasBroken: boolean;
}

export interface Assessment extends Measurements {
  /** The canaries' failures. Those of the control group are in `peers`. */
  readonly failures: readonly Failure[];
  readonly canaries: readonly Canary[];
  readonly result: ServiceResult;
  /** Why the step's timer must stop. */
  readonly hold: Explanation | undefined;
  /** Why the step cannot end yet. */
  readonly awaited: Explanation | undefined;
}

export interface StepContext {
  readonly observations: Observations;
  readonly stepMs: number;
}

export function assess(measured: Measurements, step: StepContext): Assessment {
  const { cohort } = measured;
  const failures = failuresOf(measured);
  const failed = new Set(failures.map(({ consumer }) => consumer));
  const judged = cohort.canaries.map((consumer) => {
    const health = healthOf(consumer, failed.has(consumer), measured, step);
    if (health !== 'unknown') step.observations.settle(consumer.name, health === 'healthy' || health === 'unverified');
    return { consumer, health };
  });
  const having = (wanted: Canary['health']) =>
    judged.flatMap(({ consumer, health }) => (health === wanted ? consumer : []));
  const awaited =
    firstOf([measured.degraded.awaited, measured.peers.awaited]) ?? awaitedOf(having('unknown'), measured, step);
  const evidence = evidenceOf(having('healthy'), measured);
  const selected = cohort.consumers.length - cohort.control.length;
  const isBlind = having('unverified').length > 0 || evidence.length === 0;
  const isPending = awaited !== undefined || cohort.canaries.length === 0;
  const health = serviceHealthOf({ isUntried: selected === 0, isFailing: failed.size > 0, isPending, isBlind });
  return {
    failures,
    ...measured,
    canaries: judged.map(({ consumer, health }) => ({ name: consumer.name, health })),
    result: {
      service: cohort.name,
      consumers: cohort.consumers.length,
      canaries: judged.length,
      health,
      evidence,
      jobs: cohort.consumers.filter(({ job }) => job).length || undefined,
      ...summariesOf(cohort, measured.baseline),
    },
    hold: selected === 0 ? undefined : holdOf(measured),
    awaited,
  };
}

function serviceHealthOf(
  found: Readonly<Record<'isUntried' | 'isFailing' | 'isPending' | 'isBlind', boolean>>,
): ServiceResult['health'] {
  if (found.isUntried) return 'untried';
  if (found.isFailing) return 'failing';
  if (found.isPending) return 'unknown';
  return found.isBlind ? 'unverified' : 'healthy';
}

function failuresOf({ cohort, requests, metrics, unlinked, degraded }: Measurements): Failure[] {
  const own = cohort.canaries.flatMap((consumer): Failure[] => {
    const { name, health } = consumer;
    if (health.kind === 'failing')
      return health.isOld
        ? []
        : [
            {
              consumer,
              why: `${name}: ${health.why}`,
              isCertain: true,
              seenIn: health.seenIn ?? 'health',
              lastedMs: health.lastedMs,
            },
          ];
    const metric = metrics.byConsumer.get(name);
    if (metric?.kind !== 'violated' && metric?.kind !== 'vanished') return [];
    return [{ consumer, why: joined(metric), isCertain: metric.kind === 'violated', seenIn: 'metrics' }];
  });
  if (own.length > 0) return own;
  const working = thatWorked(cohort.canaries);
  const { fault } = requests;
  if (fault) return working.map((consumer) => ({ consumer, ...fault, seenIn: 'requests' }));
  if (degraded.failures.length > 0) return [...degraded.failures];
  const blind = working.filter(({ isLinked }) => !isLinked);
  if (!unlinked || !isAFifth(unlinked.worse, (unlinked.size * blind.length) / cohort.consumers.length)) return [];
  return blind.map((consumer) => ({ consumer, why: trendText(unlinked), isCertain: false, seenIn: 'service' }));
}

function healthOf(
  consumer: ExaminedConsumer,
  hasFailed: boolean,
  { requests, metrics, unlinked }: Measurements,
  { observations, stepMs }: StepContext,
): Canary['health'] {
  const { name, refusal, detectionMs, calls, job, unexplainedExits = 0 } = consumer;
  if (refusal !== undefined) return 'rejected';
  if (hasFailed || wasFailing(consumer)) return 'failing';
  if (job?.result === 'none') return observations.versionAge(name).ms < job.waitMs ? 'unknown' : 'unverified';
  const metric = metrics.byConsumer.get(name);
  // The requests that a canary served before its restart must not vouch for the new process.
  const mustServe = observations.startedMs(consumer) !== undefined && requests.wasBusy(observations.beforeOf(consumer));
  if (mustServe && calls === 0) return 'unknown';
  const neededMs = Math.max(
    mustServe ? limits.reportedCallsMs : 0,
    // However fast its checks are, a canary's first counts of errors arrive only after `reportEveryMs`.
    limits.minStepMs,
    detectionMs || (unlinked?.detectionMs ?? 0),
    metric ? metrics.delayMs : 0,
    // If the release caused an exit that nobody has explained, it gets the time to do so again.
    unexplainedExits > 0 ? Math.min(stepMs, limits.signalDelayMs) : 0,
  );
  if (observations.runningMs(name) < neededMs || (metric && metric.kind !== 'met')) return 'unknown';
  if (detectionMs > 0 || requests.haveServed || metric || job?.result === 'succeeded') return 'healthy';
  return requests.awaited === '' ? 'unverified' : 'unknown';
}

function evidenceOf(healthy: readonly ExaminedConsumer[], { requests, metrics }: Measurements): Signal[] {
  const shown: Readonly<Record<Signal, boolean>> = {
    requests: healthy.length > 0 && requests.haveServed,
    metrics: healthy.some(({ name }) => metrics.byConsumer.has(name)),
    'job runs': healthy.some(({ job }) => job?.result === 'succeeded'),
    'health check': healthy.some(({ detectionMs }) => detectionMs > 0),
  };
  return (Object.keys(shown) as Signal[]).filter((signal) => shown[signal]);
}

function awaitedOf(
  unknown: readonly ExaminedConsumer[],
  { cohort, requests, metrics }: Measurements,
  { observations }: StepContext,
): Explanation | undefined {
  const undelivered = cohort.consumers.filter(({ has, enteredAt }) => !has && enteredAt !== undefined).length;
  const [missing, selected] = [unknown.length + undelivered, cohort.canaries.length + undelivered];
  const metricOf = ({ name }: ExaminedConsumer) => metrics.byConsumer.get(name);
  // However many canaries run well, only one that starts shows whether a program can start with the release.
  const isNeeded = (each: ExaminedConsumer) =>
    metricOf(each)?.kind === 'missing' ||
    (observations.startedMs(each) !== undefined && observations.wasUnsettledEarly(each.name));
  if (!isAFifth(missing, selected) && !unknown.some(isNeeded))
    return requests.awaited ? { why: `${cohort.name}: ${requests.awaited}` } : undefined;
  const idle = unknown.find(({ job }) => job?.result === 'none');
  if (idle) return { why: `waiting for a run of the job ${idle.name}` };
  const unexplained = unknown.find(({ unexplainedExits }) => unexplainedExits);
  const cause = firstOf([
    unexplained && `a process of ${unexplained.name} has ended for an unknown reason`,
    unknown.map(metricOf).find((each) => each && each.kind !== 'met'),
    requests.awaited,
  ]);
  const why = `no result from ${missing} of ${selected} canaries of ${cohort.name} yet`;
  return cause ? { why: `${why}: ${cause.why}`, detail: cause.detail } : { why };
}

function holdOf({ cohort, metrics, unlinked }: Measurements): Explanation | undefined {
  const unready = cohort.canaries.find(({ awaited }) => awaited !== '');
  if (unready) return { why: `${unready.name} ${unready.awaited}` };
  if (unlinked && unlinked.worse + unlinked.unsettled > 0) return { why: trendText(unlinked) };
  return metrics.hold;
}

function trendText({ service, worse, unsettled, size }: ServiceTrend): string {
  return `${service} became degraded during the step: ${worse + unsettled} of ${size} instances failed or were lost`;
}
