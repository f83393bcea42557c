import { describe, expect, test } from 'vitest';
import { parseHead, parseSimilarHead } from '../../../src/net/grpc/head.js';
import { HeadCache } from '../../../src/net/grpc/head-cache.js';
import { HeaderDecoder } from '../../../src/net/grpc/hpack.js';
import { incremental, plain } from './hpack-encoder.js';

const common = [':method', 'POST', ':scheme', 'http', ':path', '/a.B/C', 'content-type', 'application/grpc'];
const first = [...common, 'token', 'alice', 'grpc-timeout', '29999987u'];

const replaced = (old: string, by: string) => first.map((text) => (text === old ? by : text));

const variants: readonly (readonly [string, readonly string[]])[] = [
  ['nothing', first],
  ['the timeout', replaced('29999987u', '5S')],
  ['an invalid timeout', replaced('29999987u', 'soon')],
  ['a forbidden character in the timeout', replaced('29999987u', '5\nS')],
  ['the path', replaced('/a.B/C', '/a.B/D')],
  ['the method', replaced('POST', 'GET')],
  ['the token', replaced('alice', 'bobby')],
  ['a forbidden character in the token', replaced('alice', 'a\0')],
  ['a name', replaced('token', 'Token')],
  ['the name of the timeout', replaced('grpc-timeout', 'other')],
  ['a missing timeout', first.slice(0, -2)],
  ['a second timeout', [...first, 'grpc-timeout', '1S']],
];

describe.each([
  ['indexed', incremental],
  ['not indexed', plain],
])('HeadCache with headers that are %s', (_how, encode) => {
  const blockOf = (headers: readonly string[]) =>
    Buffer.concat(headers.flatMap((name, n) => (n % 2 === 0 ? encode(name, headers[n + 1] ?? '') : [])));

  test.each(variants)('returns what parseHead does when requests differ in %s', (_what, second) => {
    const cache = new HeadCache(new HeaderDecoder(1 << 16));
    for (const headers of [first, second, second, second, first, first])
      expect(cache.get(blockOf(headers))).toEqual(parseHead(headers));
  });
});

test('parseSimilarHead accepts headers that differ only in the timeout', () => {
  const known = parseHead(first);
  const head = known && parseSimilarHead(replaced('29999987u', '5S'), known);
  expect(head?.timeoutMs).toBe(5_000);
  expect(head?.metadata.get('grpc-timeout')).toEqual(['5S']);
});
