import { describe, expect, test } from 'vitest';
import { formatLine, type Line, parseLine } from '../../../src/cli/lines/line.js';

const lines: Line[] = [
  { kind: 'key', key: Buffer.from('a/ü'), value: Buffer.from('one\n"two"\u2028') },
  { kind: 'key', key: Buffer.from([0, 255]), value: Buffer.from([254]) },
  { kind: 'key', key: Buffer.from('empty'), value: Buffer.alloc(0) },
  { kind: 'key', key: Buffer.from('gone'), value: undefined },
  { kind: 'document', name: 'prod/db/url', value: Buffer.from('postgres'), contentType: 'text/plain' },
  { kind: 'document', name: 'prod/x', value: Buffer.from([255]), contentType: '' },
  { kind: 'document', name: 'prod/gone', value: undefined, contentType: '' },
];

describe('an export line', () => {
  test.each(lines)('survives a round trip: %#', (line) => {
    const text = formatLine(line);
    expect(text).not.toContain('\n');
    expect(parseLine(text)).toEqual(line);
  });

  test('matches the documented format', () => {
    expect(lines.map(formatLine).slice(1, 6)).toEqual([
      '{"key64":"AP8=","value64":"/g=="}',
      '{"key":"empty","value":""}',
      '{"key":"gone","delete":true}',
      '{"document":"prod/db/url","value":"postgres","contentType":"text/plain"}',
      '{"document":"prod/x","value64":"/w=="}',
    ]);
  });

  test.each([
    ['nonsense', 'is not JSON'],
    ['[1]', 'is not a JSON object'],
    ['null', 'is not a JSON object'],
    ['{"value":"1"}', 'either a key or a document'],
    ['{"key":"a","document":"a/b","value":"1"}', 'either a key or a document'],
    ['{"key":"a"}', 'either a value or "delete": true'],
    ['{"key":"a","value":"1","delete":true}', 'either a value or "delete": true'],
    ['{"key":"a","key64":"YQ==","value":"1"}', 'both key and key64'],
    ['{"key":1,"value":"1"}', 'a key that is not a string'],
    ['{"key64":"?","value":"1"}', 'a key64 that is not base64'],
    ['{"key":"a","value":"1","lease":"7"}', 'an unknown field "lease"'],
    ['{"key":"a","value":"1","contentType":"x"}', 'raw keys do not have'],
    ['{"document":"a","value":"1"}', 'not "namespace/key"'],
    ['{"document":"a/b","value":"1","contentType":1}', 'a contentType that is not a string'],
    ['{"key":"a","delete":1}', 'neither true nor false'],
  ])('is rejected with an explanation: %s', (text, sentence) => {
    expect(() => parseLine(text)).toThrow(sentence);
  });
});
