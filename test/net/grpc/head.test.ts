import { describe, expect, test } from 'vitest';
import { parseHead } from '../../../src/net/grpc/head.js';

const base = [':method', 'POST', ':scheme', 'http', ':path', '/a.B/C', 'content-type', 'application/grpc'];

describe('parseHead', () => {
  test('returns the path, timeout and encoding', () => {
    expect(parseHead(base)).toMatchObject({
      path: '/a.B/C',
      timeoutMs: Number.POSITIVE_INFINITY,
      encoding: 'identity',
      refusal: undefined,
    });
    expect(parseHead([...base, 'grpc-encoding', 'gzip', 'te', 'trailers'])).toMatchObject({ encoding: 'gzip' });
  });

  test('accepts any authority or none', () => {
    for (const authority of ['', 'localhost', 'http://127.0.0.1:2379', '#initially=[x]'])
      expect(parseHead([':authority', authority, ...base])).toBeDefined();
  });

  test.each([
    ['1H', 3_600_000],
    ['2M', 120_000],
    ['3S', 3_000],
    ['4m', 4],
    ['5u', 0.005],
    ['6n', 0.000_006],
    ['0m', 0],
    ['99999999S', 99_999_999_000],
  ])('parses the timeout %s as %d ms', (text, ms) => {
    expect(parseHead([...base, 'grpc-timeout', text])?.timeoutMs).toBeCloseTo(ms, 9);
  });

  test.each(['', '1', 'S', '123456789S', '-1S', '1.5S', '1s', ' 1S', '1S ', '0x1S', '1e3S'])(
    'ignores the invalid timeout "%s"',
    (text) => {
      expect(parseHead([...base, 'grpc-timeout', text])?.timeoutMs).toBe(Number.POSITIVE_INFINITY);
    },
  );

  test('parses text metadata and padded, unpadded or comma-separated binary metadata', () => {
    const metadata = parseHead([
      ...base,
      'a',
      '1',
      'b-bin',
      'AP+A',
      'a',
      '2',
      'b-bin',
      'AA==,AA',
      'c-bin',
      '',
    ])?.metadata;
    expect(metadata?.get('a')).toEqual(['1', '2']);
    expect(metadata?.get('b-bin')).toEqual([Buffer.of(0, 255, 128), Buffer.of(0), Buffer.of(0)]);
    expect(metadata?.get('c-bin')).toEqual([Buffer.alloc(0)]);
    expect(metadata?.get('d')).toEqual([]);
  });

  test.each([
    ['name', '\u0000'],
    ['name', 'a\nb'],
    ['name', 'a\rb'],
    ['na me', 'x'],
    ['Name', 'x'],
    ['na:me', 'x'],
    ['n\u00e4me', 'x'],
    ['', 'x'],
    ['upgrade', 'h2c'],
    ['transfer-encoding', 'chunked'],
  ])('rejects the header %j: %j', (name, value) => {
    expect(parseHead([...base, name, value])).toBeUndefined();
  });
});
