/** Turns the assessments of a release's services into the result of one analysis round. */
import { limits } from '../../base/limits.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { message, quoting } from '../../core/model/messages/message.js';
import type {
  Action,
  AnalysisResult,
  Canary,
  ConsumerCounts,
  Decision,
  Finding,
  RequestCounts,
  ServiceResult,
} from '../../core/model/releases/analysis.js';
import type { Evidence } from '../../core/model/releases/legacy-analysis.js';
import { currentStep, isBaking, isSuspended, type Release } from '../../core/model/releases/release.js';
import { isSecret } from '../../core/model/secret.js';
import { sumOfCounts } from '../../replica/watch/reports.js';
import type { Assessment } from './assessment.js';
import { type Cohort, cohortOf, needsCanary, wasFailing } from './cohort.js';
import { minCalls, noCalls } from './comparison.js';
import type { ExaminedConsumer } from './consumer-health.js';
import { exitsText } from './exited-canaries.js';
import { type Explanation, firstOf, joined, storedForm } from './explanation.js';
import type { Attribution } from './investigation.js';
import type { Measured } from './measure.js';
import type { Observations } from './observations.js';
import { rankOfName } from './rank.js';
import { requestSummaryOf } from './request-summary.js';

/** Reasons other than failures why a step cannot end. */
export interface Obstacles {
  /** Why the consumer list may be wrong, or empty. */
  readonly doubt: string;
  /** The step's timer must stop. */
  readonly hold?: Explanation | undefined;
  /** The timer runs, but the step cannot end. */
  readonly awaited?: Explanation | undefined;
  /** True if no reader can be a canary, but some will get the release during the bake time. */
  readonly onlyBakes?: boolean;
  /** See ConsumerList. */
  readonly unnamedJobs?: readonly string[] | undefined;
}

const [listedCanaries, listedServices, namedServices] = [20, 50, 3];
const worstFirst: readonly string[] = ['rejected', 'failing', 'unknown', 'untried', 'unverified', 'healthy'];

export function obstaclesOf(
  machine: StateMachine,
  release: Release,
  measured: Measured,
  observations: Observations,
  doubt: string,
): Obstacles {
  const { services } = measured;
  const absence = observations.awaitedAbsences().find(({ isEarly }) => isEarly);
  return {
    doubt: doubt || exitsText(measured.memory.exitedCanaries),
    hold: firstOf([...services.map(({ hold }) => hold), ...services.map((each) => policyText(machine, release, each))]),
    awaited: firstOf([
      ...services.map(({ awaited }) => awaited),
      absence ? `${absence.name ?? 'a canary'} has stopped, and may be restarting` : '',
      untriedText(machine, release, measured),
    ]),
  };
}

/** Names a service that the release would reach untried, because no further step could give it a canary. */
function untriedText({ clock }: StateMachine, release: Release, { services, memory }: Measured): string {
  const [step, next] = release.steps.slice(currentStep(release));
  if (step?.bake || (next && !next.bake)) return '';
  const lost = step?.remainingServices ? services.find(({ cohort }) => needsCanary(cohort)) : undefined;
  if (lost) return `${lost.cohort.name} has no canary yet`;
  const present = new Set(services.map(({ cohort }) => cohort.name));
  const away = memory.services.find(
    ({ name, untriedAt }) => !present.has(name) && untriedAt !== undefined && clock - untriedAt < limits.restartGraceMs,
  );
  return away ? `${away.name} has had no canary, and may be restarting` : '';
}

function policyText({ rules }: StateMachine, release: Release, { result, cohort, requests }: Assessment): string {
  const { service, health, evidence } = result;
  // A condition that compares the groups has verified the earlier steps, but cannot apply to one that covers everybody.
  if ((health !== 'healthy' && health !== 'unverified') || (isBaking(release) && cohort.control.length === 0))
    return '';
  const { requireSignal, requireTraffic } = rules.policyOfRelease(release);
  if (requireTraffic && evidence.every((signal) => signal === 'health check'))
    return `the canaries of ${service} have served ${requests.served} of ${minCalls} requests and have no metrics, but the release policy requires traffic`;
  return requireSignal && evidence.length === 0
    ? `no health signal from ${service}, but the release policy requires one`
    : '';
}

export function decide(
  machine: StateMachine,
  release: Release,
  measured: Measured,
  obstacles: Obstacles,
  attribution: Attribution,
): Decision {
  const { services, consumers, values, memory } = measured;
  const all = cohortOf('', consumers);
  const last = machine.releases.analysisResultOf(release);
  const { chosen, rest, refusal, leastMs: checksMs } = summaryOf(machine, release, all);
  const leastMs = Math.max(checksMs, attribution.incident?.leastMs ?? 0);
  const isRejected = chosen.refused > (release.guard?.acceptRefusals ?? 0);
  const awaited = firstOf([attribution.awaited, obstacles.awaited]);
  const finding: Finding = isRejected
    ? { verdict: 'BAD', why: quoting(message('canariesRejected', chosen.refused, chosen.consumers), refusal) }
    : attribution.finding
      ? { verdict: attribution.finding.verdict, why: storedForm(attribution.finding) }
      : findingOf(all, services, { ...obstacles, awaited }, isOverdue(release, last, leastMs));
  const { calls, errors } = sumOfCounts(memory.services.map(({ baseline }) => baseline));
  const alreadyFailing = { chosenFailing: processesOf(all.canaries.filter(wasFailing)), restFailing: 0 };
  return {
    chosen,
    ...finding,
    rest,
    baseline: { step: memory.step, earlier: noCalls, calls, errors, ...alreadyFailing },
    canaries: worst(
      services.flatMap((each) => each.canaries),
      listedCanaries,
    ),
    services: worst(
      [
        ...services.map((each) =>
          isSuspended(release) ? beforeSuspension(each.result, last) : resultOf(each, isRejected),
        ),
        ...(obstacles.unnamedJobs ?? []).map(untriedJobs),
      ],
      listedServices,
    ),
    values,
    requests: {
      chosen: requestSummaryOf(sumOfCounts(all.canaries)),
      rest: requestSummaryOf(sumOfCounts(restOf(consumers))),
    },
    leastMs,
    action: isRejected ? { kind: 'rollback' } : actionOf(release, attribution),
    isQueued: attribution.isQueued,
    memory: { ...memory, incident: attribution.incident },
  };
}

/** A service also fails if its control group is harmed, or if its rejections end the release. */
function resultOf({ result, peers, canaries }: Assessment, isRejected: boolean): ServiceResult {
  const hasFailed = peers.failures.length > 0 || (isRejected && canaries.some(({ health }) => health === 'rejected'));
  return hasFailed ? { ...result, health: 'failing' } : result;
}

/** After a suspension, a service's result keeps showing the canaries and requests that led to it. */
function beforeSuspension(result: ServiceResult, last: AnalysisResult | undefined): ServiceResult {
  const earlier = last?.services?.find(({ service }) => service === result.service) ?? result;
  const { health, canaryRequests, controlRequests } = earlier;
  return health === 'failing' ? earlier : { ...result, canaryRequests, controlRequests };
}

function untriedJobs(service: string): ServiceResult {
  return { service, consumers: 1, canaries: 0, health: 'untried', evidence: [], jobs: 1 };
}

export function isOverdue(release: Release, last: AnalysisResult | undefined, leastMs: number): boolean {
  const forMs = release.steps[currentStep(release)]?.forMs ?? 0;
  return last?.movedAt === release.movedAt && last.goodMs >= Math.max(forMs, leastMs);
}

function findingOf(
  { canaries }: Cohort,
  services: readonly Assessment[],
  obstacles: Obstacles,
  isLate: boolean,
): Finding {
  const { doubt, hold, awaited, unnamedJobs: [unnamed] = [] } = obstacles;
  const untried = unnamed
    ? `no run of the ${unnamed} can be a canary, because each has another name: set QUORATE_CONSUMER`
    : '';
  const unsure = (reason: Explanation): Finding => ({ verdict: 'UNSURE', why: storedForm(reason) });
  const unverified = ({ why, detail }: Explanation): Finding => ({
    verdict: 'GOOD',
    why: storedForm({ why: `unverified: ${why}`, detail }),
    unverified: true,
  });
  if (doubt !== '') return unsure({ why: doubt });
  if (obstacles.onlyBakes && !awaited)
    return unverified({ why: 'consumers receive this release only during bake time' });
  if (canaries.length === 0) {
    const reason = firstOf([awaited, untried]);
    return reason ? unsure(reason) : { verdict: 'UNSURE', why: message('noCanaries') };
  }
  if (hold) return unsure(hold);
  if (awaited && isLate) return unsure(awaited);
  if (canaries.every(({ health }) => health.kind === 'unknown'))
    return { verdict: 'UNSURE', why: message('healthUnknown') };
  if (awaited) return unverified(awaited);
  const why = evidenceText(services) + (untried && `; ${untried}`);
  const isVerified =
    untried === '' && services.every(({ result }) => result.health === 'healthy' || result.canaries === 0);
  return isVerified ? { verdict: 'GOOD', why: storedForm({ why }) } : unverified({ why });
}

/** Such as "only health checks passed in prod/pay; requests served in prod/web". */
function evidenceText(services: readonly Assessment[]): string {
  const byText = new Map<string, string[]>();
  for (const service of services.toSorted((a, b) => byHealth(a.result, b.result))) {
    const text = signalsText(service);
    if (!byText.get(text)?.push(service.result.service)) byText.set(text, [service.result.service]);
  }
  const listed = (names: readonly string[]) =>
    names.slice(0, namedServices).join(', ') +
    (names.length > namedServices ? ` and ${names.length - namedServices} more` : '');
  return [...byText].map(([text, names]) => `${text} in ${listed(names)}`).join('; ');
}

function signalsText({ result: { canaries, evidence }, cohort, healed }: Assessment): string {
  if (canaries === 0) return 'no canary yet';
  if (cohort.canaries.every(wasFailing)) return 'the canaries were already failing';
  if (cohort.canaries.every(({ job }) => job?.result === 'none')) return 'no run happened during the step';
  const texts = {
    requests: 'requests served',
    metrics: 'metric conditions met',
    'job runs': 'job runs succeeded',
    'health check': 'health checks passed',
  };
  const shown = [...(healed > 0 ? ['canaries recovered'] : []), ...evidence.map((signal) => texts[signal])];
  if (shown.length === 0 && cohort.canaries.some(({ job }) => job)) return 'runs ended without a known cause';
  if (shown.length === 0) return 'no requests, metrics or health check';
  return shown.join() === texts['health check'] ? `only ${shown}` : shown.join(' and ');
}

function actionOf({ salt }: Release, { action: kind, names = [] }: Attribution): Action | undefined {
  if (kind === 'withdraw' || kind === 'retry') return { kind, ranks: names.map((name) => rankOfName(salt, name)) };
  return kind && { kind };
}

/** Expresses a round in the terms of the older rules, which the state machine then applies to the counts. */
export function legacyEvidence(
  machine: StateMachine,
  release: Release,
  consumers: readonly ExaminedConsumer[],
  { services, values }: Measured,
  { doubt, hold, awaited }: Obstacles,
): Evidence {
  const all = cohortOf('', consumers);
  const { chosen, rest, ...summary } = summaryOf(machine, release, all);
  const failures = services.flatMap((each) => each.failures);
  const fault = failures.find(
    ({ seenIn }) => seenIn === 'metrics' || seenIn === 'degradation' || (seenIn === 'service' && isBaking(release)),
  );
  // The older rules would wait forever for a quiet service to serve more.
  const isQuiet = chosen.errors === 0 && (chosen.calls < minCalls || (rest.consumers > 0 && rest.calls < minCalls));
  const before = callsOf(all.canaries.flatMap((each) => each.before ?? []));
  const isBlind = services.some(({ result }) => result.health === 'unverified');
  const isLate = isOverdue(release, machine.releases.analysisResultOf(release), summary.leastMs);
  return {
    ...summary,
    chosen: isQuiet ? { ...chosen, ...noCalls } : chosen,
    rest: isQuiet ? { ...rest, ...noCalls } : rest,
    failure: failures[0]?.why ?? '',
    doubt,
    baseline: release.pinned && {
      chosenFailing: processesOf(all.canaries.filter(wasFailing)),
      restFailing: processesOf(all.control.filter(wasFailing)),
      ...(before.calls >= 2 * minCalls && !isQuiet ? before : noCalls),
    },
    signals: {
      fault: fault?.why ?? '',
      hold: failures[0] ? `a canary is failing (${failures[0].why})` : joined(hold ?? (isLate ? awaited : undefined)),
      unverified: joined(awaited) || (isBlind ? evidenceText(services) : ''),
      canaries: worst(
        services.flatMap((each) => each.canaries),
        listedCanaries,
      ),
      values,
    },
  };
}

function summaryOf(machine: StateMachine, release: Release, { consumers, canaries }: Cohort) {
  const rejecting = canaries.filter(({ refusal }) => refusal !== undefined);
  const [first] = rejecting;
  return {
    chosen: countsOf(canaries, rejecting),
    rest: countsOf(restOf(consumers), []),
    refusal: first ? `${first.name}: ${hasSecret(machine, release) ? '(secret)' : first.refusal}` : '',
    leastMs: canaries.reduce((longest, { minStepMs }) => Math.max(longest, minStepMs), 0),
  };
}

function restOf(consumers: readonly ExaminedConsumer[]): ExaminedConsumer[] {
  return consumers.filter(({ has, enteredAt }) => !has && enteredAt === undefined);
}

function countsOf(group: readonly ExaminedConsumer[], rejecting: readonly ExaminedConsumer[]): ConsumerCounts {
  return {
    consumers: processesOf(group),
    failing: processesOf(group.filter(({ health }) => health.kind === 'failing')),
    unchecked: processesOf(group.filter(({ health }) => health.kind === 'unknown')),
    refused: rejecting.reduce((sum, { refusing }) => sum + (refusing?.length || 1), 0),
    ...callsOf(group),
  };
}

function callsOf(group: readonly RequestCounts[]): RequestCounts {
  const { calls, errors } = sumOfCounts(group);
  return { calls, errors };
}

function processesOf(group: readonly ExaminedConsumer[]): number {
  return group.reduce((sum, { processes }) => sum + (processes?.length || 1), 0);
}

function worst<Item extends Canary | ServiceResult>(items: readonly Item[], max: number): Item[] {
  const nameOf = (item: Item) => ('name' in item ? item.name : item.service);
  return items.toSorted((a, b) => byHealth(a, b) || (nameOf(a) < nameOf(b) ? -1 : 1)).slice(0, max);
}

function byHealth(a: { readonly health: string }, b: { readonly health: string }): number {
  return worstFirst.indexOf(a.health) - worstFirst.indexOf(b.health);
}

/**
 * Whether a release contains a secret. If so, consumers' rejection reasons must be hidden: they may quote the value,
 * and the analysis input is written to the Raft log.
 */
function hasSecret(machine: StateMachine, { namespace, versions }: Release): boolean {
  return versions.some(({ key, version }) => isSecret(machine.configVersion(namespace, key, version)));
}
