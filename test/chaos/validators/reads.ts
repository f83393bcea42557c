/**
 * Validates linearizability, and "Reads" in docs/reference/guarantees.md. A linearizable read reflects every earlier
 * acknowledged write, a serializable read some earlier state, and a list a single revision.
 */
import type { Call, History, Version } from '../history.js';
import { checkDocuments } from './document-histories.js';
import type { Finding } from './finding.js';
import { markerOf, nameOf, RevisionLog } from './revision-log.js';

export function validateReads(history: History): Finding {
  const revisionLog = new RevisionLog(history.versions);
  const finding = checkDocuments(history, revisionLog, true);
  const { violations, checked } = finding;
  const begins = beginsOf(history.calls);
  const acknowledged = acknowledgedRevisions(history.calls);
  checked.serializable = 0;
  checked.lists = 0;
  for (const call of history.calls) {
    if (call.outcome !== 'ok') continue;
    if (call.request.kind === 'get') {
      if (call.request.serializable) checked.serializable++;
      for (const problem of problemsOfGet(call, revisionLog, begins)) violations.push(problem);
    } else if (call.request.kind === 'list') {
      checked.lists++;
      for (const problem of problemsOfList(call, revisionLog, acknowledged(call.begin))) violations.push(problem);
    }
  }
  return finding;
}

/** Returns the call time of each write, by its marker. */
function beginsOf(calls: readonly Call[]): ReadonlyMap<string, number> {
  const begins = new Map<string, number>();
  for (const { request, begin } of calls) {
    if (request.kind === 'put') begins.set(request.value, begin);
    if (request.kind === 'rollback') begins.set(request.mark, begin);
    if (request.kind === 'publish')
      for (const { value } of request.changes) if (value !== undefined) begins.set(value, begin);
  }
  return begins;
}

/** Returns a function that gives the highest revision acknowledged before a time. It may be called in any order. */
function acknowledgedRevisions(calls: readonly Call[]): (before: number) => number {
  const ends: number[] = [];
  const highest: number[] = [];
  for (const { end, revision } of calls
    .flatMap(({ end, outcome, answer, request }) =>
      outcome === 'ok' && request.kind !== 'get' && answer?.revision !== undefined
        ? [{ end, revision: answer.revision }]
        : [],
    )
    .sort((a, b) => a.end - b.end)) {
    ends.push(end);
    highest.push(Math.max(revision, highest[highest.length - 1] ?? 0));
  }
  return (before) => {
    let [low, high] = [0, ends.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((ends[middle] ?? 0) < before) low = middle + 1;
      else high = middle;
    }
    return highest[low - 1] ?? 0;
  };
}

/** Checks any single-document read. The linearizability checker covers the freshness of linearizable ones. */
function problemsOfGet(
  { request, answer, end, caller }: Call,
  revisionLog: RevisionLog,
  begins: ReadonlyMap<string, number>,
): string[] {
  if (request.kind !== 'get') return [];
  const { key, minRevision } = request;
  const [read] = answer?.documents ?? [];
  if (!read) {
    const least = minRevision === undefined ? undefined : revisionLog.at(key, minRevision);
    const absentLater = revisionLog.ofKey
      .get(key)
      ?.some(({ deleted, revision }) => deleted && revision >= (least?.revision ?? 0));
    return least === undefined || absentLater === true
      ? []
      : [`${caller} asked for revision ${minRevision} and did not find ${nameOf(least)}`];
  }
  if (!isThere(read, revisionLog)) return [`${caller} read ${nameOf(read)}, which never existed`];
  const begin = begins.get(markerOf(read));
  if (begin === undefined || begin > end) return [`${caller} read ${nameOf(read)} before it was written`];
  const least = minRevision === undefined ? undefined : revisionLog.at(key, minRevision);
  return least && least.version > read.version
    ? [`${caller} asked for revision ${minRevision} and read ${nameOf(read)}, older than ${nameOf(least)}`]
    : [];
}

function isThere(read: Version, revisionLog: RevisionLog): boolean {
  const kept = revisionLog.version(read.key, read.version);
  return kept !== undefined && !kept.deleted && kept.value === read.value && kept.revision === read.revision;
}

/** Checks that all pages together show one revision, which is no older than any earlier acknowledged write. */
function problemsOfList({ request, answer, caller }: Call, revisionLog: RevisionLog, least: number): string[] {
  if (request.kind !== 'list') return [];
  const revision = answer?.revision ?? 0;
  const problems =
    revision < least ? [`${caller} listed revision ${revision} after revision ${least} was acknowledged`] : [];
  const listed = new Map((answer?.documents ?? []).map((document) => [document.key, document]));
  for (const key of revisionLog.ofKey.keys()) {
    if (!key.startsWith(request.prefix)) continue;
    const expected = revisionLog.at(key, revision);
    const found = listed.get(key);
    listed.delete(key);
    const isLive = expected !== undefined && !expected.deleted;
    if (isLive !== (found !== undefined) || (found && found.version !== expected?.version))
      problems.push(
        `${caller} listed revision ${revision} with ${found ? nameOf(found) : `no ${key}`} where ${expected ? nameOf(expected) : 'nothing'} was expected`,
      );
  }
  for (const phantom of listed.values()) problems.push(`${caller} listed ${nameOf(phantom)}, which never existed`);
  return problems;
}
