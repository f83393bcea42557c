/** What "Leases and registrations" of docs/internals/guarantees.md says of the guard and of drains, as consumers of services see it. */
import type { Call, History, Look } from '../history.js';
import { fleet, fleetTtlMs, flock, flockSize } from '../traffic/services.js';
import type { Finding } from './finding.js';

/** On its way to a consumer, on a machine that also runs the load. */
const tellingMs = 1_000;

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
  for (const list of looks.values()) checked.suspects += checkGuard(list, history, violations);
  checked.cuts = history.cuts.filter(({ held }) => held).length;
  return { violations, checked };
}

/** A drain that says that nobody is missing and that all is known. */
function isComplete({ request, outcome, answer }: Call): boolean {
  return (
    request.kind === 'drain' && outcome === 'ok' && answer?.missing?.length === 0 && answer.silentMembers?.length === 0
  );
}

/** Nobody who followed the service before the drain and still does would call the instance when it is over. */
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
        `the drain of ${request.id} said that nobody of ${answer?.subscribers} is missing, and ${consumer} knows it ${known.status} as of revision ${known.revision}, not ${answer?.revision}`,
      );
  }
  return 1;
}

/** A flock is never emptied; of a fleet whose owners live nobody is suspect while the cluster is healthy. @returns suspects seen */
function checkGuard(list: readonly Look[], { faults }: History, violations: string[]): number {
  let suspects = 0;
  let complete = false;
  for (const { consumer, service, at, instances } of list) {
    const held = instances.filter(({ health }) => health === 'SUSPECT');
    suspects += held.length;
    complete ||= instances.length >= flockSize;
    if (service === flock && complete && instances.length * 2 < flockSize)
      violations.push(`${consumer} saw ${instances.length} of ${flockSize} left`);
    const since = at - fleetTtlMs - tellingMs;
    const healthy = faults.every(({ begin, end }) => end < since || begin > at);
    if (service === fleet && held.length > 0 && healthy)
      violations.push(`${consumer} saw ${held.map(({ id }) => id).join()} suspect on a healthy cluster`);
  }
  return suspects;
}
