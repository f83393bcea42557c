import { describe, expect, test } from 'vitest';
import { readLines } from '../../../src/cli/lines/read-lines.js';
import { certain, savedAs } from '../../support/saved-as.js';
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

describe.each(certain)('lines in %s', (encoding) => {
  test.each(['\n', '\r\n'])('are the same with the line end %j, at the end of the file or not', async (end) => {
    expect(await linesOf(savedAs(encoding, lines.join(end)))).toEqual(lines);
    expect(await linesOf(savedAs(encoding, lines.join(end) + end))).toEqual(lines);
    expect(await linesOf(savedAs(encoding, lines.join(end)), new SlowTerminal())).toEqual(lines);
  });
});

test('a file of a Mac of old has lines, too', async () => {
  expect(await linesOf(savedAs('UTF-8', lines.join('\r')))).toEqual(lines);
});

test('nothing has no lines', async () => {
  expect(await linesOf(Buffer.alloc(0))).toEqual([]);
});

test.each(['Windows-1252', 'UTF-16LE', 'UTF-16BE'] as const)(
  '%s without a mark is refused by its name',
  async (encoding) => {
    await expect(linesOf(savedAs(encoding, `{"key":"ü"}\n{}`))).rejects.toThrow(
      `line 1 of standard input is not UTF-8 but seems to be ${encoding}`,
    );
  },
);
