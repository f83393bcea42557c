/** Builds the rows of a diff: the changed lines and a few lines of context. */
import { type Edit, linesOf } from './edits.js';

export interface DiffRow {
  readonly kind: 'same' | 'was' | 'now' | 'gap';
  readonly text: string;
  /** The line's numbers in the old and the new text. */
  readonly before?: number;
  readonly after?: number;
  /** The corresponding line on the other side of the diff. */
  readonly counterpart?: string;
  readonly by?: string;
}

const context = 3;

export function diffRows(before: string, edits: readonly Edit[]): DiffRow[] {
  const old = linesOf(before);
  const end = old.at(-1) === '' ? old.length - 1 : old.length;
  const rows: DiffRow[] = [];
  let shift = 0;
  let shown = 0;
  const keep = (from: number, to: number) => {
    for (shown = from; shown < to; shown++)
      rows.push({ kind: 'same', text: old[shown] ?? '', before: shown + 1, after: shown + shift + 1 });
  };
  edits.forEach(({ from, to, lines, by }, n) => {
    if (n > 0 && from - context > shown) rows.push({ kind: 'gap', text: '' });
    keep(Math.max(shown, from - context), from);
    const gone = before === '' ? [] : old.slice(from, to);
    for (const [i, text] of gone.entries())
      rows.push({ kind: 'was', text, before: from + i + 1, counterpart: lines[i], ...(i >= lines.length && { by }) });
    for (const [i, text] of lines.entries())
      rows.push({ kind: 'now', text, after: from + shift + i + 1, counterpart: gone[i], by });
    shift += lines.length - (to - from);
    keep(to, Math.min(to + context, edits[n + 1]?.from ?? end));
  });
  return rows;
}

const wordCharacter = /[\p{L}\p{N}\p{Cs}]/u;

/** Splits a line into common prefix, differing part and common suffix, without splitting words. */
export function differingPart(line: string, counterpart: string): [string, string, string] {
  const shortest = Math.min(line.length, counterpart.length);
  let head = 0;
  let tail = 0;
  while (head < shortest && line[head] === counterpart[head]) head++;
  while (tail < shortest - head && line.at(-1 - tail) === counterpart.at(-1 - tail)) tail++;
  while (head > 0 && wordCharacter.test(line.charAt(head - 1))) head--;
  while (tail > 0 && wordCharacter.test(line.charAt(line.length - tail))) tail--;
  return [line.slice(0, head), line.slice(head, line.length - tail), line.slice(line.length - tail)];
}
