/** Values that parsers tend to get wrong. None of them is specific to a field or a protocol. */
import fc from 'fast-check';
import type { Value } from './value.js';

const boundaries = [7, 8, 15, 16, 31, 32, 53, 63, 64].flatMap((bits) => {
  const power = 2n ** BigInt(bits);
  return [power - 1n, power, -power, -power - 1n];
});

export const oddNumber: fc.Arbitrary<Value> = fc.oneof(
  fc.constantFrom(0, 1, -1, 2, 0.5, -0.5, 1e-9, 1e21, 1e308, Number.POSITIVE_INFINITY),
  fc.constantFrom(...boundaries),
  fc.integer({ min: 1, max: 100_000 }),
);

const separators = ['', ' ', '.', '..', '/', '//', '../', '*', ':', '=', ',', '-', '_', '%', '%00', '%zz', '?', '#'];
const escapes = [
  '\\',
  '"',
  "'",
  '\0',
  '\n',
  '\r\n',
  '\t',
  '\x1b[31m',
  '\x7f',
  '<a>',
  ']]>',
  '&amp;',
  '&',
  '{',
  '[',
  '$&',
];
const unicode = ['é', '\xff\xfe', 'ß', 'İ', '名前', '😀', '\ud800', '\udfff', '\ufeff', '\uffff', '\u2028', '\u202e'];
const reserved = ['__proto__', 'constructor', 'toString', 'length', 'null', 'true', 'NaN', '@class', '$', 'delta'];
const productWords = ['consul', 'serfHealth', '_node_maintenance', 'default', 'x--', '/quorate/', '/zookeeper', 'UP'];
const numerals = ['0', '-1', '1.5', '1e400', '0x10', '99999999999999999999', 'ffffffffffffffff'];
const times = ['0s', '-1s', '1ns', '720h', '9999999h', '1e3s', '+1s', '+99999999d', '9999-12-31T23:59:59Z'];
const hosts = ['a.b.invalid.', 'a..invalid', '.invalid', '::', '[::1]', '::ffff:127.0.0.1', 'fe80::1%1', '1.2.3.256'];
const documents = ['{}', '[]', '{"a":', '{"__proto__":{"a":1}}', '{"$ref":"#"}', 'a: &a [*a]', '(a+)+$', '(?<'];

const word = fc.constantFrom(
  ...[separators, escapes, unicode, reserved, productWords, numerals, times, hosts, documents].flat(),
);

/** Just past the usual limits: a DNS label, a DNS name, a 16-bit length. */
const longText = fc
  .tuple(fc.constantFrom('a', 'a.', 'é', '/a', '('), fc.constantFrom(64, 70, 129, 254, 256, 513, 1_025, 5_000, 66_000))
  .map(([unit, length]) => unit.repeat(length).slice(0, length));

export const oddText: fc.Arbitrary<string> = fc.oneof(
  { weight: 6, arbitrary: word },
  { weight: 2, arbitrary: longText },
  { weight: 1, arbitrary: fc.string({ unit: 'binary', maxLength: 12 }) },
  { weight: 1, arbitrary: fc.array(word, { minLength: 2, maxLength: 4 }).map((words) => words.join('')) },
);

/** Odd text on its own, or attached to valid text so that it gets past checks of the format. */
export function oddVariantOf(valid: string): fc.Arbitrary<string> {
  return fc.oneof(
    { weight: 3, arbitrary: oddText },
    { weight: 2, arbitrary: oddText.map((text) => valid + text) },
    { weight: 1, arbitrary: oddText.map((text) => text + valid) },
    { weight: 1, arbitrary: fc.constantFrom(valid.toUpperCase(), valid.slice(0, -1), valid + valid) },
  );
}

const deepList = Array.from({ length: 200 }).reduce<Value>((inner) => [inner], []);

/** A value of any other JSON type than that of `valid`. */
export function wrongTypeFor(valid: Value): fc.Arbitrary<Value> {
  const byType: Record<string, fc.Arbitrary<Value>> = {
    boolean: fc.boolean(),
    number: fc.oneof(fc.integer({ min: 1, max: 100_000 }), oddNumber),
    string: fc.constantFrom('x', '', '1'),
    list: fc.constantFrom<Value>([], [valid], [null], [5], [[]], [{}], deepList),
    object: fc.constantFrom<Value>({}, { a: valid }, { length: 1 }, { toString: 1, valueOf: 1 }),
    null: fc.constant(null),
  };
  const own = Array.isArray(valid) ? 'list' : typeof valid;
  const others = Object.entries(byType).filter(([type]) => type !== own);
  // Most code treats null and false as absent, so these values find the fewest bugs.
  return fc.oneof(
    ...others.map(([type, arbitrary]) => ({ arbitrary, weight: /^(?:null|boolean)$/.test(type) ? 1 : 3 })),
  );
}
