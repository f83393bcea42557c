import { describe, expect, test } from 'vitest';
import { decodeHuffman } from '../../../src/net/grpc/huffman.js';

/** Sample codes from RFC 7541 appendix B, covering every code length. */
const listed: readonly (readonly [symbol: number, code: number, bits: number])[] = [
  [48, 0x0, 5],
  [116, 0x9, 5],
  [32, 0x14, 6],
  [58, 0x5c, 7],
  [119, 0x78, 7],
  [38, 0xf8, 8],
  [90, 0xfd, 8],
  [33, 0x3f8, 10],
  [63, 0x3fc, 10],
  [39, 0x7fa, 11],
  [124, 0x7fc, 11],
  [35, 0xffa, 12],
  [62, 0xffb, 12],
  [0, 0x1ff8, 13],
  [126, 0x1ffd, 13],
  [94, 0x3ffc, 14],
  [125, 0x3ffd, 14],
  [60, 0x7ffc, 15],
  [123, 0x7ffe, 15],
  [92, 0x7fff0, 19],
  [208, 0x7fff2, 19],
  [128, 0xfffe6, 20],
  [226, 0xfffed, 20],
  [153, 0x1fffdc, 21],
  [230, 0x1fffe8, 21],
  [129, 0x3fffd2, 22],
  [1, 0x7fffd8, 23],
  [9, 0xffffea, 24],
  [199, 0x1ffffec, 25],
  [192, 0x3ffffe0, 26],
  [255, 0x3ffffee, 26],
  [203, 0x7ffffde, 27],
  [254, 0x7fffff0, 27],
  [2, 0xfffffe2, 28],
  [249, 0xffffffe, 28],
  [10, 0x3ffffffc, 30],
  [22, 0x3ffffffe, 30],
];

/** Packs a bit string into bytes, padded with ones. */
function packed(bits: string): Buffer {
  const whole = bits.padEnd(Math.ceil(bits.length / 8) * 8, '1');
  return Buffer.from((whole.match(/.{8}/g) ?? []).map((byte) => Number.parseInt(byte, 2)));
}

const bitsOf = (code: number, bits: number): string => code.toString(2).padStart(bits, '0');

/**
 * Discovers the code of each byte. A bit string is a code exactly if eight repetitions decode to eight identical bytes.
 */
function codes(): Map<number, string> {
  const found = new Map<number, string>();
  const walk = (prefix: string): void => {
    if (prefix.length > 30) return;
    const text = prefix === '' ? undefined : decodeHuffman(packed(prefix.repeat(8)));
    if (text?.length === 8 && text === text.charAt(0).repeat(8)) {
      found.set(text.charCodeAt(0), prefix);
      return;
    }
    walk(`${prefix}0`);
    walk(`${prefix}1`);
  };
  walk('');
  return found;
}

describe('the Huffman code', () => {
  test.each(listed)('of byte %i is %i in %i bits', (symbol, code, bits) => {
    expect(decodeHuffman(packed(bitsOf(code, bits)))).toBe(String.fromCharCode(symbol));
    // Eight repetitions fill whole bytes, so no padding is needed.
    expect(decodeHuffman(packed(bitsOf(code, bits).repeat(8)))).toBe(String.fromCharCode(symbol).repeat(8));
  });

  const all = codes();
  const encode = (text: string): Buffer =>
    packed(Array.from(text, (character) => all.get(character.charCodeAt(0)) ?? '').join(''));

  test('covers every byte, and is complete together with EOS', () => {
    expect([...all.keys()].sort((a, b) => a - b)).toEqual(Array.from({ length: 256 }, (_, byte) => byte));
    const taken = [...all.values()].reduce((sum, code) => sum + 2 ** (30 - code.length), 0);
    expect(taken).toBe(2 ** 30 - 1);
  });

  test('round-trips every pair of bytes', () => {
    for (let one = 0; one < 256; one++) {
      const text = Array.from({ length: 256 }, (_, other) => String.fromCharCode(one, other)).join('');
      expect(decodeHuffman(encode(text))).toBe(text);
    }
    expect(decodeHuffman(Buffer.alloc(0))).toBe('');
  });

  test('must be padded with fewer than eight ones (RFC 7541 §5.2)', () => {
    const code = all.get('0'.charCodeAt(0)) ?? '';
    expect(decodeHuffman(packed(`${code}111`))).toBe('0');
    for (const padding of ['000', '110', '011', '101']) expect(decodeHuffman(packed(code + padding))).toBeUndefined();
    // Eight or more bits of padding are invalid.
    expect(decodeHuffman(packed(`${code}11111111111`))).toBeUndefined();
    expect(decodeHuffman(Buffer.of(0xff))).toBeUndefined();
    expect(decodeHuffman(Buffer.alloc(3, 0xff))).toBeUndefined();
  });

  test('must not contain the EOS symbol', () => {
    const code = all.get('0'.charCodeAt(0)) ?? '';
    expect(decodeHuffman(packed('1'.repeat(30)))).toBeUndefined();
    expect(decodeHuffman(packed(code + '1'.repeat(30) + code))).toBeUndefined();
    expect(decodeHuffman(Buffer.alloc(4, 0xff))).toBeUndefined();
  });

  test('decodes truncated input to a prefix or rejects it', () => {
    const whole = encode('some value with \u00ff and \n');
    for (let length = 0; length < whole.length; length++) {
      const text = decodeHuffman(whole.subarray(0, length));
      if (text !== undefined) expect('some value with \u00ff and \n'.startsWith(text)).toBe(true);
    }
  });
});
