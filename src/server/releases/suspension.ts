/** Gathers the facts about a suspension that the decision table needs. */
import { limits } from '../../base/limits.js';
import type { Assessment } from './assessment.js';
import { isAFifth, thatWorked } from './cohort.js';
import type { Experiment } from './decision-table.js';
import type { Investigation } from './investigation.js';
import {
  type Circumstances,
  hasFailedAtStart,
  hasFailedPromptly,
  isJustStarted,
  type Shutdown,
  type Suspect,
  type SuspectState,
  shutdownOf,
} from './suspects.js';

/** Observations from around the suspension. They are stored, so the fields keep their names. */
export interface Suspension {
  readonly clock: number;
  /** See Experiment.onset. */
  readonly isPrompt: boolean;
  readonly isWide: boolean;
  /** No control group sets the failure apart from an outage. */
  readonly isAlone: boolean;
  /** A suspect has another release, even if one that it has passed a step with. */
  readonly isShared?: boolean;
  readonly isRepeat: boolean;
  /** Other explanations: the ID of another release, and a description of an outage. */
  readonly rival?: number | undefined;
  readonly others?: string | undefined;
}

const { attributionMs, concurrentFailureMs, maxShutdowns } = limits.incidents;

export function suspensionFor(
  suspects: readonly Suspect[],
  harmed: readonly Assessment[],
  isRepeat: boolean,
  now: Circumstances,
): Suspension {
  const isWide = ({ cohort: { name, consumers }, failures }: Assessment) => {
    const count = suspects.filter(({ service }) => service === name).length;
    // A slightly higher error rate does not tell how many canaries are affected, and a degradation is worth a retry.
    const isCountable = failures.some(
      ({ isCertain, seenIn }) => seenIn !== 'degradation' && (isCertain || seenIn !== 'requests'),
    );
    return isCountable && count > 1 && isAFifth(count, consumers.length);
  };
  const hasContrast = ({ cohort, failures }: Assessment) =>
    thatWorked(cohort.control).length > 0 && failures.some(({ seenIn }) => seenIn !== 'degradation');
  return withExplanations(suspects, now, {
    clock: now.clock,
    isPrompt: harmed.some((each) => hasFailedPromptly(each, now) || hasFailedAtStart(each, now, isJustStarted)),
    isWide: harmed.some(isWide),
    isAlone: !harmed.some(hasContrast),
    isRepeat,
  });
}

/** Adds the other causes that have shown so far. */
export function withExplanations(suspects: readonly Suspect[], now: Circumstances, suspension: Suspension): Suspension {
  const elapsedMs = now.clock - suspension.clock;
  if (elapsedMs > concurrentFailureMs) return suspension;
  const affected = now.services.filter(({ cohort }) => suspects.some(({ service }) => service === cohort.name));
  const outage = outageText(suspects, affected, now, suspension.clock);
  const names = suspects.map(({ name }) => name);
  // Another release can harm its peers too. Only a control group that has neither release rules that out.
  const isUncontrolled = affected.every(({ cohort }) =>
    cohort.control.every(({ name }) => now.rivalOf([name], false) !== undefined),
  );
  // Two releases that are suspended together probably saw the same harm.
  const isConcurrent = affected.some(({ cohort }) =>
    cohort.control.some(
      ({ name }) => Math.abs((now.sharedUntil(name) ?? Number.POSITIVE_INFINITY) - suspension.clock) < attributionMs,
    ),
  );
  const doubt = elapsedMs <= attributionMs && now.doubt ? `the consumer list may be wrong: ${now.doubt}` : undefined;
  const services = affected.map(({ cohort }) => cohort.name);
  const rival = outage || isUncontrolled || isConcurrent ? now.rivalIn(services, suspension.isRepeat) : undefined;
  return {
    ...suspension,
    isShared: suspension.isShared || now.rivalOf(names, false) !== undefined,
    rival: suspension.rival ?? now.rivalOf(names, suspension.isRepeat) ?? rival,
    others: suspension.others ?? outage ?? doubt,
  };
}

function outageText(
  suspects: readonly Suspect[],
  affected: readonly Assessment[],
  now: Circumstances,
  suspendedAt: number,
): string | undefined {
  if (suspects.some(({ seenIn }) => seenIn === 'peers')) return 'its canaries did not fail';
  // A service without a control group has only the other services to compare with.
  const compared = affected.some(({ cohort }) => cohort.control.length > 0) ? affected : now.services;
  const selected = affected.reduce((sum, { cohort }) => sum + cohort.consumers.length - cohort.control.length, 0);
  const other = compared.find(({ cohort: { control }, requests, metrics, peers }) => {
    const failed = control.filter((each) => now.observations.hasFailedAfter(each, suspendedAt - concurrentFailureMs));
    const isComparable = isAFifth(failed.length / control.length, Math.min(1, suspects.length / selected));
    return isComparable || requests.isControlWorse || peers.isWorse || metrics.isControlViolated;
  });
  return other && `consumers of ${other.cohort.name} on the stable version failed too`;
}

/** @param states the state of each of the incident's suspects */
export function experimentOf(
  incident: Investigation,
  suspension: Suspension,
  states: readonly SuspectState[],
  now: Circumstances,
): Experiment {
  const { isPrompt, isWide, isAlone, isShared, isRepeat } = suspension;
  const recovery = recoveryOf(incident, states);
  return {
    suspendedMs: now.clock - suspension.clock,
    shutdown: shutdownOfAll(incident, now),
    repeats: isRepeat ? incident.repeats : 0,
    onset: isPrompt ? 'prompt' : isWide ? 'wide' : 'isolated',
    alternative: alternativeOf(incident, suspension, recovery),
    contrast: isShared ? 'shared' : isAlone ? 'weak' : 'clear',
    recovery,
  };
}

function shutdownOfAll({ suspects, shutdowns = 0 }: Investigation, now: Circumstances): Shutdown {
  const each = suspects.map((suspect) => shutdownOf(suspect, now));
  if (each.includes('ruled out') || shutdowns >= maxShutdowns) return 'ruled out';
  return each.includes('possible') ? 'possible' : 'complete';
}

function alternativeOf(
  { suspects }: Investigation,
  { rival, others }: Suspension,
  recovery: Experiment['recovery'],
): Experiment['alternative'] {
  if (rival !== undefined) return 'another release';
  if (suspects.every(({ wasBroken }) => wasBroken) && recovery !== 'dead') return 'already broken';
  return others === undefined ? 'none' : 'outage';
}

function recoveryOf(
  { suspects, setAside = [] }: Investigation,
  states: readonly SuspectState[],
): Experiment['recovery'] {
  // Callers that move at random may or may not come back, so neither shows anything.
  if (suspects.every(({ silence }) => silence?.mayBeChance) && !states.includes('dead')) return 'unknown';
  if (states.every((state) => state === 'recovering' || state === 'recovered')) return 'recovered';
  // Peers that stay down on the stable version are evidence of an outage, not against the release.
  if (suspects.some(({ seenIn }) => seenIn === 'peers')) return 'unknown';
  if (states.includes('dead')) return 'dead';
  if (states.includes('unwell')) return 'failing';
  const isSubstitute = ({ service }: Suspect) => setAside.some((each) => each.service === service);
  return suspects.some((each, at) => states[at] === 'unchanged' && isSubstitute(each)) ? 'degraded again' : 'unknown';
}
