/** Merges two users' edits of a text, taking its format into account. */
import { applied, type Edit, editedLines, type Hunk, hunksOf, linesOf, resolved } from './edits.js';
import { lineAt, type Position } from './positions.js';
import type { Parser } from './syntax.js';

export interface TextMerge extends ReturnType<typeof resolved> {
  /** The merged text, with both sides of each conflict between markers. */
  readonly marked: string;
  /** The keys that both users have added, in different places. */
  readonly repeated: readonly string[];
}

/** The words differ from Git's, so that a text that merely contains Git's markers can be published. */
const markers = { start: '<<<<<<< your changes', middle: '======= their changes', end: '>>>>>>> end of conflict' };
const marker = new RegExp(`^[ \\t]*(?:${Object.values(markers).join('|')})`, 'm');

/** Returns undefined if the merge would repeat a key, and no single edit is the cause. */
export function mergeText(
  before: string,
  mine: readonly Edit[],
  theirs: readonly Edit[],
  parser: Parser | undefined,
): TextMerge | undefined {
  const byLines = hunksOf(mine, theirs);
  const text = applied(before, resolved(byLines).edits);
  const repeated = repeatedKeys(text, [applied(before, mine), applied(before, theirs)], parser);
  const lines = [...repeated.values()].flat().map((offset) => lineAt(text, offset) - 1);
  const hunks = withConflictsAt(lines, byLines);
  const result = resolved(hunks);
  if (repeated.size > 0 && result.overruled.length === 0) return undefined;
  return { ...result, marked: markedText(before, hunks), repeated: [...repeated.keys()].map((path) => path.slice(1)) };
}

/** Returns the line of the first conflict marker, counting from 1. */
export function markerLine(text: string): number | undefined {
  const offset = text.search(marker);
  return offset < 0 ? undefined : lineAt(text, offset);
}

/** Returns the offsets of each key that the merged text repeats more often than either side does. */
function repeatedKeys(text: string, sides: readonly string[], parser: Parser | undefined): Map<string, number[]> {
  const offsetsIn = (each: string) => {
    const byPath = new Map<string, Set<number>>();
    for (const { path, offset } of positionsIn(each, parser))
      byPath.set(path, (byPath.get(path) ?? new Set<number>()).add(offset));
    return byPath;
  };
  const known = sides.map(offsetsIn);
  const repeated = new Map<string, number[]>();
  for (const [path, offsets] of offsetsIn(text))
    if (offsets.size > Math.max(1, ...known.map((side) => side.get(path)?.size ?? 0))) repeated.set(path, [...offsets]);
  return repeated;
}

function positionsIn(text: string, parser: Parser | undefined): Position[] {
  try {
    return parser?.positions?.(text) ?? [];
  } catch {
    // The editor and the review report syntax errors.
    return [];
  }
}

/** Turns the other user's hunks into conflicts if they yield one of these zero-based lines of the merged text. */
function withConflictsAt(lines: readonly number[], hunks: readonly Hunk[]): Hunk[] {
  let shift = 0;
  return hunks.map((hunk) => {
    const start = hunk.from + shift;
    for (const edit of resolved([hunk]).edits) shift += edit.lines.length - (edit.to - edit.from);
    const isCause = hunk.mine.length === 0 && lines.some((line) => start <= line && line < hunk.to + shift);
    return isCause ? { ...hunk, conflicts: true } : hunk;
  });
}

function markedText(before: string, hunks: readonly Hunk[]): string {
  const old = linesOf(before);
  const edits = hunks.flatMap((hunk) => {
    if (!hunk.conflicts) return resolved([hunk]).edits;
    const [mine, theirs] = [editedLines(old, hunk.mine, hunk), editedLines(old, hunk.theirs, hunk)];
    return { from: hunk.from, to: hunk.to, lines: [markers.start, ...mine, markers.middle, ...theirs, markers.end] };
  });
  return applied(before, edits);
}
