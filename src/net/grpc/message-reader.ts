/** Splits a stream's bytes into gRPC messages (gRPC over HTTP/2, "Length-Prefixed-Message"). */
import { gunzipSync, inflateSync } from 'node:zlib';
import { INTERNAL, RESOURCE_EXHAUSTED, UNIMPLEMENTED } from './status.js';

const prefixBytes = 5;
/**
 * Buffered chunks smaller than this are coalesced. A view costs more than such a chunk, and keeps the whole socket
 * buffer alive.
 */
const smallBytes = 1024;
const minCoalesceBytes = 64;
const maxCoalesceBytes = 16 * 1024;

/** An incoming message is malformed or too large. */
export class MessageError extends Error {
  override readonly name = 'MessageError';

  constructor(
    readonly code: number,
    message: string,
  ) {
    super(message);
  }
}

export class MessageReader {
  private parts: Buffer[] = [];
  private length = 0;
  /** Number of bytes that must be buffered before parsing can continue. */
  private needed = prefixBytes;
  /** The buffer into which small chunks are coalesced, and its used length. It backs the last of `parts`. */
  private coalesced: Buffer | undefined;
  private coalescedLength = 0;

  constructor(
    private readonly maxBytes: number,
    private readonly encoding: string,
  ) {}

  /** Number of buffered bytes that next() has not returned yet. */
  get bytes(): number {
    return this.length;
  }

  push(bytes: Buffer): void {
    if (bytes.length === 0) return;
    this.length += bytes.length;
    if (bytes.length < smallBytes && this.length < this.needed) this.coalesce(bytes);
    else {
      this.coalesced = undefined;
      // There is almost always a single part, and pushing to an empty array allocates sixteen spare slots.
      if (this.parts.length === 0) this.parts = [bytes];
      else this.parts.push(bytes);
    }
  }

  /** Returns the next message, or undefined if it is incomplete. @throws MessageError */
  next(): Buffer | undefined {
    if (this.length < this.needed) return this.wait();
    const length = this.first(prefixBytes).readUInt32BE(1);
    if (length > this.maxBytes) throw tooLong(length, this.maxBytes);
    const end = prefixBytes + length;
    this.needed = end;
    if (this.length < end) return this.wait();
    const first = this.first(end);
    this.needed = prefixBytes;
    this.length -= end;
    this.coalesced = undefined;
    if (end === first.length) this.parts.shift();
    else this.parts[0] = first.subarray(end);
    const message = first.subarray(prefixBytes, end);
    return first[0] === 0 ? message : this.decompress(message, first[0]);
  }

  /** Returns the first part, after merging parts until it has at least `bytes` bytes. */
  private first(bytes: number): Buffer {
    const { parts } = this;
    const [first] = parts;
    if (first && first.length >= bytes) return first;
    let count = 0;
    for (let have = 0; have < bytes && count < parts.length; count++) have += parts[count]?.length ?? 0;
    const joined = Buffer.concat(parts.slice(0, count));
    parts.splice(0, count, joined);
    this.coalesced = undefined;
    return joined;
  }

  /** Before waiting for more data, copies a small remainder out of its large chunk so that the chunk can be freed. */
  private wait(): undefined {
    const [first] = this.parts;
    if (!first || first.length >= smallBytes || first.buffer.byteLength <= 4 * first.length + minCoalesceBytes) return;
    this.parts[0] = copyOf(first, first.length);
    this.coalesced = undefined;
  }

  private coalesce(bytes: Buffer): void {
    const { coalesced, coalescedLength, parts } = this;
    if (coalesced && coalescedLength + bytes.length <= coalesced.length) {
      bytes.copy(coalesced, coalescedLength);
      this.coalescedLength += bytes.length;
      parts[parts.length - 1] = coalesced.subarray(0, this.coalescedLength);
      return;
    }
    // Size the buffer in proportion to the data so far, because most of it may never be used.
    this.coalesced = copyOf(bytes, Math.max(minCoalesceBytes, Math.min(maxCoalesceBytes, this.length)));
    this.coalescedLength = bytes.length;
    parts.push(this.coalesced.subarray(0, bytes.length));
  }

  private decompress(message: Buffer, flag: number | undefined): Buffer {
    if (flag !== 1) throw new MessageError(INTERNAL, `invalid compression flag ${flag} in a message`);
    const bound = { maxOutputLength: this.maxBytes };
    try {
      if (this.encoding === 'gzip') return gunzipSync(message, bound);
      if (this.encoding === 'deflate') return inflateSync(message, bound);
    } catch (error) {
      if (error instanceof RangeError) throw tooLong(`over ${this.maxBytes}`, this.maxBytes);
      throw new MessageError(INTERNAL, `failed to decompress a message with ${this.encoding}`);
    }
    throw new MessageError(
      UNIMPLEMENTED,
      `unsupported message encoding "${this.encoding}": use gzip, deflate or identity`,
    );
  }
}

/** The error for an oversized message. Its text copies grpc-js, and our client matches on " larger ". */
function tooLong(length: number | string, max: number): MessageError {
  return new MessageError(RESOURCE_EXHAUSTED, `Received message larger than max (${length} vs. ${max})`);
}

/** Copies bytes into a new, unpooled buffer. */
function copyOf(bytes: Buffer, size: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(size);
  bytes.copy(copy);
  return copy;
}
