/** Sends a message as one frame if flow control allows it, and otherwise frame by frame from a queue. */
import { FrameType } from './frames.js';
import type { Output } from './output.js';
import type { SendPacer } from './send-pacer.js';

/** The send state of a stream. */
export interface SendingStream {
  readonly id: number;
  /** The stream's flow control window, in bytes. */
  sendWindow: number;
}

/** The send state of a connection. */
export interface SendingHost {
  readonly output: Output;
  /** The connection's flow control window, in bytes. */
  sendWindow: number;
  /** Maximum frame size to send to the peer. */
  readonly peerFrameBytes: number;
  readonly pacer?: SendPacer | undefined;
}

/** Sends a message if it fits in one frame and in both windows. @returns whether it was sent */
export function trySendMessage(host: SendingHost, stream: SendingStream, message: Buffer): boolean {
  const bytes = message.length + 5;
  const fits = bytes <= stream.sendWindow && bytes <= host.sendWindow && bytes <= host.peerFrameBytes;
  if (!fits || host.output.full || host.pacer?.isFull) return false;
  stream.sendWindow -= bytes;
  host.sendWindow -= bytes;
  host.output.message(0, stream.id, message);
  host.pacer?.onSent(bytes);
  return true;
}

/** Sends one frame from the queue. @returns false if flow control prevented it */
export function sendFrame(host: SendingHost, stream: SendingStream, queue: SendQueue): boolean {
  const available = Math.min(stream.sendWindow, host.sendWindow, host.peerFrameBytes);
  if (available <= 0) return false;
  const bytes = queue.take(available);
  host.output.frame(FrameType.DATA, 0, stream.id, bytes);
  stream.sendWindow -= bytes.length;
  host.sendWindow -= bytes.length;
  host.pacer?.onSent(bytes.length);
  return true;
}

/** Messages up to this size are copied after their length prefix, so that they fit in one frame. */
export const joinedBytes = 4 * 1024;

/**
 * Once the queue has this many parts, small messages share blocks. A buffer for each would use several times their
 * size.
 */
const longQueueParts = 16;
const blockBytes = 16 * 1024;

/** Length-prefixed messages that are waiting for flow control. */
export class SendQueue {
  private parts: Buffer[] = [];
  /** Index of the first unsent part. */
  private at = 0;
  bytes = 0;
  /** The block that small messages are copied into once the queue is long, and its used length. */
  private block = empty;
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

  /** Appends `bytes` uninitialized bytes to the queue and returns them for the caller to fill. */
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

  /** Dequeues up to `max` bytes. The result is empty only if the queue is empty. */
  take(max: number): Buffer {
    const first = this.parts[this.at] ?? empty;
    const taken = first.length <= max ? first : first.subarray(0, max);
    this.bytes -= taken.length;
    if (taken.length < first.length) this.parts[this.at] = first.subarray(max);
    else this.dropFirst();
    return taken;
  }

  clear(): void {
    this.parts = [];
    this.at = 0;
    this.bytes = 0;
  }

  private dropFirst(): void {
    this.parts[this.at++] = empty;
    if (this.at * 2 < this.parts.length) return;
    this.parts = this.parts.slice(this.at);
    if (this.parts.length === 0) this.block = empty;
    this.at = 0;
  }
}

const empty = Buffer.alloc(0);
