/**
 * Validates "The core" in docs/internals/guarantees.md and "Writes" in docs/reference/guarantees.md: writes are durable
 * once acknowledged, applied at most once, atomic, and ordered consistently with real time.
 */
import type { Call, Change, History, Version } from '../history.js';
import { checkConditions } from './conditions.js';
import { checkDocuments } from './document-histories.js';
import type { Finding } from './finding.js';
import { markerOf, nameOf, RevisionLog } from './revision-log.js';
import { checkRollbacks } from './rollbacks.js';

export function validateWrites(history: History): Finding {
  const revisionLog = new RevisionLog(history.versions);
  const finding = checkDocuments(history, revisionLog, false);
  const { violations, checked } = finding;
  checkVersions(revisionLog, violations);
  const writes = history.calls.flatMap((call): Write[] => {
    const { request } = call;
    if (request.kind === 'put' || request.kind === 'delete') return [{ call, changes: [request] }];
    // A rollback is identified by its marker. Its value is validated separately.
    if (request.kind === 'rollback') return [{ call, changes: [{ ...request, value: request.mark }] }];
    return request.kind === 'publish' ? [{ call, changes: request.changes }] : [];
  });
  checked.writes = writes.length;
  checked.acknowledged = writes.filter(({ call }) => call.outcome === 'ok').length;
  checkAcknowledged(writes, revisionLog, violations);
  checkOrigins(writes, revisionLog, violations);
  checkAtomic(writes, revisionLog, violations);
  checked.rollbacks = checkRollbacks(history.calls, revisionLog, violations);
  checked.conditions = checkConditions(history.calls, revisionLog, violations);
  checkOrder(history.calls, violations);
  return finding;
}

interface Write {
  readonly call: Call;
  readonly changes: readonly Change[];
}

/** Checks that a document's versions count from 1 without gaps, at increasing revisions. */
function checkVersions(revisionLog: RevisionLog, violations: string[]): void {
  for (const versions of revisionLog.ofKey.values()) {
    versions.forEach((version, i) => {
      if (version.version !== i + 1) violations.push(`${nameOf(version)} is number ${i + 1} in the order of revisions`);
      if (version.revision === versions[i - 1]?.revision)
        violations.push(`${nameOf(version)} shares its revision with the one before`);
    });
  }
}

/** Checks that every acknowledged write is present with its acknowledged version, revision and value. */
function checkAcknowledged(writes: readonly Write[], revisionLog: RevisionLog, violations: string[]): void {
  for (const { call, changes } of writes) {
    if (call.outcome !== 'ok') continue;
    changes.forEach(({ key, value }, i) => {
      const version = call.answer?.versions?.[i] ?? 0;
      const found = revisionLog.version(key, version);
      const told = `${key} version ${version} (${value ?? 'deleted'}, revision ${call.answer?.revision})`;
      if (!found) violations.push(`${told} was acknowledged to ${call.caller} and is lost`);
      else if (
        found.revision !== call.answer?.revision ||
        found.deleted !== (value === undefined) ||
        (value !== undefined && value !== markerOf(found))
      )
        violations.push(`${told} was acknowledged to ${call.caller}, but there is ${nameOf(found)}`);
    });
  }
}

/** Checks that every version comes from a call that could have made it, and that no call was applied twice. */
function checkOrigins(writes: readonly Write[], revisionLog: RevisionLog, violations: string[]): void {
  const called = new Set<string>();
  const rejected = new Set<string>();
  const deletions = new Map<string, number>();
  for (const { call, changes } of writes) {
    for (const { key, value } of changes) {
      if (value === undefined) {
        if (call.outcome !== 'refused') deletions.set(key, (deletions.get(key) ?? 0) + 1);
      } else (call.outcome === 'refused' ? rejected : called).add(`${key} ${value}`);
    }
  }
  for (const [value, versions] of revisionLog.byMarker) {
    if (versions.length > 1) violations.push(`applied more than once: ${versions.map(nameOf).join(', ')}`);
    for (const version of versions) {
      const origin = `${version.key} ${value}`;
      if (rejected.has(origin)) violations.push(`${nameOf(version)} exists although the call was rejected`);
      else if (!called.has(origin)) violations.push(`${nameOf(version)} was never written by any call`);
    }
  }
  for (const [key, versions] of revisionLog.ofKey) {
    const deleted = versions.filter((version) => version.deleted).length;
    const most = deletions.get(key) ?? 0;
    if (deleted > most) violations.push(`${key} was deleted ${deleted} times by ${most} calls`);
  }
}

/**
 * Checks that a publication is applied in one revision or not at all, and that a revision has the changes of only one
 * call.
 */
function checkAtomic(writes: readonly Write[], revisionLog: RevisionLog, violations: string[]): void {
  const makers = new Map<string, Write>();
  for (const write of writes) {
    const { call, changes } = write;
    for (const { value } of changes) if (value !== undefined) makers.set(value, write);
    if (call.request.kind !== 'publish') continue;
    const signed = changes.map(({ key, value }) =>
      value === undefined ? undefined : revisionLog.byMarker.get(value)?.find((version) => version.key === key),
    );
    const revision = signed.find((version) => version !== undefined)?.revision;
    const made = changes.map(({ key, value }, i) =>
      value === undefined
        ? revisionLog.ofRevision.get(revision ?? 0)?.find((version) => version.key === key && version.deleted)
        : signed[i],
    );
    if (revision !== undefined && made.some((version) => version?.revision !== revision))
      violations.push(
        `a publication of ${call.caller} is torn: ${made.map((version) => (version ? nameOf(version) : 'nothing')).join(', ')}`,
      );
  }
  for (const { revision, versions } of revisionLog.revisions) {
    if (versions.length === 1) continue;
    const signed = versions.find(({ deleted }) => !deleted);
    const maker = signed && makers.get(markerOf(signed));
    const isOfMaker = (version: Version) =>
      version.deleted
        ? maker?.changes.some(({ key, value }) => key === version.key && value === undefined)
        : makers.get(markerOf(version)) === maker;
    if (!versions.every(isOfMaker))
      violations.push(`revision ${revision} has changes of several calls: ${versions.map(nameOf).join(', ')}`);
  }
}

/**
 * Checks that a write sent after another was acknowledged has a higher revision. This includes registrations, which
 * share the key space.
 */
function checkOrder(calls: readonly Call[], violations: string[]): void {
  const acknowledged = calls.flatMap(({ begin, end, outcome, answer, caller, request }) => {
    const revision = answer?.revision;
    const mutates = request.kind !== 'get' && request.kind !== 'list' && request.kind !== 'instances';
    return outcome === 'ok' && mutates && revision !== undefined ? [{ begin, end, revision, caller }] : [];
  });
  const byEnd = [...acknowledged].sort((a, b) => a.end - b.end);
  let highest: (typeof acknowledged)[number] | undefined;
  let i = 0;
  for (const write of acknowledged.sort((a, b) => a.begin - b.begin)) {
    for (let next = byEnd[i]; next !== undefined && next.end < write.begin; next = byEnd[++i])
      if (!highest || next.revision > highest.revision) highest = next;
    if (highest && highest.revision >= write.revision)
      violations.push(
        `revision ${write.revision} was given to ${write.caller}, whose call began after revision ${highest.revision} was acknowledged to ${highest.caller}`,
      );
  }
}
