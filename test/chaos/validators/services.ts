/**
 * Validates self-preservation and drains as consumers see them ("Leases and registrations" in
 * docs/reference/guarantees.md, and "The three promises" in docs/internals/guarantees.md).
 */
import { acknowledgedWrites, longestGap } from '../gaps.js';
import type { Call, Cut, Fault, History, Look } from '../history.js';
import { fleet, fleetTtlMs, flock, flockSize, flockTtlMs } from '../traffic/services.js';
import type { Finding } from './finding.js';

/** The allowance for delivery to a consumer, on a host that also runs the load. */
const deliveryMs = 1_000;
/** After a longer outage, the cluster takes the instances that do not renew for a deployment that it has missed. */
const outageMs = 2_000;

export function validateServices(history: History): Finding {
  const violations: string[] = [];
  const looks = new Map<string, Look[]>();
  for (const look of history.looks) {
    const list = looks.get(look.consumer);
    if (list) list.push(look);
    else looks.set(look.consumer, [look]);
  }
  const checked = { consumers: looks.size, looks: history.looks.length, drains: 0, suspects: 0, cuts: 0 };
  for (const call of history.calls) if (isComplete(call)) checked.drains += checkDrain(call, looks, violations);
  const acknowledged = acknowledgedWrites(history);
  const outages = history.faults.filter((fault) => longestGap(acknowledged, fault, fault.end) > outageMs);
  const excused = { lostInstances: 0, suspectInstances: 0 };
  for (const list of looks.values())
    checked.suspects += checkSelfPreservation(list, history, outages, violations, excused);
  checked.cuts = history.cuts.filter(({ held }) => held).length;
  return { violations, checked, excused };
}

/** Whether the call is a drain that every subscriber acknowledged, with all members reachable. */
function isComplete({ request, outcome, answer }: Call): boolean {
  return (
    request.kind === 'drain' && outcome === 'ok' && answer?.missing?.length === 0 && answer.silentMembers?.length === 0
  );
}

/** Checks that every consumer that watched the service throughout the drain has seen it by the time it returns. */
function checkDrain(
  { request, answer, begin, end }: Call,
  looks: ReadonlyMap<string, Look[]>,
  violations: string[],
): number {
  if (request.kind !== 'drain') return 0;
  for (const [consumer, list] of looks) {
    const last = list.findLast(({ at }) => at <= end);
    if (!last || last.ended || last.service !== request.service || (list[0]?.at ?? end) > begin) continue;
    const known = last.instances.find(({ id }) => id === request.id);
    if (known && known.revision < (answer?.revision ?? 0))
      violations.push(
        `the drain of ${request.id} reported that all ${answer?.subscribers} subscribers acknowledged, but ${consumer} has it ${known.status} as of revision ${known.revision}, not ${answer?.revision}`,
      );
  }
  return 1;
}

/**
 * Returns the time until which some flock instances may not have renewed since an outage. Each new leader extends their
 * leases, so they can expire at any time before they register again.
 */
function unrenewedUntil({ end }: Fault, cuts: readonly Cut[]): number {
  const renewed = end + flockTtlMs;
  return Math.max(renewed, ...cuts.filter(({ begin }) => begin < renewed).map((cut) => cut.end));
}

/**
 * Checks that `flock` loses most of its instances only if they have not renewed since an outage, and that no `fleet`
 * instance is suspect while the cluster is healthy. Returns the number of suspects seen.
 */
function checkSelfPreservation(
  list: readonly Look[],
  { faults, cuts }: History,
  outages: readonly Fault[],
  violations: string[],
  excused: Record<'lostInstances' | 'suspectInstances', number>,
): number {
  let suspects = 0;
  let complete = false;
  /** Whether the consumer has had all instances since its last excused loss, which may span many lists. */
  let hasRecovered = false;
  for (const { consumer, service, at, instances } of list) {
    const held = instances.filter(({ health }) => health === 'SUSPECT');
    suspects += held.length;
    const isAfterOutage = outages.some((outage) => at > outage.begin && at < unrenewedUntil(outage, cuts) + deliveryMs);
    complete = instances.length >= flockSize || (complete && !isAfterOutage);
    hasRecovered ||= complete;
    if (service === flock && instances.length * 2 < flockSize) {
      if (complete) violations.push(`${consumer} saw ${instances.length} of ${flockSize} left`);
      else if (hasRecovered) excused.lostInstances++;
      hasRecovered = false;
    }
    const since = at - fleetTtlMs - deliveryMs;
    const healthy = faults.every(({ begin, end }) => end < since || begin > at);
    if (service !== fleet || held.length === 0) continue;
    if (!healthy) excused.suspectInstances++;
    else violations.push(`${consumer} saw ${held.map(({ id }) => id).join()} suspect on a healthy cluster`);
  }
  return suspects;
}
