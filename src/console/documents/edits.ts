/** What was changed in a text, and two people's changes together: a three-way merge by lines. */
import { lineDiff } from '../../base/line-diff.js';

/** The lines `from` up to `to` of the old text, counted from 0, become `lines`. */
export interface Edit {
  readonly from: number;
  readonly to: number;
  readonly lines: readonly string[];
  readonly by?: string;
}

/** A newline at the end begins an empty last line, so that its loss is a change like any other. */
export const linesOf = (text: string): string[] => text.split('\n');

export function editsOf(before: string, after: string, by?: string): Edit[] {
  const edits: Edit[] = [];
  let open: { from: number; to: number; lines: string[]; by?: string } | undefined;
  let position = 0;
  for (const { kind, line } of lineDiff(linesOf(before), linesOf(after))) {
    if (kind === 'same') {
      open = undefined;
      position++;
      continue;
    }
    if (!open) {
      open = { from: position, to: position, lines: [], by };
      edits.push(open);
    }
    if (kind === 'added') open.lines.push(line);
    else open.to = ++position;
  }
  return edits;
}

/** A line that replaces another one counts once. */
export function changedLines(edits: readonly Edit[]): number {
  return edits.reduce((sum, { from, to, lines }) => sum + Math.max(to - from, lines.length), 0);
}

/** The edits of both in order. Where both changed the same lines mine count; `overruled` are those of theirs that are lost by it. */
export function merged(mine: readonly Edit[], theirs: readonly Edit[]): { edits: Edit[]; overruled: Edit[] } {
  const edits = [...mine];
  const overruled: Edit[] = [];
  for (const edit of theirs) {
    const rival = mine.find(({ from, to }) => from === edit.from || (from < edit.to && edit.from < to));
    if (!rival) edits.push(edit);
    else if (!areAlike(rival, edit)) overruled.push(edit);
  }
  return { edits: edits.sort((one, other) => one.from - other.from), overruled };
}

export function applied(before: string, edits: readonly Edit[]): string {
  const old = linesOf(before);
  const parts = edits.flatMap(({ from, lines }, i) => [old.slice(edits[i - 1]?.to ?? 0, from), lines]);
  return [...parts, old.slice(edits.at(-1)?.to ?? 0)].flat().join('\n');
}

function areAlike(one: Edit, other: Edit): boolean {
  return one.from === other.from && one.to === other.to && JSON.stringify(one.lines) === JSON.stringify(other.lines);
}
