/** Formats entries of the timeline. */
import { byRole } from '../base/candidate-roles.js';
import { groupTitle, inGroups } from '../base/change-groups.js';
import { byline, shortCommit } from '../base/documents/provenance.js';
import type { CandidateChange, Change, Degradation } from '../client/index.js';
import { type Cell, table, time } from '../terminal/output/table.js';

const header = ['ID', 'TIME (UTC)', 'KIND', 'WHO', 'WHAT', 'WHY'];

export function changeTable(changes: readonly Change[]): string {
  return table(header, inGroups(changes).flatMap(rowsOf));
}

export function whoOf(change: Change): string {
  return byline(change) || (change.automatic ? '(automatic)' : '(anonymous)');
}

/** Returns "1a2b3c4d5e6f by Ann: Raise the limits", or as much of that as is known. */
export function commitText({ commit, commitAuthor, subject }: Change): string {
  return commit && `${shortCommit(commit)}${commitAuthor ? ` by ${commitAuthor}` : ''}${subject ? `: ${subject}` : ''}`;
}

/** The summary, with a mark if the entry has been undone. */
export function whatOf({ summary, undoneBy }: Change): string {
  return undoneBy ? `${summary} (undone by ${undoneBy})` : summary;
}

function whyOf(change: Change): string {
  const { reason, override, commit } = change;
  const parts = [
    reason !== change.subject && reason,
    override && `override: ${override}`,
    commit && `commit ${commitText(change)}`,
  ];
  return parts.filter(Boolean).join('; ');
}

/** Returns the command that undoes the whole change, or '' if none of these entries of it can be undone. */
export function undoCommandOf(entries: readonly Pick<Change, 'id' | 'undoable' | 'undoneBy'>[]): string {
  const entry = entries.find(({ undoable, undoneBy }) => undoable && !undoneBy);
  return entry ? `quorate undo ${entry.id} --whole` : '';
}

/** A change with several entries gets a heading, with the ID of its first row. */
function rowsOf(entries: readonly [Change, ...Change[]]): Cell[][] {
  const [first] = entries;
  const { groupSize } = first;
  const row = (each: Change, kind: string, what: string, why: string) => [
    each.id,
    time(each.atMs),
    kind,
    whoOf(each),
    what,
    why,
  ];
  const command = undoCommandOf(entries);
  if (entries.length === 1) {
    const part = groupSize > 1 ? ` (${groupTitle(1, groupSize)}${command && `; ${command}`})` : '';
    return [row(first, first.kind, whatOf(first) + part, whyOf(first))];
  }
  const why = entries.map(whyOf).find(Boolean) ?? '';
  return [
    row(first, 'change', `${groupTitle(entries.length, groupSize)}${command && ` (${command})`}:`, why),
    ...entries.map((each) => row(each, `  ${each.kind}`, `  ${whatOf(each)}`, whyOf(each) === why ? '' : whyOf(each))),
  ];
}

export function degradationText(degradation: Degradation): string {
  const { namespace, service, sinceMs, usableBefore, usable, instances, removed, candidates } = degradation;
  const state = removed
    ? `${namespace}/${service} was removed at ${time(sinceMs)}: its instances were drained or deregistered (${usableBefore} usable before).`
    : `${namespace}/${service} has been degraded since ${time(sinceMs)}: ${usable} of ${instances} instances are usable (${usableBefore} before).`;
  const { causes, responses } = byRole(candidates);
  return [
    state,
    causes.length === 0
      ? 'No possible cause found: no recent change to the service or its configuration is recorded.'
      : `Possible causes (changes made shortly before; "quorate changes ID" shows one):\n${candidateTable(causes)}`,
    ...(responses.length > 0 ? [`Responses (undos and drains since then):\n${candidateTable(responses)}`] : []),
  ].join('\n');
}

function candidateTable(candidates: readonly CandidateChange[]): string {
  return changeTable(
    candidates.map(({ relation, role, change }) => {
      const notes = [
        relation === 'name' && 'probably used by this service',
        role === 'later' && 'after the incident started',
      ].filter(Boolean);
      return notes.length > 0 ? { ...change, summary: `${change.summary} (${notes.join('; ')})` } : change;
    }),
  );
}
