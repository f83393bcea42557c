/** Formats entries of the timeline. */
import { byline } from '../base/documents/provenance.js';
import type { Change, Degradation } from '../client/index.js';
import { type Cell, table, time } from '../terminal/output/table.js';

const header = ['ID', 'TIME (UTC)', 'KIND', 'WHO', 'WHAT', 'WHY'];

export function changeTable(changes: readonly Change[]): string {
  return table(header, changes.map(rowOf));
}

export function whoOf(change: Change): string {
  return byline(change) || (change.automatic ? '(automatic)' : '(anonymous)');
}

function rowOf(change: Change): Cell[] {
  return [change.id, time(change.atMs), change.kind, whoOf(change), change.summary, change.reason];
}

export function degradationText(degradation: Degradation): string {
  const { namespace, service, sinceMs, usableBefore, usable, instances, candidates } = degradation;
  const state = `${namespace}/${service} got worse at ${time(sinceMs)}: ${usable} of ${instances} instances are usable, ${usableBefore} before.`;
  if (candidates.length === 0)
    return `${state}\nNo change to it or to the documents that it reads is known from shortly before.`;
  const rows = candidates.map(({ relation, change }) => {
    const summary = relation === 'name' ? `${change.summary} (named after the service)` : change.summary;
    return { ...change, summary };
  });
  return `${state}\nCandidates, which changed shortly before ("quorate changes ID" shows one):\n${changeTable(rows)}`;
}
