/**
 * Compares a service's control group with its own past. A canary can harm its peers while it works well itself, for
 * example by taking all connections of a database.
 */
import { type CallCounts, sumOfCounts } from '../../base/documents/outcomes.js';
import { limits } from '../../base/limits.js';
import type { Failure } from './assessment.js';
import { degradationOf, errorMargin, errorsText, exceeds, rateOf, staysWorse, type Worsening } from './comparison.js';
import type { ExaminedConsumer } from './consumer-health.js';
import type { Comparison, Findings } from './degradations.js';
import { mostlyServes } from './requests.js';

export interface PeerFindings extends Findings {
  /** True if the control group's requests are worse than before the step, however briefly. */
  readonly isWorse: boolean;
}

const unharmedPeers: PeerFindings = { failures: [], awaited: '', isWorse: false };

const { degradationMs, warmupMs } = limits.incidents;

interface Attempt {
  /** When the canaries got the release, on the cluster clock. */
  readonly deliveredAt: number;
  /** True if the service got worse before. The harmed peers may have been replaced, so new ones count too. */
  readonly isRetry: boolean;
  /** The control group of a fix is expected to fail. Only its requests count, and only if it served them before the step. */
  readonly isFix: boolean;
}

export function harmedPeers(
  { cohort, memory, tolerated, observations }: Comparison,
  { deliveredAt, isRetry, isFix }: Attempt,
): PeerFindings {
  const { name } = cohort;
  const control = cohort.control.filter((each) => isRetry || !observations.hasNeverWorked(each));
  const isAThird = ({ length }: readonly unknown[]) => length > 0 && 3 * length >= control.length;
  const reference = { counts: memory.controlBefore?.calls ? memory.controlBefore : memory.baseline, isOwnPast: true };
  if (isFix && !mostlyServes(reference.counts)) return unharmedPeers;
  const counts = sumOfCounts(control);
  const found = moreErrors(counts, reference.counts) ?? degradationOf(counts, reference, tolerated);
  const worse = found ? control.filter((each) => each.calls > 0 && staysWorse(found.outcome, each, reference)) : [];
  const isWorse = isAThird(worse);
  const failed = control.flatMap((consumer): Failure[] => {
    const { health } = consumer;
    if (health.kind !== 'failing' || health.seenIn === 'requests') return [];
    if (!observations.hasFailedAfter(consumer, deliveredAt - 1)) return [];
    return [{ consumer, why: `${consumer.name}: ${health.why}`, isCertain: true, seenIn: 'peers' }];
  });
  if (!isFix && isAThird(failed)) return { failures: failed, awaited: '', isWorse };
  if (!found || !isWorse) return unharmedPeers;
  const { outcome, why } = found;
  const lastedMs = observations.noteDegraded(`control group of ${name}`);
  const isWarm = (peer: ExaminedConsumer) => {
    const { ms, isExact } = observations.versionAge(peer.name);
    return !isExact || ms >= warmupMs;
  };
  const isCold = outcome === 'slowdown' && !worse.some(isWarm);
  if (outcome !== 'errors' && lastedMs < (isCold ? warmupMs : degradationMs))
    return {
      failures: [],
      awaited: `waiting to see whether this lasts: ${name} on the stable version: ${why}`,
      isWorse,
    };
  const failureOf = (consumer: ExaminedConsumer): Failure => ({
    consumer,
    why,
    isCertain: true,
    seenIn: 'peers',
    outcome,
    lastedMs,
  });
  return { failures: worse.map(failureOf), awaited: '', isWorse };
}

function moreErrors(now: CallCounts, before: CallCounts): Worsening | undefined {
  if (!exceeds(now, before, errorMargin)) return undefined;
  const why = `${now.errors} of ${now.calls} requests ${errorsText(now)}, against ${before.errors} of ${before.calls} before`;
  return { outcome: 'errors', why, extent: rateOf(now) - rateOf(before) };
}
