/** Gathers the signals of a release's consumers for one round of canary analysis. */
import { sideEffects } from '../../base/documents/side-effects.js';
import { limits } from '../../base/limits.js';
import type { AnalysisResult } from '../../core/model/releases/analysis.js';
import { attemptStart, currentStep, isSuspended, type Release, slotsOf } from '../../core/model/releases/release.js';
import { sumOfCounts } from '../../replica/watch/reports.js';
import { type Assessment, assess } from './assessment.js';
import { type Cohort, cohortOf, cohortsOf, needsCanary, thatWorked } from './cohort.js';
import { mostlyFails, noCalls, normalOf } from './comparison.js';
import { type ExaminedConsumer, stoppingOf } from './consumer-health.js';
import type { ConsumerList } from './consumer-list.js';
import { type CanaryComparison, degradedCanaries } from './degradations.js';
import { type Exits, holdsRelease, trackExits } from './exited-canaries.js';
import type { MachineHost } from './in-turns.js';
import { carriedOver, type Investigation } from './investigation.js';
import { checkMetrics, noMetrics } from './metrics/check.js';
import type { MetricSource } from './metrics/prometheus.js';
import type { Listing, Observations } from './observations.js';
import { harmedPeers } from './peers.js';
import { healthWithErrors, judgeRequests, type RequestMemory, tally } from './requests.js';
import { serviceDetectionMs, trendOf } from './service-trend.js';
import { hasIdlePeer } from './silence.js';

/** Stored in the analysis result, so that a new leader can go on. Times are on the cluster clock. */
export interface Memory {
  /** The index of the step, and the revision and time at which it started or started over. */
  readonly step: number;
  readonly attempt: number;
  readonly attemptedAt: number;
  /** When the release started or was last resumed. */
  readonly deliveredAt: number;
  readonly services: readonly ServiceMemory[];
  readonly exitedCanaries?: readonly Exits[] | undefined;
  readonly incident?: Investigation | undefined;
}

interface ServiceMemory extends RequestMemory {
  readonly name: string;
  readonly healed: number;
  /** When it was last seen, if it still needed a canary then. */
  readonly untriedAt?: number | undefined;
}

export interface Round extends Listing, Pick<ConsumerList, 'exitedCanaries'> {
  readonly release: Release;
  readonly consumers: readonly ExaminedConsumer[];
  readonly observations: Observations;
  readonly prometheus: MetricSource | undefined;
}

export interface Measured {
  readonly services: readonly Assessment[];
  /** The consumers, whose health now includes their requests. */
  readonly consumers: readonly ExaminedConsumer[];
  readonly values: readonly (number | null)[];
  readonly memory: Memory;
}

const degradedBefore = { kind: 'failing', why: 'is degraded with the stable version too', isOld: true } as const;

export function memoryOf(result: AnalysisResult | undefined): Memory | undefined {
  return result?.memory as Memory | undefined;
}

export async function measure(host: MachineHost, round: Round, last: Memory | undefined): Promise<Measured> {
  const { release, observations } = round;
  const { clock } = host.machine;
  const memory = memoryFor(release, last, clock);
  const isNewAttempt = memory.attempt !== last?.attempt;
  if (isNewAttempt) observations.dueAt = undefined;
  const remembered = new Map(memory.services.map((each) => [each.name, each]));
  const setAside = new Set(memory.incident?.setAside?.map(({ name }) => name));
  const parts = cohortsOf(round.consumers).map((cohort) => {
    const known = remembered.get(cohort.name);
    const isKept = known?.controlBefore !== undefined && memory.deliveredAt === last?.deliveredAt;
    const own =
      isKept && !isNewAttempt
        ? known
        : { ...freshMemory(cohort, known, observations, clock), ...(isKept && evidenceIn(known)) };
    const restarting = memory.incident?.needsStart.includes(cohort.name) ? restartingCanary(cohort) : undefined;
    const consumers = cohort.consumers.map((each) => {
      if (each === restarting) return { ...each, health: { kind: 'unknown' } as const };
      const health = healthWithErrors(each, observations.pastOf(each), own.baseline, observations.hasServed(each));
      if (each.has && health.kind === 'running' && cohort.control.length > 0 && setAside.has(each.name))
        return { ...each, health: degradedBefore };
      return health === each.health ? each : { ...each, health };
    });
    return { cohort: cohortOf(cohort.name, consumers), own };
  });
  const cohorts = parts.map(({ cohort }) => cohort);
  const consumers = cohorts.flatMap((cohort) => cohort.consumers.filter((each) => each.cohort === cohort.name));
  const { pinned } = slotsOf(release, currentStep(release));
  observations.record(consumers, clock, isSuspended(release) ? new Set() : pinned, round);
  const metrics = await checkMetrics(round.prometheus, release, cohorts, observations);
  const stepMs = release.steps[currentStep(release)]?.forMs ?? 0;
  const services: Assessment[] = [];
  const kept: ServiceMemory[] = [];
  for (const { cohort, own } of parts) {
    const working = thatWorked(cohort.canaries);
    const control = thatWorked(cohort.control);
    const healed = Math.max(own.healed, working.filter((each) => isHealed(each, observations)).length);
    const untriedAt = needsCanary(cohort) ? clock : undefined;
    const counted = {
      name: cohort.name,
      ...tally(own, sumOfCounts(working), sumOfCounts(control), clock),
      healed,
      hasIdled: own.hasIdled || hasIdlePeer(cohort, observations) || undefined,
      untriedAt,
    };
    const comparison = comparisonOf(cohort, counted, memory, round);
    const isRetry = memory.incident?.retried.includes(cohort.name) === true;
    // A release that is already under suspicion is a fix only if most of its canaries needed one.
    const wereFailing = Math.max(healed, cohort.canaries.filter(({ wasDown }) => wasDown).length);
    const isFix = wereFailing > (isRetry ? cohort.canaries.length / 2 : 0);
    const measurements = {
      cohort,
      baseline: own.baseline,
      degraded: degradedCanaries(comparison),
      peers: harmedPeers(comparison, { deliveredAt: memory.deliveredAt, isRetry, isFix }),
      requests: judgeRequests(comparison),
      metrics: metrics.byService.get(cohort.name) ?? noMetrics,
      unlinked: await unlinkedOf(host, cohort, memory.attempt),
      healed,
      wasBroken: healed > 0 || mostlyFails(own.baseline),
    };
    const assessed = assess(measurements, { observations, stepMs });
    services.push(assessed);
    // The errors of a canary that is about to be withdrawn must not count against the others.
    if (assessed.failures.length > 0) comparison.canaries.clear();
    kept.push(assessed.failures.length > 0 ? { ...counted, canaries: noCalls, control: noCalls, clock } : counted);
  }
  const weightOf = ({ baseline, canaries, healed }: ServiceMemory) => baseline.calls + canaries.calls + healed;
  // All of a small service's consumers may be restarting.
  const present = new Set(kept.map(({ name }) => name));
  const away = memory.services.filter(({ name }) => !present.has(name));
  const busiest = [...kept, ...away].sort((a, b) => weightOf(b) - weightOf(a)).slice(0, limits.rememberedServices);
  // An older exit is either in the memory already, or a person has advanced the release despite it.
  const exited = round.exitedCanaries?.filter(
    ({ endedMs = 0 }) => clock - endedMs > memory.attemptedAt - limits.restartGraceMs,
  );
  const exitedCanaries = trackExits(memory.exitedCanaries ?? [], exited ?? [], cohorts, observations);
  return { services, consumers, values: metrics.values, memory: { ...memory, services: busiest, exitedCanaries } };
}

/** The release has asked for a canary's restart. A suspension during its shutdown could start it with the stable version. */
function restartingCanary({ canaries }: Cohort): ExaminedConsumer | undefined {
  const [first, second] = canaries.filter(stoppingOf);
  return second || first?.startedMs !== undefined ? undefined : first;
}

function comparisonOf(
  cohort: Cohort,
  memory: RequestMemory,
  { deliveredAt, incident }: Memory,
  { release, observations }: Round,
): CanaryComparison {
  const setAside = incident?.setAside?.filter(({ service }) => service === cohort.name) ?? [];
  const peers = cohort.control.filter(({ name }) => !setAside.some((each) => each.name === name));
  const working = thatWorked(cohort.canaries);
  const control = observations.seriesOf(`control of ${cohort.name} since ${deliveredAt}`, thatWorked(peers));
  return {
    cohort: { ...cohort, control: peers },
    setAside,
    memory,
    canaries: observations.seriesOf(`canaries of ${cohort.name} since ${deliveredAt}`, working),
    control,
    stable: {
      ownPast: sumOfCounts(working.map((each) => observations.pastOf(each))),
      ownRecent: sumOfCounts(working.flatMap((each) => observations.beforeOf(each) ?? [])),
      controlPast: memory.controlBefore?.calls ? memory.controlBefore : memory.baseline,
      control: control.total,
    },
    unwanted: sideEffects.filter((each) => !release.guard?.tolerate?.includes(each)),
    observations,
  };
}

function memoryFor(release: Release, last: Memory | undefined, clock: number): Memory {
  const [step, attempt] = [currentStep(release), attemptStart(release)];
  if (last?.attempt === attempt) return last;
  const isSameStep = last?.step === step;
  // A person may have resumed the release. Its suspects then count as having failed before.
  const incident =
    isSameStep && last.incident
      ? { ...last.incident, suspects: [], suspension: undefined }
      : carriedOver(last?.incident);
  const deliveredAt = last && !isSameStep ? last.deliveredAt : clock;
  // Only a person can have advanced the release past exits that held it.
  const exitedCanaries = last?.exitedCanaries?.filter((each) => isSameStep || !holdsRelease(each));
  return { step, attempt, attemptedAt: clock, deliveredAt, services: last?.services ?? [], exitedCanaries, incident };
}

function freshMemory(
  { name, consumers, control }: Cohort,
  known: ServiceMemory | undefined,
  observations: Observations,
  clock: number,
): ServiceMemory {
  const stable = consumers.flatMap((each) => (each.has ? (observations.beforeOf(each) ?? []) : each));
  const measured = { ...sumOfCounts(stable), consumers: stable.length };
  const baseline = measured.calls > 0 || !known ? measured : known.baseline;
  return {
    name,
    baseline,
    controlBefore: normalOf(sumOfCounts(control), sumOfCounts(control.flatMap(({ past }) => past ?? []))),
    canaries: noCalls,
    control: noCalls,
    clock,
    healed: known?.healed ?? 0,
    hasIdled: known?.hasIdled,
  };
}

/** The canaries keep the release from step to step, so the requests that they have served still count. */
function evidenceIn({ canaries, control, clock }: RequestMemory) {
  return { canaries, control, clock };
}

function isHealed(canary: ExaminedConsumer, observations: Observations): boolean {
  if (canary.health.kind !== 'running') return false;
  return canary.wasDown || (mostlyFails(observations.beforeOf(canary) ?? noCalls) && canary.calls > 2 * canary.errors);
}

async function unlinkedOf(
  host: MachineHost,
  { name, consumers }: Cohort,
  since: number,
): Promise<Assessment['unlinked']> {
  const isUnlinked = ({ has, isWithheld, isLinked, services }: ExaminedConsumer) =>
    (has || isWithheld) && !isLinked && services.includes(name);
  if (!consumers.some(isUnlinked)) return undefined;
  const trend = await trendOf(host, name, since, new Set(consumers.flatMap(({ instanceKeys }) => instanceKeys)));
  return { ...trend, detectionMs: serviceDetectionMs(host.machine, name) };
}
