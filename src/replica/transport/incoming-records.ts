import type { CloseListener, RequestStreamHandler, StreamCall } from '../../net/grpc/call.js';

/**
 * Exposes a request stream as an async iterator with backpressure: unread messages stay in the flow control window and
 * block the sender.
 */
export class IncomingRecords implements RequestStreamHandler, CloseListener, AsyncIterableIterator<Buffer> {
  private waiting: Buffer | undefined;
  private ended = false;
  private broken = false;
  private wake: () => void = () => {};

  constructor(private readonly call: StreamCall) {
    call.pause();
    call.onClose(this);
  }

  onMessage(message: Buffer): void {
    this.waiting = message;
    this.call.pause();
    this.wake();
  }

  onEnd(): void {
    this.ended = true;
    this.wake();
  }

  onClose(): void {
    this.broken = !this.ended;
    this.wake();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** @throws Error if the stream is interrupted before it ends */
  async next(): Promise<IteratorResult<Buffer, undefined>> {
    this.call.resume();
    if (!this.waiting && !this.ended && !this.broken)
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    const { waiting } = this;
    this.waiting = undefined;
    if (waiting) return { done: false, value: waiting };
    if (this.broken) throw new Error('the stream was interrupted');
    return { done: true, value: undefined };
  }
}
