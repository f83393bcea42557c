/**
 * The output buffer of a connection. All frames of one event loop turn are sent in a single write, because most are
 * tiny and the system call dominates their cost.
 */
import type { Socket } from 'node:net';
import { defaultFrameBytes, type ErrorCode, Flag, FrameType, frameHeadBytes, preface, putWord } from './frames.js';
import { TableSize } from './table-size.js';

/** All connections allocate from one shared slab, so an idle connection holds no buffer. */
const slabBytes = 256 * 1024;
let slab = Buffer.allocUnsafeSlow(slabBytes);
let slabUsed = 0;
const minReserveBytes = 512;
const maxReserveBytes = 16 * 1024;
/** Payloads larger than this are not copied. */
const copiedBytes = 4 * 1024;
const none = Buffer.alloc(0);
/** Backpressure threshold: no more DATA is written while the socket buffers this much. */
const fullBytes = 256 * 1024;
/** Frames are not held back once this much is waiting, because a larger write saves no more. */
const maxHeldBytes = 8 * 1024;

export class Output {
  /** The HPACK dynamic table size that the peer allows. */
  readonly table = new TableSize();
  private buffer: Buffer = none;
  private start = 0;
  private end = 0;
  private limit = 0;
  private before: Buffer[] = [];
  private beforeBytes = 0;
  /** How many bytes of output buffer to allocate at a time, estimated from recent flushes. */
  private typicalBytes = minReserveBytes;
  private scheduled = false;
  private holdTimer: NodeJS.Timeout | undefined;
  private heldUntil = 0;

  constructor(private readonly socket: Socket) {}

  /** True if the socket is backed up, in which case senders should wait. */
  get full(): boolean {
    return this.socket.writableLength + this.beforeBytes > fullBytes;
  }

  /** Bytes that are still buffered in this process. */
  get waiting(): number {
    return this.socket.writableLength + this.beforeBytes + this.end - this.start;
  }

  /** Writes the client connection preface. */
  preface(): void {
    const at = this.reserve(preface.length);
    preface.copy(this.buffer, at);
  }

  frame(type: number, flags: number, stream: number, payload: Buffer): void {
    const { length } = payload;
    const copied = length <= copiedBytes;
    const at = this.reserve(frameHeadBytes + (copied ? length : 0));
    this.head(at, length, type, flags, stream);
    if (copied) this.buffer.set(payload, at + frameHeadBytes);
    else this.append(payload);
  }

  /** Writes a complete gRPC message as one DATA frame. */
  message(flags: number, stream: number, message: Buffer): void {
    const { length } = message;
    const copied = length <= copiedBytes;
    const at = this.reserve(frameHeadBytes + 5 + (copied ? length : 0));
    this.head(at, 5 + length, FrameType.DATA, flags, stream);
    this.buffer[at + frameHeadBytes] = 0;
    putWord(this.buffer, at + frameHeadBytes + 1, length);
    if (copied) this.buffer.set(message, at + frameHeadBytes + 5);
    else this.append(message);
  }

  /** Writes a header block, with CONTINUATION frames if it exceeds one frame (RFC 9113 §6.10). */
  headers(flags: number, stream: number, fields: Buffer): void {
    const block = this.table.hasShrunk ? Buffer.concat([this.table.update(), fields]) : fields;
    if (block.length <= defaultFrameBytes) {
      this.frame(FrameType.HEADERS, flags | Flag.END_HEADERS, stream, block);
      return;
    }
    this.frame(FrameType.HEADERS, flags, stream, block.subarray(0, defaultFrameBytes));
    let rest = block.subarray(defaultFrameBytes);
    while (rest.length > 0) {
      const part = rest.subarray(0, defaultFrameBytes);
      rest = rest.subarray(defaultFrameBytes);
      this.frame(FrameType.CONTINUATION, rest.length === 0 ? Flag.END_HEADERS : 0, stream, part);
    }
  }

  settings(values: readonly (readonly [setting: number, value: number])[]): void {
    const payload = Buffer.allocUnsafe(6 * values.length);
    values.forEach(([setting, value], n) => {
      payload.writeUInt16BE(setting, 6 * n);
      payload.writeUInt32BE(value, 6 * n + 2);
    });
    this.frame(FrameType.SETTINGS, 0, 0, payload);
  }

  windowUpdate(stream: number, bytes: number): void {
    this.word(FrameType.WINDOW_UPDATE, stream, bytes);
  }

  reset(stream: number, code: ErrorCode): void {
    this.word(FrameType.RST_STREAM, stream, code);
  }

  goAway(lastStream: number, code: ErrorCode, reason: string): void {
    const payload = Buffer.alloc(8 + Buffer.byteLength(reason));
    payload.writeUInt32BE(lastStream, 0);
    payload.writeUInt32BE(code, 4);
    payload.write(reason, 8);
    this.frame(FrameType.GOAWAY, 0, 0, payload);
  }

  /** Holds back the frames that `write` adds for up to `ms`. Any other frame takes them along, in order. */
  hold(ms: number, write: () => void): void {
    if (this.scheduled) {
      write();
      return;
    }
    this.scheduled = true;
    try {
      write();
    } finally {
      this.scheduled = false;
      if (this.waiting < maxHeldBytes) this.flushWithin(ms);
      else this.flush();
    }
  }

  private flushWithin(ms: number): void {
    const until = performance.now() + ms;
    // Timers have a resolution of a millisecond.
    if (this.holdTimer && until > this.heldUntil - 1) return;
    clearTimeout(this.holdTimer);
    this.heldUntil = until;
    this.holdTimer = setTimeout(this.flush, Math.ceil(ms)).unref();
  }

  /** Writes all buffered frames to the socket. */
  readonly flush = (): void => {
    this.scheduled = false;
    if (this.holdTimer) {
      clearTimeout(this.holdTimer);
      this.holdTimer = undefined;
    }
    const { socket, start, end, before } = this;
    const bytes = this.beforeBytes + end - start;
    if (bytes === 0) return;
    this.typicalBytes = Math.min(maxReserveBytes, Math.max(minReserveBytes, (this.typicalBytes + bytes) >> 1, bytes));
    const last = end > start ? this.buffer.subarray(start, end) : undefined;
    this.releaseUnused();
    if (before.length > 0) {
      this.before = [];
      this.beforeBytes = 0;
    }
    if (!socket.writable) return;
    if (socket.writableLength > 0) {
      // These frames may wait for long, and as views they would keep whole slabs and messages alive.
      socket.write(copyOf(last ? [...before, last] : before, bytes));
      return;
    }
    if (before.length === 0) {
      if (last) socket.write(last);
      return;
    }
    socket.cork();
    for (const part of before) socket.write(part);
    if (last) socket.write(last);
    socket.uncork();
  };

  private word(type: number, stream: number, word: number): void {
    const at = this.reserve(frameHeadBytes + 4);
    this.head(at, 4, type, 0, stream);
    putWord(this.buffer, at + frameHeadBytes, word);
  }

  private head(at: number, length: number, type: number, flags: number, stream: number): void {
    const { buffer } = this;
    putWord(buffer, at, length * 256 + type);
    buffer[at + 4] = flags;
    putWord(buffer, at + 5, stream);
  }

  /** Reserves `bytes` in `buffer` and returns their offset. */
  private reserve(bytes: number): number {
    if (!this.scheduled) {
      this.scheduled = true;
      process.nextTick(this.flush);
    }
    if (this.limit - this.end < bytes) this.grow(bytes);
    const at = this.end;
    this.end += bytes;
    return at;
  }

  private grow(bytes: number): void {
    const wanted = Math.max(bytes, this.typicalBytes);
    // Extend this connection's part of the slab in place if possible, because one contiguous buffer is cheaper to write
    // than several.
    if (
      this.buffer === slab &&
      this.limit === slabUsed &&
      slabUsed + wanted <= slab.length &&
      this.end - this.start < 4 * maxReserveBytes
    ) {
      slabUsed += wanted;
      this.limit = slabUsed;
      return;
    }
    this.setAside();
    this.releaseUnused();
    if (slabUsed + wanted > slab.length) {
      slab = Buffer.allocUnsafeSlow(Math.max(slabBytes, wanted));
      slabUsed = 0;
    }
    this.buffer = slab;
    this.start = slabUsed;
    this.end = slabUsed;
    slabUsed += wanted;
    this.limit = slabUsed;
  }

  /** Returns the unused space to the slab, unless another connection has allocated after it. */
  private releaseUnused(): void {
    if (this.buffer === slab && this.limit === slabUsed) slabUsed = this.end;
    this.buffer = none;
    this.start = 0;
    this.end = 0;
    this.limit = 0;
  }

  private setAside(): void {
    if (this.end === this.start) return;
    this.before.push(this.buffer.subarray(this.start, this.end));
    this.beforeBytes += this.end - this.start;
    this.start = this.end;
  }

  private append(payload: Buffer): void {
    this.setAside();
    this.before.push(payload);
    this.beforeBytes += payload.length;
  }
}

/** Unlike Buffer.concat, never returns a view of Node's shared pool. */
function copyOf(parts: readonly Buffer[], bytes: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes);
  let at = 0;
  for (const part of parts) at += part.copy(copy, at);
  return copy;
}
