/** How messages leave: at once in one frame when the windows allow it, else frame by frame out of a queue. */
import { FrameType } from './frames.js';
import type { Output } from './output.js';

/** The stream that they belong to. */
export interface SendingStream {
  readonly id: number;
  /** Bytes of data that the other side takes of it. */
  sendWindow: number;
}

/** Its connection. */
export interface SendingHost {
  readonly output: Output;
  /** Bytes of data that the other side takes from all streams together. */
  sendWindow: number;
  /** Longest frame that it takes. */
  readonly peerFrameBytes: number;
}

/** Sends a message if it can go at once. @returns whether it has gone */
export function sendWhole(host: SendingHost, stream: SendingStream, message: Buffer): boolean {
  const bytes = message.length + 5;
  const fits = bytes <= stream.sendWindow && bytes <= host.sendWindow && bytes <= host.peerFrameBytes;
  if (!fits || host.output.full) return false;
  stream.sendWindow -= bytes;
  host.sendWindow -= bytes;
  host.output.message(0, stream.id, message);
  return true;
}

/** Sends one frame of what waits. @returns whether a window was open */
export function sendFrame(host: SendingHost, stream: SendingStream, queue: SendQueue): boolean {
  const room = Math.min(stream.sendWindow, host.sendWindow, host.peerFrameBytes);
  if (room <= 0) return false;
  const bytes = queue.take(room);
  host.output.frame(FrameType.DATA, 0, stream.id, bytes);
  stream.sendWindow -= bytes.length;
  host.sendWindow -= bytes.length;
  return true;
}

/** A message of no more is copied behind its prefix, so that it needs one frame. */
export const joinedBytes = 4 * 1024;

/** Behind this many parts, small messages share blocks: a buffer for each would take several times their size on the heap. */
const longQueueParts = 16;
const blockBytes = 16 * 1024;

/** Messages that wait for a window, as the bytes that will be sent. */
export class SendQueue {
  private parts: Buffer[] = [];
  /** Those before are gone. */
  private at = 0;
  bytes = 0;
  /** Where small messages are copied to once the queue is long, and how much of it is used. */
  private block = nothing;
  private blockUsed = 0;

  push(message: Buffer): void {
    const joined = message.length <= joinedBytes;
    const prefix = this.append(joined ? 5 + message.length : 5);
    prefix[0] = 0;
    prefix.writeUInt32BE(message.length, 1);
    if (joined) message.copy(prefix, 5);
    else this.parts.push(message);
    this.bytes += 5 + message.length;
  }

  /** Adds so many bytes to the queue, for the caller to fill. */
  private append(bytes: number): Buffer {
    const { parts } = this;
    if (parts.length - this.at < longQueueParts) {
      const own = Buffer.allocUnsafeSlow(bytes);
      parts.push(own);
      return own;
    }
    if (this.blockUsed + bytes > this.block.length) {
      this.block = Buffer.allocUnsafeSlow(blockBytes);
      this.blockUsed = 0;
    }
    const { block, blockUsed: start } = this;
    this.blockUsed += bytes;
    const last = parts.at(-1);
    const isAdjacent = last?.buffer === block.buffer && last.byteOffset + last.length === start;
    if (isAdjacent) parts[parts.length - 1] = block.subarray(last.byteOffset, this.blockUsed);
    else parts.push(block.subarray(start, this.blockUsed));
    return block.subarray(start, this.blockUsed);
  }

  /** The next bytes, so many at most; none only when nothing waits. */
  take(most: number): Buffer {
    const first = this.parts[this.at] ?? nothing;
    const taken = first.length <= most ? first : first.subarray(0, most);
    this.bytes -= taken.length;
    if (taken.length < first.length) this.parts[this.at] = first.subarray(most);
    else this.forgetFirst();
    return taken;
  }

  clear(): void {
    this.parts = [];
    this.at = 0;
    this.bytes = 0;
  }

  private forgetFirst(): void {
    this.parts[this.at++] = nothing;
    if (this.at * 2 < this.parts.length) return;
    this.parts = this.parts.slice(this.at);
    if (this.parts.length === 0) this.block = nothing;
    this.at = 0;
  }
}

const nothing = Buffer.alloc(0);
