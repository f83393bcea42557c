/**
 * Compares a service's control group with its own past. A canary can harm its peers while it works well itself, for
 * example by taking all connections of a database.
 */
import { sumOfCounts } from '../../base/documents/outcomes.js';
import { isAbove, margins, mostlyServes, type Outcome, staysWorse, strongest, worseningOf } from './comparison.js';
import { stoppingOf } from './consumer-health.js';
import type { CanaryComparison, Findings } from './degradations.js';
import type { Failure } from './failure.js';

export interface PeerFindings extends Findings {
  /** True if the control group's requests are worse than before the step, however briefly. */
  readonly isWorse: boolean;
}

const unharmedPeers: PeerFindings = { failures: [], awaited: '', isWorse: false };

interface Attempt {
  /** When the canaries got the release, on the cluster clock. */
  readonly deliveredAt: number;
  /** True if the service got worse before. The harmed peers may have been replaced, so new ones count too. */
  readonly isRetry: boolean;
  /** The control group of a fix is expected to fail. Only its requests count, and only if it served them before the step. */
  readonly isFix: boolean;
}

export function harmedPeers(
  { cohort, control: series, stable, unwanted, observations }: CanaryComparison,
  { deliveredAt, isRetry, isFix }: Attempt,
): PeerFindings {
  const { name } = cohort;
  const control = cohort.control.filter((each) => isRetry || !observations.hasNeverWorked(each));
  const isAThird = ({ length }: readonly unknown[]) => length > 0 && 3 * length >= control.length;
  const reference = { counts: stable.controlPast, isOwnPast: true };
  if (isFix && !mostlyServes(reference.counts)) return unharmedPeers;
  const counts = sumOfCounts(control);
  const outcomes = ['errors', ...unwanted] as const;
  const marginOf = (outcome: Outcome) => margins[outcome === 'errors' ? 'peerErrors' : outcome];
  const worseIn = (outcome: Outcome) =>
    control.filter((each) => each.calls > 0 && staysWorse(outcome, each, reference));
  const isWorse = outcomes.some(
    (each) => isAbove(each, counts, reference.counts, marginOf(each), 1) && isAThird(worseIn(each)),
  );
  const failed = control.flatMap((consumer): Failure[] => {
    const { health } = consumer;
    if (health.kind !== 'failing' || health.seenIn === 'requests') return [];
    if (!observations.hasFailedAfter(consumer, deliveredAt - 1)) return [];
    return [{ consumer, why: `${consumer.name}: ${health.why}`, isCertain: true, seenIn: 'peers' }];
  });
  // One instance can be a third, and a deployment would suspend the release for each. A sole peer's failure cannot wait.
  const isSingle = failed.length === 1 && control.length > 1;
  const stopping = isSingle ? failed.find(({ consumer }) => stoppingOf(consumer)) : undefined;
  const hasFailed = !isFix && isAThird(failed);
  if (hasFailed && !stopping) return { failures: failed, awaited: '', isWorse };
  const awaited = hasFailed ? `waiting to see whether ${stopping?.consumer.name} is shutting down` : '';
  const found = strongest(outcomes.map((each) => worseningOf(each, series.spans, reference, marginOf(each))));
  const worse = found ? worseIn(found.outcome) : [];
  if (!found || !isAThird(worse)) return { failures: [], awaited, isWorse };
  const { outcome, why, lastedMs, isHarm } = found;
  if (!isHarm || (outcome === 'slowdown' && worse.every((each) => observations.mayBeCold(each))))
    return {
      failures: [],
      awaited: `waiting to see whether this lasts: ${name} on the stable version: ${why}`,
      isWorse,
    };
  const failures = worse.map(
    (consumer): Failure => ({ consumer, why, isCertain: true, seenIn: 'peers', outcome, lastedMs }),
  );
  return { failures, awaited: '', isWorse };
}
