import { describe, expect, test } from 'vitest';
import { ConnectionError, contentOf, ErrorCode, Flag, FrameReader, preface } from '../../../src/net/grpc/frames.js';
import { type Frame, frame } from './raw-client.js';

function reader(): { read: FrameReader; frames: Frame[] } {
  const frames: Frame[] = [];
  const read = new FrameReader(true, (type, flags, stream, payload) =>
    frames.push({ type, flags, stream, payload: Buffer.from(payload) }),
  );
  return { read, frames };
}

function codeOf(step: () => unknown): unknown {
  try {
    step();
  } catch (error) {
    return error instanceof ConnectionError ? error.code : error;
  }
  return undefined;
}

const sent: readonly Frame[] = [
  { type: 4, flags: 0, stream: 0, payload: Buffer.alloc(0) },
  { type: 0, flags: 1, stream: 1, payload: Buffer.from('hello') },
  { type: 200, flags: 255, stream: 0x7fff_ffff, payload: Buffer.alloc(90, 7) },
];
const bytes = Buffer.concat([preface, ...sent.map((each) => frame(each.type, each.flags, each.stream, each.payload))]);

describe('frames', () => {
  test('parse the same wherever the input is split', () => {
    for (let cut = 0; cut <= bytes.length; cut++) {
      const { read, frames } = reader();
      read.push(bytes.subarray(0, cut));
      read.push(bytes.subarray(cut));
      expect(frames).toEqual(sent);
    }
  });

  test.each([1, 2, 8, 9, 10, 100])('parse the same in pieces of %i bytes', (size) => {
    const { read, frames } = reader();
    for (let at = 0; at < bytes.length; at += size) read.push(bytes.subarray(at, at + size));
    expect(frames).toEqual(sent);
  });

  test('have a reserved bit that is ignored (RFC 9113 §4.1)', () => {
    const { read, frames } = reader();
    const reserved = frame(0, 0, 1);
    reserved[5] = 0x80;
    read.push(Buffer.concat([preface, reserved]));
    expect(frames).toEqual([{ type: 0, flags: 0, stream: 1, payload: Buffer.alloc(0) }]);
  });

  test('may have 16,384 bytes, and larger ones are rejected from the frame header alone (§4.2)', () => {
    const { read, frames } = reader();
    read.push(Buffer.concat([preface, frame(0, 0, 1, Buffer.alloc(16_384))]));
    expect(frames[0]?.payload.length).toBe(16_384);
    const head = frame(0, 0, 1, Buffer.alloc(16_385)).subarray(0, 9);
    expect(codeOf(() => read.push(head))).toBe(ErrorCode.FRAME_SIZE_ERROR);
  });

  test('must follow the preface, which fails at the first wrong byte', () => {
    for (let at = 0; at < preface.length; at++) {
      const wrong = Buffer.from(preface.subarray(0, at + 1));
      wrong[at] = 0;
      expect(codeOf(() => reader().read.push(wrong))).toBe(ErrorCode.PROTOCOL_ERROR);
    }
  });
});

describe('frame content', () => {
  const payload = Buffer.from([2, 1, 2, 3, 4, 5, 6, 7, 0, 0]);

  test.each([
    [0, false, payload],
    [Flag.PADDED, false, Buffer.from([1, 2, 3, 4, 5, 6, 7])],
    [Flag.PRIORITY, true, Buffer.from([5, 6, 7, 0, 0])],
    [Flag.PRIORITY | Flag.PADDED, true, Buffer.from([6, 7])],
    // DATA frames have no PRIORITY flag.
    [Flag.PRIORITY, false, payload],
  ])('is extracted with flags %i', (flags, mayHavePriority, content) => {
    expect(contentOf(flags, payload, mayHavePriority)).toEqual(content);
  });

  test('may be empty, but padding must not exceed the payload (RFC 9113 §6.1)', () => {
    expect(contentOf(Flag.PADDED, Buffer.from([3, 0, 0, 0]), false)).toHaveLength(0);
    for (const [flags, wrong] of [
      [Flag.PADDED, [4, 0, 0, 0]],
      [Flag.PADDED, []],
      [Flag.PRIORITY, [0, 0, 0, 0]],
      [Flag.PADDED | Flag.PRIORITY, [1, 0, 0, 0, 0, 0]],
    ] as const)
      expect(codeOf(() => contentOf(flags, Buffer.from(wrong), true))).toBe(ErrorCode.PROTOCOL_ERROR);
  });
});
