import { expect, it } from 'vitest';
import { hunksOf } from '../../src/programs/apply/change.js';
import { difference, diffText } from '../../src/terminal/output/diff-text.js';
import { FakeTerminal } from '../cli/fake-terminal.js';

const original = Array.from({ length: 60 }, (_, at) => `key${at}=1\n`).join('');
const edited = original.replace('key30=1', 'key30=2');
const crlf = (text: string) => text.replaceAll('\n', '\r\n');
const edit = ['-key30=1', '+key30=2'];
const toCrlf = '(line endings changed from LF to CRLF)';
const changed = (lines: string[]) => lines.filter((line) => /^[-+(]/.test(line));

function shown(before: string, after: string, interactive: boolean): string[] {
  const terminal = new FakeTerminal();
  terminal.interactive = interactive;
  return changed(diffText(difference(Buffer.from(before), Buffer.from(after)), terminal).split('\n'));
}

it.each([
  ['an edit on Windows', original, crlf(edited), [...edit, toCrlf]],
  ['one without a final newline', original, crlf(edited.trim()), [...edit, toCrlf]],
  ['one with a byte order mark', original, `\uFEFF${crlf(edited)}`, [...edit, toCrlf, '(a byte order mark was added)']],
  ['an edit of a file from Windows', crlf(original), edited, [...edit, '(line endings changed from CRLF to LF)']],
  ['a conversion', original, crlf(original), [toCrlf]],
])('shows %s as the changed value and a note', (_, before, after, expected) => {
  for (const interactive of [true, false]) expect(shown(before, after, interactive)).toEqual(expected);
  expect(changed(hunksOf(Buffer.from(before), Buffer.from(after)))).toEqual(expected);
});

it('keeps unchanged CRLF endings only in a pipe, for patch', () => {
  expect(shown(crlf(original), crlf(edited), true)).toEqual(edit);
  expect(shown(crlf(original), crlf(edited), false)).toEqual(edit.map((line) => `${line}\r`));
});
