/** Tests header compression with the examples in RFC 7541, appendix C. */
import { describe, expect, it } from 'vitest';
import { HeaderReader, HeaderWriter } from '../../../bench/driver/hpack.js';
import { huffmanText } from '../../../bench/driver/huffman.js';

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');

describe('HeaderReader', () => {
  it('decodes literal and indexed fields (C.2)', () => {
    const block = hex('400a 6375 7374 6f6d 2d6b 6579 0d63 7573 746f 6d2d 6865 6164 6572');
    expect(new HeaderReader().read(block)).toEqual([['custom-key', 'custom-header']]);
    expect(new HeaderReader().read(hex('040c 2f73 616d 706c 652f 7061 7468'))).toEqual([[':path', '/sample/path']]);
    expect(new HeaderReader().read(hex('1008 7061 7373 776f 7264 0673 6563 7265 74'))).toEqual([
      ['password', 'secret'],
    ]);
    expect(new HeaderReader().read(hex('82'))).toEqual([[':method', 'GET']]);
  });

  it('decodes Huffman-coded blocks that refer to earlier ones (C.4)', () => {
    const reader = new HeaderReader();
    const common = [
      [':method', 'GET'],
      [':scheme', 'http'],
      [':path', '/'],
      [':authority', 'www.example.com'],
    ];
    expect(reader.read(hex('8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff'))).toEqual(common);
    expect(reader.read(hex('8286 84be 5886 a8eb 1064 9cbf'))).toEqual([...common, ['cache-control', 'no-cache']]);
    expect(reader.read(hex('8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf'))).toEqual([
      [':method', 'GET'],
      [':scheme', 'https'],
      [':path', '/index.html'],
      [':authority', 'www.example.com'],
      ['custom-key', 'custom-value'],
    ]);
  });

  it('evicts old headers from a full table (C.6, 256 bytes)', () => {
    const reader = new HeaderReader();
    reader.read(hex('3fe101'));
    reader.read(
      hex(
        '4882 6402 5885 aec3 771a 4b61 96d0 7abe 9410 54d4 44a8 2005 9504 0b81 66e0 82a6 2d1b ff6e 919d 29ad 1718 63c7 8f0b 97c8 e9ae 82ae 43d3',
      ),
    );
    // Adding ':status 307' evicts ':status 302'.
    const second = reader.read(hex('4883 640e ffc1 c0bf'));
    expect(second.map(([, value]) => value)).toEqual([
      '307',
      'private',
      'Mon, 21 Oct 2013 20:13:21 GMT',
      'https://www.example.com',
    ]);
    expect(() => reader.read(hex('c2'))).toThrow('index');
  });

  it('increments its generation when the table changes', () => {
    const reader = new HeaderReader();
    reader.read(hex('82'));
    expect(reader.generation).toBe(0);
    reader.read(hex('400a 6375 7374 6f6d 2d6b 6579 0d63 7573 746f 6d2d 6865 6164 6572'));
    expect(reader.generation).toBe(1);
  });
});

describe('Huffman-coded text', () => {
  it('is rejected if it ends in the middle of a code', () => {
    expect(huffmanText(hex('a8eb 1064 9cbf'))).toBe('no-cache');
    expect(() => huffmanText(hex('a8eb 1064 9c'))).toThrow('Huffman');
  });
});

describe('HeaderWriter', () => {
  it('round-trips headers for any order of calls', () => {
    const writer = new HeaderWriter('127.0.0.1:2379');
    const reader = new HeaderReader();
    for (const path of ['/a', '/a', '/b', '/a', '/b', '/c', '/a']) {
      const headers = new Map(reader.read(writer.block(path)));
      expect(headers.get(':path')).toBe(path);
      expect(headers.get(':method')).toBe('POST');
      expect(headers.get(':authority')).toBe('127.0.0.1:2379');
      expect(headers.get('te')).toBe('trailers');
    }
  });

  it('encodes a repeated header in one byte', () => {
    const writer = new HeaderWriter('x');
    writer.block('/a');
    expect(writer.block('/a')).toHaveLength(7);
  });
});
