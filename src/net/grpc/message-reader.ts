/** Cuts the bytes of a stream into messages (gRPC over HTTP/2, "Length-Prefixed-Message"). */
import { gunzipSync, inflateSync } from 'node:zlib';
import { INTERNAL, RESOURCE_EXHAUSTED, UNIMPLEMENTED } from './status.js';

const prefixBytes = 5;
/** Parts of fewer bytes that have to wait are copied together: a view of each costs more than it holds, and keeps alive all that came with it. */
const smallBytes = 1024;
const leastGathered = 64;
const mostGathered = 16 * 1024;

/** The caller sent what is no message, or one that is too long. */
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
  /** So many bytes there must be before it is worth while to look at them. */
  private needed = prefixBytes;
  /** Where small parts are copied to, and how much of it is the last of the parts. */
  private gathered: Buffer | undefined;
  private gatheredLength = 0;

  constructor(
    private readonly mostBytes: number,
    private readonly encoding: string,
  ) {}

  /** That belong to messages that were not taken. */
  get bytes(): number {
    return this.length;
  }

  push(bytes: Buffer): void {
    if (bytes.length === 0) return;
    this.length += bytes.length;
    if (bytes.length < smallBytes && this.length < this.needed) this.gather(bytes);
    else {
      this.gathered = undefined;
      // Nearly always there is one part only, and an array that grows takes room for sixteen more.
      if (this.parts.length === 0) this.parts = [bytes];
      else this.parts.push(bytes);
    }
  }

  /** The next message if it is whole. @throws MessageError */
  next(): Buffer | undefined {
    if (this.length < this.needed) return this.wait();
    const length = this.first(prefixBytes).readUInt32BE(1);
    if (length > this.mostBytes) throw tooLong(length, this.mostBytes);
    const end = prefixBytes + length;
    this.needed = end;
    if (this.length < end) return this.wait();
    const first = this.first(end);
    this.needed = prefixBytes;
    this.length -= end;
    this.gathered = undefined;
    if (end === first.length) this.parts.shift();
    else this.parts[0] = first.subarray(end);
    const message = first.subarray(prefixBytes, end);
    return first[0] === 0 ? message : this.decompress(message, first[0]);
  }

  /** The first of the parts, which has so many bytes at least. */
  private first(bytes: number): Buffer {
    const { parts } = this;
    const [first] = parts;
    if (first && first.length >= bytes) return first;
    let count = 0;
    for (let have = 0; have < bytes && count < parts.length; count++) have += parts[count]?.length ?? 0;
    const joined = Buffer.concat(parts.slice(0, count));
    parts.splice(0, count, joined);
    this.gathered = undefined;
    return joined;
  }

  /** What is there stays for a while: a little of a large chunk is copied, so that the chunk can go. */
  private wait(): undefined {
    const [first] = this.parts;
    if (!first || first.length >= smallBytes || first.buffer.byteLength <= 4 * first.length + leastGathered) return;
    this.parts[0] = copyOf(first, first.length);
    this.gathered = undefined;
  }

  private gather(bytes: Buffer): void {
    const { gathered, gatheredLength, parts } = this;
    if (gathered && gatheredLength + bytes.length <= gathered.length) {
      bytes.copy(gathered, gatheredLength);
      this.gatheredLength += bytes.length;
      parts[parts.length - 1] = gathered.subarray(0, this.gatheredLength);
      return;
    }
    // In proportion to what there is, as most of it may never be used.
    this.gathered = copyOf(bytes, Math.max(leastGathered, Math.min(mostGathered, this.length)));
    this.gatheredLength = bytes.length;
    parts.push(this.gathered.subarray(0, bytes.length));
  }

  private decompress(message: Buffer, flag: number | undefined): Buffer {
    if (flag !== 1) throw new MessageError(INTERNAL, `a message begins with ${flag}, which says nothing`);
    const bound = { maxOutputLength: this.mostBytes };
    try {
      if (this.encoding === 'gzip') return gunzipSync(message, bound);
      if (this.encoding === 'deflate') return inflateSync(message, bound);
    } catch (error) {
      if (error instanceof RangeError) throw tooLong(`over ${this.mostBytes}`, this.mostBytes);
      throw new MessageError(INTERNAL, `a message that is not compressed as it says: ${this.encoding}`);
    }
    throw new MessageError(
      UNIMPLEMENTED,
      `messages cannot be compressed with "${this.encoding}": use gzip, deflate or identity`,
    );
  }
}

function tooLong(length: number | string, most: number): MessageError {
  return new MessageError(RESOURCE_EXHAUSTED, `Received message larger than max (${length} vs. ${most})`);
}

/** A copy with memory of its own. */
function copyOf(bytes: Buffer, room: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(room);
  bytes.copy(copy);
  return copy;
}
