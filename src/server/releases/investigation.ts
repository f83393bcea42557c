/**
 * The experiment that follows any harm: suspend the release, see whether that helps, and try it again.
 *
 *     trying ── a few canaries get worse ──▶ withdrawn ── they recover ──▶ trying
 *     trying, withdrawn ── many, the same again, or their peers ──▶ suspended
 *     suspended ── decision-table.ts ──▶ trying, or rolled back
 *     any ── inconclusive for too long ──▶ given up ── a person resumes it ──▶ trying
 */
import { assert, present } from '../../base/assert.js';
import { limits } from '../../base/limits.js';
import type { Action } from '../../core/model/releases/analysis.js';
import type { Assessment } from './assessment.js';
import { isAFifth } from './cohort.js';
import { verdictOf } from './decision-table.js';
import { separated } from './explanation.js';
import type { Failure, SetAside } from './failure.js';
import {
  allowsRetry,
  type Circumstances,
  disconnectedSuspects,
  hasFailedAtStart,
  hasOutlasted,
  hasStarted,
  isCleared,
  isMostlyDown,
  isQuiet,
  isStarting,
  mayBeFromStart,
  mayHarmFromStart,
  type Suspect,
  type SuspectState,
  serviceOf,
  stateOf,
  suspectsOf,
} from './suspects.js';
import { experimentOf, type Suspension, suspensionFor, withExplanations } from './suspension.js';

/** The failures of one step. It is stored with the analysis result, and its times are on the cluster clock. */
export interface Investigation {
  readonly suspects: readonly Suspect[];
  /** Describes the latest failure. */
  readonly why: string;
  /** The consumer's error text, which may quote a document. */
  readonly detail?: string | undefined;
  /** Set while the whole release is suspended. */
  readonly suspension?: Suspension | undefined;
  /** The services for which the step has been started over, and how often a failure has come back. */
  readonly retried: readonly string[];
  readonly repeats: number;
  /** How many suspensions were caused by graceful shutdowns. They are not repeats. */
  readonly shutdowns?: number | undefined;
  /** The step must last this long, so that the failure has the time to come back. */
  readonly leastMs: number;
  /** The services in which a canary's start failed or was cut short. Only another start can repeat that. */
  readonly needsStart: readonly string[];
  /** These make way for other canaries. */
  readonly setAside?: readonly SetAside[] | undefined;
}

export interface Attribution {
  readonly incident: Investigation | undefined;
  /** Set if the incident decides the result of this round. */
  readonly finding?: { readonly verdict: 'BAD' | 'UNSURE'; readonly why: string; readonly detail?: string | undefined };
  readonly action?: Action['kind'];
  /** The consumers to withdraw or retry. */
  readonly names?: readonly string[];
  readonly isQueued?: boolean;
  /** Why the step cannot end yet. */
  readonly awaited?: string;
}

type State = 'trying' | 'withdrawn' | 'suspended' | 'given up';

interface StateRules {
  next(incident: Investigation | undefined, now: Circumstances): Attribution;
  readonly actions: readonly Action['kind'][];
}

const states: Readonly<Record<State, StateRules>> = {
  trying: { next: whileDelivered, actions: ['withdraw', 'suspend'] },
  withdrawn: { next: whileDelivered, actions: ['withdraw', 'suspend', 'retry'] },
  suspended: { next: whileSuspended, actions: ['resume', 'rollback'] },
  'given up': { next: afterGivingUp, actions: ['suspend'] },
};

const { quietMs } = limits.incidents;
const maxSuspects = 100;
const noIncident: Investigation = { suspects: [], why: '', retried: [], repeats: 0, leastMs: 0, needsStart: [] };

/** Returns what the next step must know about an incident. */
export function carriedOver(incident: Investigation | undefined): Investigation | undefined {
  return incident?.needsStart.length ? { ...noIncident, needsStart: incident.needsStart } : undefined;
}

/** Runs one round of the experiment. */
export function attribute(incident: Investigation | undefined, now: Circumstances): Attribution {
  const state = currentState(incident, now);
  const next = states[state].next(incident, now);
  checkInvariants(state, next, now);
  return next;
}

function currentState(incident: Investigation | undefined, { hasGivenUp, isSuspended }: Circumstances): State {
  if (incident?.suspension) return 'suspended';
  if (hasGivenUp || isSuspended) return 'given up';
  return incident?.suspects.some(({ isRetried }) => !isRetried) ? 'withdrawn' : 'trying';
}

function checkInvariants(state: State, { incident, action, names, finding }: Attribution, now: Circumstances): void {
  const isSuspended = action === 'suspend' || (now.isSuspended && action !== 'resume');
  const withdrawn = new Set(action === 'withdraw' ? names : []);
  const keepsRelease = ({ consumer }: Failure) => !now.isSuspended && !isSuspended && !withdrawn.has(consumer.name);
  assert(!action || states[state].actions.includes(action), 'the state of the experiment allows the action');
  assert(!now.services.some(({ failures }) => failures.some(keepsRelease)), 'no failing canary keeps the release');
  assert(isSuspended || !now.hasGivenUp, 'no canary keeps a release that the analysis has given up');
  assert(isSuspended || !incident?.suspension, 'a failure is attributed only after the suspension');
  assert(finding !== undefined || !(isSuspended || action), 'the step does not advance during a suspension');
  assert(now.mayRetry || (action !== 'resume' && action !== 'retry'), 'a paused or frozen release is not retried');
}

function afterGivingUp(incident: Investigation | undefined, { isSuspended }: Circumstances): Attribution {
  const finding = {
    verdict: 'UNSURE',
    why: 'the canaries have the stable version until the release is resumed',
  } as const;
  return isSuspended ? { incident, finding } : { incident, finding, action: 'suspend' };
}

function whileDelivered(incident: Investigation | undefined, now: Circumstances): Attribution {
  const failing = now.services.filter(({ failures }) => failures.length > 0);
  if (failing.length > 0) return onCanaryHarm(incident ?? noIncident, failing, now);
  const harmed = now.services.filter(({ peers }) => peers.failures.length > 0);
  if (harmed.length > 0 && now.services.some(({ canaries }) => canaries.length > 0))
    return onPeerHarm(incident ?? noIncident, harmed, now);
  if (!incident) return { incident };
  const suspects = incident.suspects.filter((suspect) => !isCleared(suspect, now));
  const needsStart = incident.needsStart.filter((name) => !hasStarted(serviceOf(name, now), now));
  const current = { ...incident, suspects, needsStart };
  return retryWithdrawn(current, now) ?? { incident: current, awaited: awaitedInRetry(current, now) };
}

function onCanaryHarm(earlier: Investigation, failing: readonly Assessment[], now: Circumstances): Attribution {
  const fresh = failing.flatMap((service) => suspectsOf(service, service.failures, now));
  const names = new Set(fresh.map(({ name }) => name));
  const suspects = [...fresh, ...earlier.suspects.filter(({ name }) => !names.has(name))];
  const widespread = failing.filter(({ cohort: { name, consumers, canaries, control }, failures, healed }) => {
    const count = suspects.filter(({ service }) => service === name).length;
    // Taking a fix away from the canaries that it has healed would do more harm than the failure.
    return (
      failures.length === canaries.length || (isAFifth(count, consumers.length - control.length) && count > healed)
    );
  });
  const atStart = failing.filter((service) => hasFailedAtStart(service, now, mayBeFromStart));
  const isRepeat = earlier.suspects.some(({ name }) => names.has(name)) || wasRetried(earlier, widespread);
  const needsStart = union(
    earlier.needsStart,
    atStart.map(({ cohort }) => cohort.name),
  );
  const incident = {
    ...earlier,
    ...describe(present(widespread[0] ?? failing[0], 'a service is failing')),
    suspects,
    needsStart,
  };
  if (widespread.length + atStart.length > 0 || isRepeat || suspects.length > maxSuspects || !now.mayWithdraw)
    return suspend(incident, failing, isRepeat, now);
  // The other canaries stand in for a single one that is withdrawn, unless they got the release later.
  const early = failing
    .flatMap(({ failures }) => failures.map(({ consumer }) => consumer))
    .filter(now.isFromEarlierStep);
  return {
    incident: { ...incident, leastMs: earlier.leastMs || retryMs(early, now) },
    finding: findingOf('BAD', 'the failing canaries are back on the stable version: ', incident),
    action: 'withdraw',
    names: [...names],
  };
}

/** Any canary may be the cause, so all of them are suspended. */
function onPeerHarm(earlier: Investigation, harmed: readonly Assessment[], now: Circumstances): Attribution {
  const suspects = [
    ...earlier.suspects,
    ...harmed.flatMap((service) => suspectsOf(service, service.peers.failures, now)),
  ];
  // The value may do its harm only from a start on.
  const restarted = now.services.filter(({ cohort }) => cohort.canaries.some((each) => mayHarmFromStart(each, now)));
  const needsStart = union(
    earlier.needsStart,
    restarted.map(({ cohort }) => cohort.name),
  );
  const incident = { ...earlier, ...describe(present(harmed[0], 'a service is harmed')), suspects, needsStart };
  return suspend(incident, harmed, wasRetried(earlier, harmed), now);
}

function suspend(
  earlier: Investigation,
  harmed: readonly Assessment[],
  isRepeat: boolean,
  now: Circumstances,
): Attribution {
  // A suspension interrupts the other canaries too. Their failure may have been about to show, so the retry must cover it.
  const canaries = now.services.flatMap(({ cohort }) => cohort.canaries);
  const starting = now.services.filter((service) => isStarting(service, now));
  const known = new Set(earlier.suspects.map(({ name }) => name));
  const disconnected = now.services
    .flatMap((each) => disconnectedSuspects(each, now))
    .filter(({ name }) => !known.has(name));
  const incident: Investigation = {
    ...earlier,
    suspects: union(earlier.suspects, disconnected),
    repeats: earlier.repeats + Number(isRepeat),
    leastMs: Math.max(earlier.leastMs, retryMs(canaries, now)),
    needsStart: union(
      earlier.needsStart,
      starting.map(({ cohort }) => cohort.name),
    ),
    suspension: suspensionFor(earlier.suspects, harmed, isRepeat, now),
  };
  return { incident, finding: findingOf('BAD', '', incident), action: 'suspend' };
}

function whileSuspended(earlier: Investigation | undefined, now: Circumstances): Attribution {
  assert(earlier?.suspension !== undefined, 'a suspended experiment has a suspension');
  const suspension = withExplanations(earlier.suspects, now, earlier.suspension);
  const incident = { ...earlier, suspension };
  const suspectStates = incident.suspects.map((suspect) => stateOf(suspect, now));
  const experiment = experimentOf(incident, suspension, suspectStates, now);
  switch (verdictOf(experiment)) {
    case 'wait':
      return { incident, finding: findingOf('BAD', '', incident) };
    case 'roll back':
      return {
        incident,
        finding: findingOf('BAD', suspension.isRepeat ? 'the retry failed too: ' : '', incident),
        action: 'rollback',
      };
    case 'retry':
      return resumeWhenQuiet(incident, suspension, suspectStates, experiment.shutdown === 'complete', now);
  }
}

function resumeWhenQuiet(
  incident: Investigation,
  { rival, others, isRepeat }: Suspension,
  suspectStates: readonly SuspectState[],
  wasShutdown: boolean,
  now: Circumstances,
): Attribution {
  const { suspects } = incident;
  const cause =
    (wasShutdown ? 'the instances were shutting down' : others) ??
    (rival === undefined ? 'one failure can be a coincidence' : `release ${rival} has reached the same consumers`);
  const unsure = (outlook: string) =>
    findingOf('UNSURE', `${outlook}: the release may not be the cause, as ${cause}; `, incident);
  if (now.isFrozen) return { incident, finding: unsure('suspended until the freeze ends'), isQueued: true };
  const unwell = suspects.find((_, at) => !allowsRetry(suspectStates[at]));
  if (unwell) {
    // It cannot recover while another release harms it.
    const isQueued = now.rivalOf([unwell.name], false) !== undefined;
    return { incident, finding: unsure(`suspended until ${unwell.name} recovers`), isQueued };
  }
  // If the suspects have left, only the others can show that an outage is over.
  const isDown =
    !suspectStates.includes('recovered') && suspects.some(({ service }) => isMostlyDown(serviceOf(service, now)));
  if (isDown || !isQuiet(suspects, now) || !now.mayRetry) return { incident, finding: unsure('suspended') };
  const retried = union(
    suspects.map(({ service }) => service),
    incident.retried,
  );
  const ahead = now.claimRetry(now.services.map(({ cohort }) => cohort.name));
  // A release that has healed canaries goes ahead at once, because the other retry may be unable to pass without it.
  if (ahead !== undefined && !now.services.some(({ healed }) => healed > 0))
    return { incident, finding: unsure(`suspended until release ${ahead} has been retried`), isQueued: true };
  // A silent substitute is tried again, because the service may have no third instance.
  const isFirst = (service: string) => !incident.setAside?.some((each) => each.service === service && each.silence);
  const degraded = suspects.filter(
    ({ outcome, service }, at) =>
      others === undefined && (outcome === 'silence' ? isFirst(service) : suspectStates[at] === 'unchanged'),
  );
  const setAside = union(
    incident.setAside ?? [],
    degraded.map(({ name, service, silence }) => ({ name, service, silence })),
  );
  const { repeats, shutdowns = 0 } = incident;
  const counts = wasShutdown && { repeats: repeats - Number(isRepeat), shutdowns: shutdowns + 1 };
  const resumed = { ...incident, ...counts, suspects: [], suspension: undefined, retried, setAside };
  return { incident: resumed, finding: unsure('retrying the step'), action: 'resume' };
}

/** Returns undefined if no canary is withdrawn. */
function retryWithdrawn(incident: Investigation, now: Circumstances): Attribution | undefined {
  const withdrawn = incident.suspects.filter(({ isRetried }) => !isRetried);
  const [first] = withdrawn;
  if (!first) return undefined;
  const finding = findingOf('UNSURE', `${first.name} is back on the stable version until a retry: `, incident);
  if (now.isFrozen) return { incident, finding, isQueued: true };
  const ready = withdrawn.filter((suspect) => allowsRetry(stateOf(suspect, now)));
  if (ready.length === 0) return { incident, finding, isQueued: now.rivalOf([first.name], false) !== undefined };
  if (!isQuiet(ready, now) || !now.mayRetry) return { incident, finding };
  if (now.claimRetry(ready.map(({ service }) => service)) !== undefined) return { incident, finding, isQueued: true };
  const suspects = incident.suspects.map((each) =>
    ready.includes(each) ? { ...each, isRetried: true as const } : each,
  );
  return { incident: { ...incident, suspects }, finding, action: 'retry', names: ready.map(({ name }) => name) };
}

/** A retry must give the harm the same chance to show that it had before. */
function awaitedInRetry(
  { suspects: [suspect], needsStart, retried, leastMs }: Investigation,
  now: Circumstances,
): string | undefined {
  if (suspect) return `retrying the release on ${suspect.name}, which failed earlier`;
  const unstarted = needsStart.find((name) => serviceOf(name, now)?.canaries.length);
  if (unstarted) return `no canary of ${unstarted} has started successfully with the release yet: restart one`;
  const young = retried.find((name) => !hasOutlasted(serviceOf(name, now), leastMs - quietMs, now));
  return young && `waiting until a canary of ${young} has run longer than the one that failed`;
}

function retryMs(canaries: readonly Failure['consumer'][], now: Circumstances): number {
  return canaries.reduce((most, consumer) => Math.max(most, now.exposedMs(consumer) + quietMs), 0);
}

function wasRetried({ retried }: Investigation, services: readonly Assessment[]): boolean {
  return services.some(({ cohort }) => retried.includes(cohort.name));
}

/** The incident is stored in every round, so its lists are bounded. */
function union<Item>(some: readonly Item[], more: readonly Item[]): Item[] {
  return [...new Set([...some, ...more])].slice(0, maxSuspects);
}

function findingOf(verdict: 'BAD' | 'UNSURE', prefix: string, incident: Investigation): Attribution['finding'] {
  const { why, detail } = separated(incident);
  return { verdict, why: prefix + why, detail };
}

const harmTexts = {
  errors: 'failed',
  silence: 'stopped completing requests',
  refusals: 'refused more requests',
  slowdown: 'got slower',
} as const;

function describe({
  cohort: { name, canaries, control },
  failures,
  peers,
}: Assessment): Pick<Investigation, 'why' | 'detail'> {
  const { outcome = 'errors', why: detail } = present(
    failures[0] ?? peers.failures[0],
    'a harmed service has a failure',
  );
  const advice =
    outcome === 'refusals' || outcome === 'slowdown'
      ? `; if that is intended, release it with --tolerate ${outcome} --again`
      : '';
  if (failures.length === 0) {
    const who = `${peers.failures.length} of ${control.length} consumers of ${name} on the stable version`;
    return { why: `${who} ${harmTexts[outcome]} while the canaries had the release${advice}`, detail };
  }
  const others = control.filter(({ health }) => health.kind === 'failing').length;
  const compared =
    outcome === 'errors' ? `, compared with ${others} of ${control.length} consumers on the stable version` : '';
  const comparison = control.length > 0 ? compared : ', and there was no control group to compare with';
  return {
    why: `${failures.length} of ${canaries.length} canaries of ${name} ${harmTexts[outcome]}${comparison}${advice}`,
    detail,
  };
}
