/** Line-based edits and three-way merging. */
import { lineDiff } from '../../base/text/line-diff.js';

/** Replaces the old lines from `from` (zero-based) up to but excluding `to` with `lines`. */
export interface Edit {
  readonly from: number;
  readonly to: number;
  readonly lines: readonly string[];
  readonly by?: string;
  /**
   * Among repeated lines, an insertion or deletion has several positions with the same result. This is the range of all
   * of them, because the user may have meant any.
   */
  readonly reach?: Range;
}

interface Range {
  readonly from: number;
  readonly to: number;
}

/** A part of the old text, with each side's edits to it. */
export interface Hunk extends Range {
  readonly mine: readonly Edit[];
  readonly theirs: readonly Edit[];
  readonly conflicts: boolean;
}

/** A trailing newline yields an empty last line, so that removing it shows up as a change. */
export const linesOf = (text: string): string[] => text.split('\n');

export function editsOf(before: string, after: string, by?: string): Edit[] {
  const old = linesOf(before);
  const edits: Edit[] = [];
  let open: { from: number; to: number; lines: string[]; by?: string } | undefined;
  let position = 0;
  for (const { kind, line } of lineDiff(old, linesOf(after))) {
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
  return edits.map((edit, at) => ({
    ...edit,
    reach: reachOf(edit, old, { from: edits[at - 1]?.to ?? 0, to: edits[at + 1]?.from ?? old.length }),
  }));
}

function reachOf({ from, to, lines }: Edit, old: readonly string[], limit: Range): Range {
  if (to > from && lines.length > 0) return { from, to };
  const block = to > from ? old.slice(from, to) : lines;
  let [up, down] = [0, 0];
  while (from - up > limit.from && old[from - up - 1] === block.at(-1 - (up % block.length))) up++;
  while (to + down < limit.to && old[to + down] === block[down % block.length]) down++;
  return { from: from - up, to: to + down };
}

/** Counts changed lines. A replaced line counts once. */
export function changedLines(edits: readonly Edit[]): number {
  return edits.reduce((sum, { from, to, lines }) => sum + Math.max(to - from, lines.length), 0);
}

/** Merges two lists of edits. On conflict `mine` wins, and `overruled` lists the dropped edits from `theirs`. */
export function merged(mine: readonly Edit[], theirs: readonly Edit[]): { edits: Edit[]; overruled: Edit[] } {
  return resolved(hunksOf(mine, theirs));
}

export function resolved(hunks: readonly Hunk[]): ReturnType<typeof merged> {
  return {
    edits: hunks.flatMap(({ mine, theirs, conflicts }) => (conflicts || mine.length > 0 ? mine : theirs)),
    overruled: hunks.flatMap(({ theirs, conflicts }) => (conflicts ? theirs : [])),
  };
}

/**
 * Lines get their meaning from the lines before them, such as a section's header. So an edit that adds or removes lines
 * conflicts with any different edit that it touches. Only replacements are merged line by line.
 */
export function hunksOf(mine: readonly Edit[], theirs: readonly Edit[]): Hunk[] {
  const own = new Set(mine);
  return touching([...mine, ...theirs]).flatMap((group) => {
    const sides = [group.filter((edit) => own.has(edit)), group.filter((edit) => !own.has(edit))] as const;
    if (!group.every(({ from, to, lines }) => lines.length === to - from)) return hunkOf(...sides);
    const [left, right] = [byLine(sides[0]), byLine(sides[1])];
    const changed = [...new Set([...left.keys(), ...right.keys()])].sort((one, other) => one - other);
    return changed.map((line) => hunkOf(left.get(line) ?? [], right.get(line) ?? []));
  });
}

/** Groups the edits that have no unchanged line between them, in order. */
function touching(edits: readonly Edit[]): Edit[][] {
  const reach = (edit: Edit) => edit.reach ?? edit;
  const groups: Edit[][] = [];
  let end = -1;
  for (const edit of [...edits].sort((one, other) => reach(one).from - reach(other).from)) {
    if (reach(edit).from > end) groups.push([]);
    groups.at(-1)?.push(edit);
    end = Math.max(end, reach(edit).to);
  }
  return groups;
}

/** Splits replacements into single lines, so that a conflict in one line does not affect its neighbors. */
function byLine(edits: readonly Edit[]): Map<number, Edit[]> {
  const single = edits.flatMap(({ from, lines, by }) =>
    lines.map((line, i) => ({ from: from + i, to: from + i + 1, lines: [line], by })),
  );
  return new Map(single.map((edit) => [edit.from, [edit]]));
}

function hunkOf(mine: readonly Edit[], theirs: readonly Edit[]): Hunk {
  const effect = (edits: readonly Edit[]) => JSON.stringify(edits.map(({ from, to, lines }) => [from, to, lines]));
  const both = [...mine, ...theirs];
  return {
    from: Math.min(...both.map(({ from }) => from)),
    to: Math.max(...both.map(({ to }) => to)),
    mine,
    theirs,
    conflicts: mine.length > 0 && theirs.length > 0 && effect(mine) !== effect(theirs),
  };
}

export function applied(before: string, edits: readonly Edit[]): string {
  const old = linesOf(before);
  return editedLines(old, edits, { from: 0, to: old.length }).join('\n');
}

/** Returns a range of the old lines after applying the edits, which must lie within it. */
export function editedLines(old: readonly string[], edits: readonly Edit[], range: Range): string[] {
  const parts = edits.flatMap(({ from, lines }, i) => [old.slice(edits[i - 1]?.to ?? range.from, from), lines]);
  return [...parts, old.slice(edits.at(-1)?.to ?? range.from, range.to)].flat();
}
