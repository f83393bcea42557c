import { expect, test } from 'vitest';
import { decodeTextFile, strangeEncoding } from '../../../src/base/system/text-file.js';
import { toUtf8 } from '../../../src/terminal/files/to-utf8.js';
import { savedAs } from '../../support/saved-as.js';

const text = 'größe: 10 €\r\nname: café\r\n';
const inBytes = (value: string | Uint8Array) => Buffer.from(value).toString('hex');

test.each(['UTF-8', 'UTF-8 with a mark', 'UTF-16LE with a mark', 'UTF-16BE with a mark'] as const)(
  'decodes text in %s',
  (encoding) => {
    expect(decodeTextFile(savedAs(encoding, text))).toEqual({ text, problem: undefined });
    expect(inBytes(toUtf8('it', savedAs(encoding, text)))).toBe(inBytes(text));
  },
);

test.each(['UTF-16LE', 'UTF-16BE', 'Windows-1252'] as const)(
  'reports text in %s as a problem, and converts it only if given the encoding',
  (encoding) => {
    const bytes = savedAs(encoding, text);
    expect(decodeTextFile(bytes).problem).toBe('is not UTF-8: save it as UTF-8');
    expect(strangeEncoding(bytes, true)).toBe('is not UTF-8 text');
    expect(() => toUtf8('it', bytes)).toThrow('it is not valid utf-8 text: specify its encoding with --encoding');
    expect(inBytes(toUtf8('it', bytes, encoding.toLowerCase()))).toBe(inBytes(text));
  },
);

test('rejects ASCII in UTF-16 without a mark, although it is valid UTF-8', () => {
  const bytes = savedAs('UTF-16BE', 'a=1');
  expect(decodeTextFile(bytes).problem).toBe('is not UTF-8 text (it has NUL bytes): save it as UTF-8');
  expect(() => toUtf8('it', bytes)).toThrow('--encoding');
  expect(() => toUtf8('it', bytes, 'utf-16')).toThrow('specify --encoding utf-16le or utf-16be');
});

test.each([
  ['half a character', 'fffe610062'],
  ['a lone surrogate', 'fffe610000d86200'],
])('reports UTF-16 with %s', (_name, hex) => {
  expect(decodeTextFile(Buffer.from(hex, 'hex')).problem).toBe('is not UTF-16LE: save it as UTF-8');
  expect(() => toUtf8('it', Buffer.from(hex, 'hex'))).toThrow('it is not valid utf-16le text');
});

test('reads UTF-8 that has a NUL in a value', () => {
  expect(decodeTextFile(Buffer.from('a=1\0'))).toEqual({ text: 'a=1\0', problem: undefined });
});

test('a byte order mark overrides the given encoding', () => {
  for (const given of ['gbk', 'utf-16', 'utf-16le'])
    expect(inBytes(toUtf8('it', savedAs('UTF-16BE with a mark', text), given))).toBe(inBytes(text));
});

// Node's own TextDecoder gets each of these wrong in some version.
test('follows the Encoding Standard', () => {
  const converted = (hex: string, encoding: string) =>
    Buffer.from(toUtf8('it', Buffer.from(hex, 'hex'), encoding)).toString();
  expect(converted('809394', 'windows-1252')).toBe('€“”');
  expect(converted('8141', 'euc-kr')).toBe('갂');
  expect(() => converted('61ff', 'gbk')).toThrow('not valid gbk');
  expect(() => converted('6181', 'windows-1252')).toThrow('not valid windows-1252');
});

test('warns about text in another encoding, but not about binary data, and converts neither', () => {
  const png = Buffer.from('89504e470d0a1a0a0000000d49484452', 'hex');
  expect(strangeEncoding(savedAs('Windows-1252', text))).toBe('is not UTF-8 text');
  expect(strangeEncoding(savedAs('UTF-16LE with a mark', text))).toBe('is UTF-16LE, not UTF-8');
  expect(strangeEncoding(png)).toBeUndefined();
  expect(() => toUtf8('it', png)).toThrow('--encoding');
  expect(decodeTextFile(png).problem).toBe('is not UTF-8: save it as UTF-8');
});

test('an empty file is empty text', () => {
  expect(decodeTextFile(Buffer.alloc(0))).toEqual({ text: '', problem: undefined });
  expect(strangeEncoding(Buffer.alloc(0))).toBeUndefined();
});
