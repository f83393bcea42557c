/** Tracks a consumer that got worse: how that began, and whether it has recovered. */
import { limits } from '../../base/limits.js';
import type { Canary } from '../../core/model/releases/analysis.js';
import type { Assessment } from './assessment.js';
import { isAFifth, thatWorked } from './cohort.js';
import { isAbove, margins, staysWorse } from './comparison.js';
import { type ExaminedConsumer, stoppingOf } from './consumer-health.js';
import type { Failure } from './failure.js';
import type { Observations } from './observations.js';
import { isSilent } from './silence.js';

export interface Suspect extends Pick<Failure, 'seenIn' | 'outcome' | 'reference' | 'silence'> {
  readonly name: string;
  readonly service: string;
  readonly clock: number;
  /** How long it had had the release. */
  readonly exposedMs: number;
  /** Its service's consumer count at the failure. With as many live consumers again, it counts as replaced. */
  readonly size: number;
  /** True if it did not work with the stable version either, so that it cannot recover with that. */
  readonly wasBroken: boolean;
  readonly isRetried?: true;
  /** The result of `stoppingOf` at the failure. */
  readonly stopping?: number | undefined;
}

export interface Circumstances {
  readonly clock: number;
  readonly services: readonly Assessment[];
  readonly observations: Observations;
  /** The reason why the consumer list may be wrong, or empty. */
  readonly doubt: string;
  readonly isSuspended: boolean;
  /** True if the release was paused because the analysis was inconclusive. */
  readonly hasGivenUp: boolean;
  /** False while a person has paused the release, or its namespace is frozen. */
  readonly mayRetry: boolean;
  readonly isFrozen: boolean;
  /** True if the release record has room for more single withdrawals. */
  readonly mayWithdraw: boolean;
  /** Time since the step started, or started over. */
  readonly attemptMs: number;
  exposedMs(canary: ExaminedConsumer): number;
  isFromEarlierStep(canary: ExaminedConsumer): boolean;
  /** Returns another release that one of these consumers has just had. */
  rivalOf(names: readonly string[], onlyUnproven: boolean): number | undefined;
  /** Returns another release that one of these services consumes. */
  rivalIn(services: readonly string[], onlyUnproven: boolean): number | undefined;
  /** Returns when the consumer lost another release, if it just has. */
  sharedUntil(name: string): number | undefined;
  /** Claims the right to retry on these services. Returns the release that has it instead, if any. */
  claimRetry(services: readonly string[]): number | undefined;
}

const { quietMs, recoveryMs, promptFailureMs, concurrentFailureMs } = limits.incidents;
/** From a round's decision until the canaries have the stable version. */
const restoreMs = 2_000;

export function suspectsOf(
  { cohort, wasBroken, metrics }: Assessment,
  failures: readonly Omit<Failure, 'why' | 'isCertain'>[],
  now: Circumstances,
): Suspect[] {
  const size = cohort.consumers.filter(({ live, has }) => live || has).length;
  const deadPeers = failures.filter(({ consumer: { live, has } }) => !live && !has).length;
  return failures.map(({ consumer, seenIn, outcome, reference, silence }) => ({
    name: consumer.name,
    service: cohort.name,
    seenIn,
    outcome,
    reference,
    silence,
    clock: now.clock,
    exposedMs: now.exposedMs(consumer),
    wasBroken: wasBroken || metrics.wasViolated || consumer.wasDown,
    size: size + deadPeers,
    stopping: stoppingOf(consumer),
  }));
}

/** A silent crash counts only after the time to reconnect. A suspension within that time must not make it go unnoticed. */
export function disconnectedSuspects(service: Assessment, now: Circumstances): Suspect[] {
  const lost = service.cohort.canaries.filter(({ live, health }) => !live && health.kind === 'unknown');
  return suspectsOf(
    service,
    lost.map((consumer) => ({ consumer, seenIn: 'health' })),
    now,
  );
}

export function isCleared(suspect: Suspect, now: Circumstances): boolean {
  const state = stateOf(suspect, now);
  if (state === 'gone') return true;
  if (suspect.isRetried)
    return now.observations.runningMs(suspect.name) >= Math.min(suspect.exposedMs, limits.signalDelayMs) + quietMs;
  const service = serviceOf(suspect.service, now);
  if (!service || state.startsWith('recover') || now.clock - suspect.clock < limits.restartGraceMs) return false;
  // It fails with the stable version too. In a large service some instance always does.
  const { canaries, control } = service.cohort;
  return canaries.length >= 50 || service.healed > 0 || control.some(({ health }) => health.kind === 'failing');
}

/**
 * A disconnected suspect is `gone` after a graceful exit or a replacement, and `dead` otherwise. It is `unchanged` if the
 * suspension has not helped, and the release need not wait for it.
 */
export type SuspectState = 'recovered' | 'recovering' | 'unwell' | 'unchanged' | 'dead' | 'gone';

export function allowsRetry(state: SuspectState | undefined): boolean {
  return state === 'recovered' || state === 'unchanged' || state === 'gone';
}

export function stateOf(suspect: Suspect, now: Circumstances): SuspectState {
  const { service, seenIn, outcome, clock } = suspect;
  const state = observedState(suspect, now);
  if (
    (state !== 'unwell' && state !== 'dead') ||
    now.clock - clock <= (outcome === 'errors' ? recoveryMs : concurrentFailureMs)
  )
    return state;
  // A scanner or a hot key may stay for good, and so may the failure of a few peers.
  if (seenIn === 'degradation') return now.observations.runningMs(suspect.name) >= 0 ? 'unchanged' : state;
  return seenIn === 'peers' && !areMostlyFailing(serviceOf(service, now)?.cohort.control ?? []) ? 'unchanged' : state;
}

function observedState(
  { name, service, seenIn, outcome, reference, size, clock, wasBroken }: Suspect,
  now: Circumstances,
): SuspectState {
  const assessed = serviceOf(service, now);
  const consumer = assessed?.cohort.consumers.find((each) => each.name === name);
  if (!assessed || !consumer) return 'gone';
  if (!consumer.live) return assessed.cohort.consumers.filter(({ live }) => live).length >= size ? 'gone' : 'dead';
  const elapsedMs = now.clock - clock;
  if (wasBroken && elapsedMs >= quietMs) return 'recovered';
  const { calls, errors, job } = consumer;
  // If the control group's violation outlasts an outage, the stable version is the cause, and the release may be the fix.
  const isLikeControl = assessed.metrics.isControlViolated && elapsedMs >= recoveryMs;
  const mayStillFail = {
    health: job?.result === 'none',
    degradation:
      outcome &&
      reference &&
      (outcome === 'silence' ? isSilent(consumer, reference.counts) : staysWorse(outcome, consumer, reference)),
    peers: assessed.peers.isWorse,
    requests:
      calls > 0
        ? 2 * errors > calls || isAbove('errors', consumer, assessed.baseline, margins.peerErrors)
        : elapsedMs < recoveryMs,
    metrics: (assessed.metrics.byConsumer.get(name)?.kind ?? 'met') !== 'met' && !isLikeControl,
    service: (assessed.unlinked?.worse ?? 0) > 0,
  }[seenIn];
  const runningMs = now.observations.runningMs(name);
  if (mayStillFail || runningMs < 0) return 'unwell';
  // A peer keeps its version, so its run may have begun before the suspension.
  return Math.min(runningMs, elapsedMs) < quietMs ? 'recovering' : 'recovered';
}

/** Whether a failure was only the start of a graceful shutdown. That shows when the instance deregisters without recovering. */
export type Shutdown = 'possible' | 'complete' | 'ruled out';

export function shutdownOf({ name, service, stopping }: Suspect, now: Circumstances): Shutdown {
  if (stopping === undefined) return 'ruled out';
  const consumer = serviceOf(service, now)?.cohort.consumers.find((each) => each.name === name);
  if (consumer?.health.kind === 'failing') return stoppingOf(consumer) ? 'possible' : 'ruled out';
  const hasRecovered = consumer?.instances.some(
    ({ createRevision, condition }) => createRevision === stopping && condition !== 'withdrawn',
  );
  return hasRecovered ? 'ruled out' : 'complete';
}

export function isQuiet(
  suspects: readonly Suspect[],
  { services, observations, clock, doubt }: Circumstances,
): boolean {
  const isRestless = ({ cohort: { name, consumers } }: Assessment) =>
    suspects.some(({ service }) => service === name) &&
    isAFifth(consumers.filter((each) => observations.hasFailedAfter(each, clock - quietMs)).length, consumers.length);
  return doubt === '' && !services.some(isRestless);
}

export function isMostlyDown(service: Assessment | undefined): boolean {
  return service?.healed === 0 && areMostlyFailing(service.cohort.consumers);
}

function areMostlyFailing(consumers: readonly ExaminedConsumer[]): boolean {
  return 2 * consumers.filter(({ health }) => health.kind === 'failing').length > consumers.length;
}

export function hasFailedPromptly({ failures, peers, cohort }: Assessment, now: Circumstances): boolean {
  if (failures.length === 0)
    return peers.failures.some(({ consumer, lastedMs = 0 }) => now.attemptMs - lastedMs <= promptMsOf(consumer));
  const isPrompt = ({ consumer, isCertain, lastedMs = 0 }: Failure) =>
    isCertain &&
    (consumer.job ? consumer.job.result === 'none' : workedMs(consumer, now) - lastedMs <= promptMsOf(consumer));
  return 2 * failures.filter(isPrompt).length > cohort.canaries.length;
}

/** A process that dies without a word counts as failing only much later, so the time until then would mislead. */
function workedMs(canary: ExaminedConsumer, now: Circumstances): number {
  const { observations } = now;
  const unobservedMs = Math.max(0, now.exposedMs(canary) - observations.versionAge(canary.name).ms);
  return unobservedMs + observations.longestRunMs(canary.name) + limits.analysisIntervalMs;
}

function promptMsOf({ detectionMs }: ExaminedConsumer): number {
  return Math.max(promptFailureMs, detectionMs + 2 * limits.analysisIntervalMs);
}

/** A failed start is evidence against the release only if no other canary has started well with it. */
export function hasFailedAtStart(
  service: Assessment,
  now: Circumstances,
  isAtStart: (canary: ExaminedConsumer, now: Circumstances) => boolean,
): boolean {
  return service.failures.some(({ consumer }) => isAtStart(consumer, now)) && !hasStarted(service, now);
}

export function isJustStarted(canary: ExaminedConsumer, { observations }: Circumstances): boolean {
  return (observations.startedMs(canary) ?? Number.POSITIVE_INFINITY) <= promptMsOf(canary);
}

/** Returns true if harm to its peers that shows now may have begun with the canary's start. */
export function mayHarmFromStart(canary: ExaminedConsumer, { observations }: Circumstances): boolean {
  return (observations.startedMs(canary) ?? Number.POSITIVE_INFINITY) <= limits.incidents.warmupMs;
}

/** A gap in the signals can hide a failed start for any length of time. */
export function mayBeFromStart(canary: ExaminedConsumer, now: Circumstances): boolean {
  const { observations } = now;
  const startedMs = observations.startedMs(canary) ?? Number.POSITIVE_INFINITY;
  return (
    canary.job !== undefined ||
    startedMs <= limits.signalDelayMs ||
    observations.hasUnprovenStart(canary) ||
    hasCrashedAlone(canary, now)
  );
}

/** Another release explains a crash, but not that of a process that started after that release was suspended. */
function hasCrashedAlone({ name, brokenAgeMs }: ExaminedConsumer, now: Circumstances): boolean {
  const sharedUntil = now.sharedUntil(name);
  return sharedUntil !== undefined && brokenAgeMs !== undefined && now.clock - brokenAgeMs > sharedUntil + restoreMs;
}

export function hasStarted(service: Assessment | undefined, now: Circumstances): boolean {
  return service !== undefined && hasNewCanary(service, ['healthy', 'unverified'], now);
}

export function isStarting(service: Assessment, now: Circumstances): boolean {
  return hasNewCanary(service, ['unknown'], now) && !hasStarted(service, now);
}

/** True if a canary that started with the release is in one of these states. */
function hasNewCanary(service: Assessment, states: readonly Canary['health'][], now: Circumstances): boolean {
  const names = new Set(service.canaries.flatMap(({ name, health }) => (states.includes(health) ? name : [])));
  // A new worker may be a fork that skips the server's start. A server with an instance registers again when it starts.
  const isNew = (canary: ExaminedConsumer) =>
    canary.job
      ? canary.job.result !== 'none'
      : (canary.isRecycled && !canary.isLinked) || now.observations.startedMs(canary) !== undefined;
  return service.cohort.canaries.some((each) => names.has(each.name) && isNew(each));
}

/** A deployment can replace the canaries of a retry before a late failure is due. */
export function hasOutlasted(service: Assessment | undefined, ms: number, { observations }: Circumstances): boolean {
  const working = thatWorked(service?.cohort.canaries ?? []);
  return working.length === 0 || working.some(({ name }) => observations.longestRunMs(name) >= ms + limits.minStepMs);
}

export function serviceOf(name: string, { services }: Circumstances): Assessment | undefined {
  return services.find(({ cohort }) => cohort.name === name);
}
