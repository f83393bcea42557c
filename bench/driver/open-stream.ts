import type { Connection } from './connection.js';
import { prefixed } from './frames.js';
import type { Receiver } from './receiver.js';

const cancelCode = 8;
const prefixBytes = 5;
const empty = Buffer.alloc(0);

/** A call on a connection, from its first byte to its status. */
export class OpenStream {
  /** The HTTP/2 stream ID, or 0 until the stream is sent. */
  id = 0;
  ended = false;
  /** The bytes of an incomplete message. */
  private partial: Buffer = empty;

  constructor(
    private readonly connection: Connection,
    private readonly receiver: Receiver,
    /** The stream's remaining send window, in bytes. */
    public window: number,
  ) {}

  /** Sends a message that has no gRPC prefix yet. */
  write(message: Uint8Array): void {
    this.connection.sendMore(this, prefixed(message), false);
  }

  /** Sends a message that already has its prefix. */
  writePrefixed(message: Buffer): void {
    this.connection.sendMore(this, message, false);
  }

  /** Half-closes the stream. */
  finish(): void {
    this.connection.sendMore(this, empty, true);
  }

  /** Cancels the call without notifying the receiver. */
  cancel(): void {
    if (this.ended) return;
    this.ended = true;
    this.connection.reset(this, cancelCode);
  }

  /** Called by the connection with a DATA frame's payload. */
  onData(bytes: Buffer, start: number, end: number): void {
    let from = start;
    let to = end;
    let all = bytes;
    if (this.partial.length > 0) {
      all = Buffer.concat([this.partial, bytes.subarray(start, end)]);
      from = 0;
      to = all.length;
    }
    while (to - from >= prefixBytes && !this.ended) {
      if (all.readUInt8(from) !== 0) throw new Error('received a compressed message, which is not supported');
      const next = from + prefixBytes + all.readUInt32BE(from + 1);
      if (next > to) break;
      this.receiver.onMessage(all, from + prefixBytes, next);
      from = next;
    }
    this.partial = from < to ? Buffer.from(all.subarray(from, to)) : empty;
  }

  /** Called by the connection when the call ends. */
  end(status: number, text: string): void {
    if (this.ended) return;
    this.ended = true;
    this.receiver.onEnd(status, text);
  }
}
