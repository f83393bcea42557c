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
  const own = mine.flatMap(lineByLine);
  const kept: Edit[] = [];
  const overruled: Edit[] = [];
  let at = 0;
  for (const edit of theirs.flatMap(lineByLine)) {
    while ((own[at]?.to ?? edit.from) < edit.from) at++;
    // One may end just where this begins: then it is the next that could overlap.
    const near = own.slice(at, at + 2);
    if (near.some((other) => areAlike(other, edit))) continue;
    (near.some(({ from, to }) => from < edit.to && edit.from < to) ? overruled : kept).push(edit);
  }
  return { edits: [...kept, ...own].sort((one, other) => one.from - other.from || one.to - other.to), overruled };
}

/** So that a clash in one line does not take its neighbours along. */
function lineByLine(edit: Edit): Edit[] {
  const { from, to, lines, by } = edit;
  if (lines.length !== to - from) return [edit];
  return lines.map((line, i) => ({ from: from + i, to: from + i + 1, lines: [line], by }));
}

export function applied(before: string, edits: readonly Edit[]): string {
  const old = linesOf(before);
  const parts = edits.flatMap(({ from, lines }, i) => [old.slice(edits[i - 1]?.to ?? 0, from), lines]);
  return [...parts, old.slice(edits.at(-1)?.to ?? 0)].flat().join('\n');
}

function areAlike(one: Edit, other: Edit): boolean {
  return one.from === other.from && one.to === other.to && JSON.stringify(one.lines) === JSON.stringify(other.lines);
}
