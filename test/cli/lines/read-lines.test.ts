import { describe, expect, test } from 'vitest';
import { readLines } from '../../../src/cli/lines/read-lines.js';
import { savedAs, unambiguousEncodings } from '../../support/saved-as.js';
import { FakeTerminal } from '../fake-terminal.js';

class SlowTerminal extends FakeTerminal {
  override async *openInput(): AsyncGenerator<Uint8Array> {
    for (const byte of Buffer.from(this.input)) yield Uint8Array.of(byte);
  }
}

async function linesOf(input: Uint8Array, terminal: FakeTerminal = new FakeTerminal()): Promise<string[]> {
  terminal.input = input;
  const lines: string[] = [];
  for await (const line of readLines('-', terminal)) lines.push(line);
  return lines;
}

const lines = ['{"key":"größe","value":"10 €"}', '', '{"key":"b","value":"two\u2028lines"}'];

describe.each(unambiguousEncodings)('lines in %s', (encoding) => {
  test.each(['\n', '\r\n'])('are read with the line ending %j, with or without a final one', async (end) => {
    expect(await linesOf(savedAs(encoding, lines.join(end)))).toEqual(lines);
    expect(await linesOf(savedAs(encoding, lines.join(end) + end))).toEqual(lines);
    expect(await linesOf(savedAs(encoding, lines.join(end)), new SlowTerminal())).toEqual(lines);
  });
});

test('reads classic Mac OS line endings', async () => {
  expect(await linesOf(savedAs('UTF-8', lines.join('\r')))).toEqual(lines);
});

test('reads no lines from empty input', async () => {
  expect(await linesOf(Buffer.alloc(0))).toEqual([]);
});

test.each(['Windows-1252', 'UTF-16LE', 'UTF-16BE'] as const)(
  'rejects %s without a BOM and names --encoding',
  async (encoding) => {
    await expect(linesOf(savedAs(encoding, `{"key":"ü"}\n{}`))).rejects.toThrow(
      'line 1 of standard input is not valid utf-8 text: specify its encoding with --encoding',
    );
  },
);

test.each([
  ['utf-8', Buffer.from('a\nb\n\xff\nc', 'latin1')],
  ['utf-8', Buffer.from('a\nb\n\xc3', 'latin1')],
  ['utf-16le', savedAs('UTF-16LE with a mark', 'a\nb\n\ud800c\n')],
  ['utf-16be', savedAs('UTF-16BE with a mark', 'a\nb\nc').subarray(0, -1)],
])('names the line that is not valid %s', async (encoding, input) => {
  await expect(linesOf(input)).rejects.toThrow(`line 3 of standard input is not valid ${encoding} text`);
});

test('reads UTF-16 whose characters contain the byte of LF', async () => {
  const tricky = ['上\u0100\u0a05', '\u0a00a'];
  for (const encoding of unambiguousEncodings)
    expect(await linesOf(savedAs(encoding, tricky.join('\n')))).toEqual(tricky);
});
