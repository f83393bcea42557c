/**
 * Validates conditional publications of several documents. If one succeeded, all its conditions held at the previous
 * revision. If one was rejected, a condition failed at some revision at which it could have run.
 */
import type { Call, Precondition } from '../history.js';
import type { RevisionLog } from './revision-log.js';

/** Returns how many publications with conditions were checked. */
export function checkConditions(calls: readonly Call[], revisionLog: RevisionLog, violations: string[]): number {
  const revisionsAround = acknowledgedAround(calls);
  let checked = 0;
  for (const call of calls) {
    const { request, outcome, reason, answer, caller } = call;
    if (request.kind !== 'publish') continue;
    const conditions: Precondition[] = [...(request.preconditions ?? [])];
    for (const { key, ifVersion } of request.changes)
      if (ifVersion !== undefined) conditions.push({ key, version: ifVersion });
    const unmetAt = (revision: number) =>
      conditions.find(({ key, version }) => revisionLog.currentVersion(key, revision) !== version);
    if (outcome === 'ok' && answer?.revision !== undefined) {
      if (conditions.length > 0) checked++;
      const unmet = unmetAt(answer.revision - 1);
      if (unmet)
        violations.push(
          `revision ${answer.revision} was published by ${caller} on the condition that ${unmet.key} has version ${unmet.version}, but it had ${revisionLog.currentVersion(unmet.key, answer.revision - 1)}`,
        );
    } else if (outcome === 'refused' && reason === 'VERSION_MISMATCH') {
      checked++;
      const [from, to] = revisionsAround(call);
      const tried = [from, ...revisionLog.between(from, to).map(({ revision }) => revision)];
      if (tried.every((revision) => unmetAt(revision) === undefined))
        violations.push(
          `a publication of ${caller} was rejected although its conditions held from revision ${from} to ${to}: ${JSON.stringify(conditions)}`,
        );
    }
  }
  return checked;
}

/** Returns, for a call, the range of revisions at which it could have run, given the writes before and after it. */
function acknowledgedAround(calls: readonly Call[]): (call: Call) => readonly [number, number] {
  const writes = calls.flatMap(({ request, outcome, answer, begin, end }) =>
    outcome === 'ok' && request.kind !== 'get' && request.kind !== 'list' && answer?.revision !== undefined
      ? [{ begin, end, revision: answer.revision }]
      : [],
  );
  return ({ begin, end }) => {
    let [from, to] = [0, Number.POSITIVE_INFINITY];
    for (const write of writes) {
      if (write.end < begin) from = Math.max(from, write.revision);
      if (write.begin > end) to = Math.min(to, write.revision - 1);
    }
    return [from, to];
  };
}
