import { deflateSync, gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { MessageError, MessageReader } from '../../../src/net/grpc/message-reader.js';
import { INTERNAL, RESOURCE_EXHAUSTED, UNIMPLEMENTED } from '../../../src/net/grpc/status.js';
import { message } from './raw-client.js';

function all(reader: MessageReader): Buffer[] {
  const found: Buffer[] = [];
  for (let next = reader.next(); next; next = reader.next()) found.push(next);
  return found;
}

/** Converts buffers to strings, which compare much faster. */
const texts = (buffers: readonly Buffer[]): string[] => buffers.map((each) => each.toString('latin1'));

function codeOf(step: () => unknown): unknown {
  try {
    step();
  } catch (error) {
    return error instanceof MessageError ? error.code : error;
  }
  return undefined;
}

const sent = [Buffer.from('one'), Buffer.alloc(0), Buffer.alloc(1_500, 7), Buffer.from('x'), Buffer.alloc(0)];
const bytes = Buffer.concat(sent.map((each) => message(each)));

describe('messages', () => {
  test('parse the same wherever the input is split', () => {
    for (let cut = 0; cut <= bytes.length; cut++) {
      const reader = new MessageReader(10_000, 'identity');
      const found: Buffer[] = [];
      for (const part of [bytes.subarray(0, cut), bytes.subarray(cut)]) {
        reader.push(part);
        found.push(...all(reader));
      }
      expect(texts(found)).toEqual(texts(sent));
      expect(reader.bytes).toBe(0);
    }
  });

  test.each([1, 2, 4, 5, 6, 63, 1_023, 1_024, 1_025])(
    'parse the same in pieces of %i bytes, read eagerly or at the end',
    (size) => {
      for (const late of [false, true]) {
        const reader = new MessageReader(10_000, 'identity');
        const found: Buffer[] = [];
        for (let at = 0; at < bytes.length; at += size) {
          reader.push(Buffer.from(bytes.subarray(at, at + size)));
          if (!late) found.push(...all(reader));
        }
        expect(texts([...found, ...all(reader)])).toEqual(texts(sent));
      }
    },
  );

  test('parse the same in pieces of random sizes', () => {
    let state = 7;
    const random = (max: number): number => {
      state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fff_ffff;
      return (state >> 8) % max;
    };
    for (let round = 0; round < 100; round++) {
      const messages = Array.from({ length: 1 + random(20) }, (_, n) =>
        Buffer.alloc(random(round % 2 ? 40 : 5_000), n),
      );
      const whole = Buffer.concat(messages.map((each) => message(each)));
      const reader = new MessageReader(10_000, 'identity');
      const found: Buffer[] = [];
      for (let at = 0; at < whole.length; ) {
        const size = 1 + random(round % 3 ? 30 : 3_000);
        // The pieces are views of a larger buffer, as with a socket.
        reader.push(whole.subarray(at, at + size));
        at += size;
        if (random(3) > 0) found.push(...all(reader));
      }
      expect(texts([...found, ...all(reader)])).toEqual(texts(messages));
      expect(reader.bytes).toBe(0);
    }
  });

  test('that are too large are rejected from their length prefix', () => {
    const reader = new MessageReader(100, 'identity');
    reader.push(message(Buffer.alloc(100)));
    expect(reader.next()).toHaveLength(100);
    reader.push(message(Buffer.alloc(101)).subarray(0, 5));
    expect(codeOf(() => reader.next())).toBe(RESOURCE_EXHAUSTED);
    const other = new MessageReader(100, 'identity');
    other.push(Buffer.of(0, 0xff, 0xff, 0xff, 0xff));
    expect(codeOf(() => other.next())).toBe(RESOURCE_EXHAUSTED);
  });
});

describe('an incomplete message', () => {
  test('that arrives byte by byte uses memory proportional to its size', () => {
    const reader = new MessageReader(4 << 20, 'identity');
    const whole = message(Buffer.alloc(1 << 20, 3));
    const chunk = Buffer.allocUnsafeSlow(64 * 1024);
    const before = process.memoryUsage();
    for (let at = 0; at + 1 < whole.length; at++) {
      chunk[at % chunk.length] = whole[at] ?? 0;
      reader.push(chunk.subarray(at % chunk.length, (at % chunk.length) + 1));
      if (at % 7 === 0 && reader.next()) throw new Error('a message came before its end');
    }
    const after = process.memoryUsage();
    // Each view costs at least 100 bytes, so the reader must not keep all one million.
    expect(parts(reader)).toBeLessThan(200);
    expect(after.arrayBuffers - before.arrayBuffers).toBeLessThan(16 << 20);
    reader.push(whole.subarray(-1));
    expect(reader.next()?.equals(whole.subarray(5))).toBe(true);
  });

  test('does not pin the chunk that contained its start', () => {
    const chunk = Buffer.allocUnsafeSlow(64 * 1024);
    message(Buffer.alloc(100)).copy(chunk);
    for (const begin of [3, 5, 60]) {
      const reader = new MessageReader(1_000, 'identity');
      reader.push(chunk.subarray(0, begin));
      expect(reader.next()).toBeUndefined();
      expect(heldBytes(reader)).toBeLessThan(1_000);
    }
  });
});

/** Returns the buffers that a reader holds internally. */
function views(reader: MessageReader): readonly Buffer[] {
  const held: unknown = Reflect.get(reader, 'parts');
  return Array.isArray(held) ? held.filter((each) => Buffer.isBuffer(each)) : [];
}
const parts = (reader: MessageReader): number => views(reader).length;
const heldBytes = (reader: MessageReader): number =>
  [...new Set(views(reader).map(({ buffer }) => buffer))].reduce((sum, { byteLength }) => sum + byteLength, 0);

describe('compressed messages', () => {
  const content = Buffer.from('some words '.repeat(50));

  test.each([
    ['gzip', gzipSync(content)],
    ['deflate', deflateSync(content)],
  ])('with %s are decompressed, and may be mixed with uncompressed ones', (encoding, compressed) => {
    const reader = new MessageReader(1_000, encoding);
    reader.push(Buffer.concat([message(compressed, 1), message(content), message(compressed, 1)]));
    expect(all(reader)).toEqual([content, content, content]);
  });

  test.each([
    ['gzip', gzipSync(Buffer.alloc(1 << 20))],
    ['deflate', deflateSync(Buffer.alloc(1 << 20))],
  ])('with %s are rejected if they expand beyond the limit', (encoding, bomb) => {
    const reader = new MessageReader(4_096, encoding);
    reader.push(message(bomb, 1));
    expect(codeOf(() => reader.next())).toBe(RESOURCE_EXHAUSTED);
  });

  test.each([
    ['that are corrupt', 'gzip', Buffer.from('nothing of the kind'), 1, INTERNAL],
    ['that are truncated', 'gzip', gzipSync(content).subarray(0, -9), 1, INTERNAL],
    ['that are empty', 'deflate', Buffer.alloc(0), 1, INTERNAL],
    ['with an unknown encoding', 'snappy', content, 1, UNIMPLEMENTED],
    ['without an encoding', 'identity', content, 1, UNIMPLEMENTED],
    ['with an invalid flag', 'gzip', gzipSync(content), 2, INTERNAL],
  ])('%s are rejected', (_what, encoding, compressed, flag, code) => {
    const reader = new MessageReader(10_000, encoding);
    reader.push(message(compressed, flag));
    expect(codeOf(() => reader.next())).toBe(code);
  });
});
