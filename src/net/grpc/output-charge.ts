import { defaultFrameBytes } from './frames.js';
import type { BufferShare } from './memory.js';
import { joinedBytes } from './send-queue.js';

/**
 * Accounts for the memory of a stream's SendQueue. Large messages are queued without copying and are shared between
 * watches, so each such buffer is counted only once.
 */
export class OutputCharge {
  /** The large messages in the queue. `end` is the value of `sent` at which a message has been sent completely. */
  private readonly large: { readonly message: Buffer; readonly end: number }[] = [];
  private largeBytes = 0;
  private queued = 0;
  private sent = 0;
  private progressAt = 0;

  constructor(private readonly share: BufferShare) {}

  /** Accounts for a newly queued message. @param bytes how much the send queue has grown */
  onQueued(message: Buffer, bytes: number): void {
    this.queued += bytes;
    const isLarge = message.length > joinedBytes;
    if (isLarge) {
      this.large.push({ message, end: this.queued });
      this.largeBytes += message.length;
    }
    this.update();
    if (isLarge) this.share.retain(message);
  }

  onSent(bytes: number): void {
    this.sent += bytes;
    // A client that reads only a few bytes at a time still counts as stalled.
    if (this.sent - this.progressAt >= defaultFrameBytes) {
      this.progressAt = this.sent;
      this.share.noteProgress();
    }
    for (let first = this.large[0]; first && first.end <= this.sent; first = this.large[0]) {
      this.large.shift();
      this.largeBytes -= first.message.length;
      this.share.drop(first.message);
    }
    this.update();
  }

  clear(): void {
    this.onSent(this.queued - this.sent);
  }

  private update(): void {
    const waiting = this.queued - this.sent;
    // Reserve at least one byte while data is queued, because a stream with no reservation cannot be evicted to free
    // memory.
    this.share.resize(waiting === 0 ? 0 : Math.max(1, waiting - this.largeBytes));
  }
}
