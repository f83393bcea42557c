/**
 * Collects the input for canary analysis. Finding no failure proves nothing: a canary is healthy only once it has had
 * the release for long enough that one of its health signals would have failed.
 */
import { limits } from '../../../base/limits.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { Canary, Counts, Evidence } from '../../../core/model/canary-analysis.js';
import { currentStep, isBaking, type Release, stepStart } from '../../../core/model/release.js';
import { isSecret } from '../../../core/model/secret.js';
import { sumOfCounts } from '../../../replica/watch/reports.js';
import type { ExaminedConsumer } from './consumer-health.js';
import type { MachineHost } from './in-turns.js';
import { checkMetrics, type MetricFindings } from './metrics/check.js';
import type { MetricSource } from './metrics/prometheus.js';
import type { Observations } from './observations.js';
import { type ServiceTrend, serviceDetectionMs, trendOf } from './service-trend.js';

export interface Round {
  readonly release: Release;
  readonly consumers: readonly ExaminedConsumer[];
  /** The reason why the consumer list may be wrong, or empty. */
  readonly doubt: string;
  readonly observations: Observations;
  readonly prometheus: MetricSource | undefined;
}

export interface Collected {
  readonly evidence: Evidence;
  /** False while the step has to wait for more of its canaries, even if its time is up. */
  readonly isObserved: boolean;
  /** False if the release may be doing harm that more canaries would spread. */
  readonly mayGrow: boolean;
}

const listedCanaries = 20;
const worstFirst: readonly Canary['health'][] = ['rejected', 'failing', 'unknown', 'unverified', 'healthy'];

export async function collectEvidence(host: MachineHost, round: Round): Promise<Collected> {
  const { release, consumers, observations } = round;
  observations.record(consumers, host.machine.clock);
  const canaries = consumers.filter(({ has }) => has);
  // A consumer that is selected but has not been sent the release is in neither group.
  const control = consumers.filter(({ has, enteredAt }) => !has && enteredAt === undefined);
  const selected = consumers.length - control.length;
  const trends: ServiceTrend[] = [];
  for (const service of new Set(consumers.flatMap(({ services }) => services)))
    trends.push(await trendOf(host, service, stepStart(release)));
  const metrics = await checkMetrics(round.prometheus, release, { canaries, control });

  const { machine } = host;
  const stepMs = release.steps[currentStep(release)]?.forMs ?? 0;
  const onProbation = new Set(canaries.flatMap(({ name }) => (observations.isOnProbation(name, stepMs) ? name : [])));
  const judged = judgeCanaries(machine, canaries, observations, metrics, onProbation);
  const count = (wanted: Canary['health']) => judged.filter(({ health }) => health === wanted).length;
  const awaited = selected - canaries.length + count('unknown');
  const isObserved = !isAFifth(awaited, selected);
  const [unexplained] = onProbation;
  const cause = unexplained === undefined ? '' : `: a process of ${unexplained} has ended for an unknown reason`;
  const waiting = isObserved ? '' : `no result from ${awaited} of ${selected} canaries yet${cause}`;
  const blind = count('unverified') > 0 ? `no health signal from ${count('unverified')} of ${selected} canaries` : '';
  // A condition that compares the groups has verified the earlier steps, but cannot apply to one that covers everybody.
  const hasReachedAll = currentStep(release) > 0 && control.length === 0;
  const lacksSignal =
    blind !== '' && !hasReachedAll && count('healthy') === 0 && machine.rules.policyOfRelease(release).requireSignal;
  const worse = trends.find((each) => each.worse + each.unsettled > 0);
  const broken = isBaking(release) ? trends.find((each) => isAFifth(each.worse, each.size)) : undefined;
  const signals = {
    fault: metrics.fault || trendText(broken),
    hold:
      trendText(worse) ||
      readinessText(canaries) ||
      metrics.hold ||
      (lacksSignal ? `${blind}, but the release policy requires one` : '') ||
      (isOverdue(machine, release) ? waiting : ''),
    unverified: blind || waiting,
    canaries: judged.slice(0, listedCanaries),
    values: metrics.values,
  };
  const doubt = round.doubt || doubtOf(round, trends);
  return {
    evidence: { ...compare(machine, release, canaries, control), doubt, signals },
    isObserved,
    mayGrow: !observations.losesCanaries && !(worse && hasHadCanaries(release)),
  };
}

export function isAFifth(part: number, total: number): boolean {
  return part > 0 && 5 * part >= total;
}

/** Returns the canaries with their health, worst first. */
function judgeCanaries(
  machine: StateMachine,
  canaries: readonly ExaminedConsumer[],
  observations: Observations,
  metrics: MetricFindings,
  onProbation: ReadonlySet<string>,
): Canary[] {
  // The failure of a canary without a known instance shows only in its service.
  const unlinked = new Set(canaries.flatMap(({ instances, services }) => (instances.length === 0 ? services : [])));
  const servicesMs = [...unlinked].reduce((longest, each) => Math.max(longest, serviceDetectionMs(machine, each)), 0);
  const healthOf = ({ name, refusal, health, detectionMs, hasSignal, calls }: ExaminedConsumer): Canary['health'] => {
    if (refusal !== undefined) return 'rejected';
    if (health.kind === 'failing' || metrics.fault !== '') return 'failing';
    if (onProbation.has(name)) return 'unknown';
    if (!observations.hasRunFor(name, Math.max(detectionMs || servicesMs, metrics.delayMs))) return 'unknown';
    // However fast its checks are, a canary's first counts of errors arrive only after `reportEveryMs`.
    if (detectionMs > 0 || calls > 0 || metrics.isSignal)
      return observations.hasRunFor(name, limits.minStepMs) ? 'healthy' : 'unknown';
    return hasSignal || metrics.hold !== '' ? 'unknown' : 'unverified';
  };
  return canaries
    .map((each) => ({ name: each.name, health: healthOf(each) }))
    .sort((a, b) => worstFirst.indexOf(a.health) - worstFirst.indexOf(b.health) || (a.name < b.name ? -1 : 1));
}

function doubtOf({ release, observations }: Round, trends: readonly ServiceTrend[]): string {
  if (observations.losesCanaries) return 'one canary after another has shut down, but no other consumer has';
  // While a release bakes, a crash of the whole fleet starts self-preservation, which must not prevent the rollback.
  const preserved = isBaking(release) ? undefined : trends.find(({ hasSuspects }) => hasSuspects);
  return preserved ? `instances of ${preserved.service} are SUSPECT` : '';
}

function trendText(trend: ServiceTrend | undefined): string {
  if (!trend) return '';
  const { service, worse, unsettled, size } = trend;
  return `${service} got worse during the step: ${worse + unsettled} of ${size} instances failed or were lost`;
}

/** However many canaries run well, only one that starts shows whether a program can start with the release. */
function readinessText(canaries: readonly ExaminedConsumer[]): string {
  const first = canaries.find(({ awaited }) => awaited !== '');
  return first ? `${first.name} ${first.awaited}` : '';
}

function isOverdue({ releases }: StateMachine, release: Release): boolean {
  const last = releases.analysisResultOf(release);
  return last?.movedAt === release.movedAt && last.goodMs >= (release.steps[currentStep(release)]?.forMs ?? 0);
}

function hasHadCanaries({ admissions }: Release): boolean {
  return admissions.some(({ limit, pins }) => limit >= 0 || pins?.added.length);
}

function compare(
  machine: StateMachine,
  release: Release,
  canaries: readonly ExaminedConsumer[],
  control: readonly ExaminedConsumer[],
): Omit<Evidence, 'doubt'> {
  const alreadyFailing = (group: readonly ExaminedConsumer[]) =>
    processesOf(group.filter(({ health }) => health.kind === 'failing' && health.isOld));
  const [failure = ''] = canaries.flatMap(({ name, health }) =>
    health.kind === 'failing' && !(health.isOld && release.pinned) ? `${name}: ${health.why}` : [],
  );
  const rejecting = canaries.filter(({ refusal }) => refusal !== undefined);
  const [first] = rejecting;
  return {
    chosen: countsOf(canaries, rejecting),
    rest: countsOf(control, []),
    failure,
    refusal: first ? `${first.name}: ${hasSecret(machine, release) ? '(secret)' : first.refusal}` : '',
    leastMs: canaries.reduce((longest, { minStepMs }) => Math.max(longest, minStepMs), 0),
    baseline: release.pinned && {
      chosenFailing: alreadyFailing(canaries),
      restFailing: alreadyFailing(control),
      ...sumOfCounts(canaries.flatMap(({ before }) => before ?? [])),
    },
  };
}

function countsOf(group: readonly ExaminedConsumer[], rejecting: readonly ExaminedConsumer[]): Counts {
  return {
    consumers: processesOf(group),
    failing: processesOf(group.filter(({ health }) => health.kind === 'failing')),
    unchecked: processesOf(group.filter(({ health }) => health.kind === 'unknown')),
    refused: rejecting.reduce((sum, { refusing }) => sum + (refusing?.length || 1), 0),
    ...sumOfCounts(group),
  };
}

function processesOf(group: readonly ExaminedConsumer[]): number {
  return group.reduce((sum, { processes }) => sum + (processes?.length || 1), 0);
}

/**
 * Whether a release contains a secret. If so, consumers' rejection reasons must be hidden: they may quote the value,
 * and the analysis input is written to the Raft log.
 */
function hasSecret(machine: StateMachine, { namespace, versions }: Release): boolean {
  return versions.some(({ key, version }) => isSecret(machine.configVersion(namespace, key, version)));
}
