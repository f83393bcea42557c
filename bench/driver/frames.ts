/** The subset of HTTP/2 framing (RFC 9113 §4, §6) that a gRPC client needs. */

import { FrameType, frameHeadBytes } from '../../src/net/grpc/frames.js';

/** The initial flow-control window of a connection and of each stream. */
export const defaultWindow = 65_535;

/** Writes a frame header at `at` and returns the offset of its payload. */
export function writeHead(
  bytes: Buffer,
  at: number,
  length: number,
  type: number,
  flags: number,
  stream: number,
): number {
  bytes.writeUInt32BE(length * 256 + type, at);
  bytes.writeUInt8(flags, at + 4);
  bytes.writeUInt32BE(stream, at + 5);
  return at + frameHeadBytes;
}

export function frame(type: number, flags: number, stream: number, payload: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(frameHeadBytes + payload.length);
  bytes.set(payload, writeHead(bytes, 0, payload.length, type, flags, stream));
  return bytes;
}

export function settings(values: ReadonlyMap<number, number>): Buffer {
  const payload = Buffer.alloc(6 * values.size);
  let at = 0;
  for (const [id, value] of values) {
    payload.writeUInt16BE(id, at);
    payload.writeUInt32BE(value, at + 2);
    at += 6;
  }
  return frame(FrameType.SETTINGS, 0, 0, payload);
}

/** The settings in a payload, in order. */
export function readSettings(bytes: Buffer, start: number, end: number): [id: number, value: number][] {
  const values: [number, number][] = [];
  for (let at = start; at + 6 <= end; at += 6) values.push([bytes.readUInt16BE(at), bytes.readUInt32BE(at + 2)]);
  return values;
}

export function windowUpdate(stream: number, bytes: number): Buffer {
  const payload = Buffer.alloc(4);
  payload.writeUInt32BE(bytes);
  return frame(FrameType.WINDOW_UPDATE, 0, stream, payload);
}

/** Adds gRPC's prefix to a message: the compression flag (off) and the length. */
export function prefixed(message: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(5 + message.length);
  bytes.writeUInt8(0, 0);
  bytes.writeUInt32BE(message.length, 1);
  bytes.set(message, 5);
  return bytes;
}
