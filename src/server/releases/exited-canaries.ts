/**
 * Notices a release that makes its canaries exit without a sign of failure. Replacing them would stop the whole fleet
 * one by one, and a service that has no consumer left cannot show harm.
 */
import { limits } from '../../base/limits.js';
import type { Cohort } from './cohort.js';
import type { ExitedCanary } from './consumer-list.js';
import type { Observations } from './observations.js';

/** A service's latest canary that has exited. It is stored, because members forget exits before the analysis gives up. */
export interface Exits extends ExitedCanary {
  /** How often all of the service's canaries have exited, since another of its consumers came or went. */
  readonly count?: number;
  /** Unset if the exit had no known cause, and left the service without consumers. */
  readonly isOrdinary?: true;
}

const maxExits = 3;

/** @param unexplained the long-running canaries that have recently exited without a known cause */
export function trackExits(
  last: readonly Exits[],
  unexplained: readonly ExitedCanary[],
  cohorts: readonly Cohort[],
  observations: Observations,
): Exits[] | undefined {
  const exits = new Map(last.map((each) => [each.cohort, each]));
  const { gone, turnover } = observations;
  const canaries = cohorts.flatMap((each) => each.canaries);
  const tried = new Set(canaries.map(({ cohort }) => cohort));
  for (const [cohort, name] of gone)
    if (!tried.has(cohort))
      exits.set(cohort, { name, cohort, count: (exits.get(cohort)?.count ?? 0) + 1, isOrdinary: true });
  // A deployment explains the exits, and a canary that has come back and stayed was only restarted.
  for (const cohort of turnover) exits.delete(cohort);
  for (const { name, cohort } of canaries)
    if (observations.runningMs(name) > limits.signalDelayMs) exits.delete(cohort);
  for (const { name, cohort } of unexplained) exits.set(cohort, { name, cohort, count: exits.get(cohort)?.count });
  const present = new Set(cohorts.map(({ name }) => name));
  // A canary that turns out to be a job comes back under its name, but in a cohort of its own.
  const jobs = new Set(cohorts.flatMap(({ consumers }) => consumers.flatMap(({ job, name }) => (job ? name : []))));
  const kept = [...exits.values()]
    .filter(({ name }) => !jobs.has(name))
    .map((each) => (present.has(each.cohort) ? { ...each, isOrdinary: true as const } : each));
  return kept.length > 0 ? kept.slice(0, limits.rememberedServices) : undefined;
}

export function holdsRelease({ count = 0, isOrdinary }: Exits): boolean {
  return count >= maxExits || !isOrdinary;
}

/** Returns why the step can neither end nor get more canaries, or ''. */
export function exitsText(exits: readonly Exits[] = []): string {
  const found = exits.find(holdsRelease);
  if (!found) return '';
  return found.isOrdinary
    ? 'canaries keep shutting down, while consumers on the stable version do not'
    : `the canary ${found.name} has exited for an unknown reason, and ${found.cohort} has no other consumer: start one, or use "quorate config advance"`;
}
