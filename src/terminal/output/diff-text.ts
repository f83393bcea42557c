/** Formats the diff between two values. */
import { isUtf8 } from 'node:buffer';
import { asBuffer } from '../../base/bytes.js';
import { type DiffLine, lineDiff, lines, unified } from '../../base/text/line-diff.js';
import type { Terminal } from '../terminal.js';
import { type Color, paint } from './colors.js';
import { escapeControls } from './table.js';

export interface Difference {
  readonly differ: boolean;
  readonly binary: boolean;
  readonly lines: readonly DiffLine[];
}

const nothing: Uint8Array = new Uint8Array();
const colorOf: Readonly<Record<string, Color>> = { '+': 'green', '-': 'red', '@': 'cyan' };

export function difference(before = nothing, after = nothing): Difference {
  const binary = !isUtf8(before) || !isUtf8(after);
  const linesOf = (value: Uint8Array) => lines(asBuffer(value).toString());
  return {
    differ: Buffer.compare(before, after) !== 0,
    binary,
    lines: binary ? [] : lineDiff(linesOf(before), linesOf(after)),
  };
}

export function diffText(found: Difference, terminal: Terminal): string {
  const painted = diffLines(found).map((line) =>
    paint(shown(terminal.interactive ? bare(line) : line, terminal), colorOf[line.charAt(0)], terminal.colours),
  );
  return painted.join('\n') || '(no difference)';
}

/** Returns unified hunks. Changed line endings and a byte order mark get a note, so that they do not hide the edit. */
export function diffLines({ differ, binary, lines: exact }: Difference): string[] {
  if (!differ) return [];
  if (binary) return ['(binary values differ)'];
  const before = exact.flatMap(({ kind, line }) => (kind === 'added' ? [] : line));
  const after = exact.flatMap(({ kind, line }) => (kind === 'removed' ? [] : line));
  const notes = invisibleChanges(before, after);
  const output = [...unified(notes.length > 0 ? lineDiff(before.map(bare), after.map(bare)) : exact), ...notes];
  return output.length > 0 ? output : ['(only the trailing newline differs)'];
}

function invisibleChanges(before: readonly string[], after: readonly string[]): string[] {
  if (before.length === 0 || after.length === 0) return [];
  const [from, to] = [before, after].map(lineEndingsOf);
  const [hadMark, hasMark] = [before, after].map(([first = '']) => first.startsWith('\uFEFF'));
  return [
    ...(from === to ? [] : [`(line endings changed from ${from} to ${to})`]),
    ...(hadMark === hasMark ? [] : [`(a byte order mark was ${hasMark ? 'added' : 'removed'})`]),
  ];
}

function lineEndingsOf(text: readonly string[]): string {
  const isCrlf = (line: string) => line.endsWith('\r');
  if (!text.some(isCrlf)) return 'LF';
  // The last line may have no ending.
  return text.slice(0, -1).every(isCrlf) ? 'CRLF' : 'a mix of CRLF and LF';
}

function bare(line: string): string {
  return line.replace(/^\uFEFF|\r$/g, '');
}

/** Escapes control characters for a terminal. A pipe gets the line unchanged, so that `patch` can apply it. */
export function shown(line: string, { interactive }: Terminal): string {
  return interactive ? line.split('\t').map(escapeControls).join('\t') : line;
}
