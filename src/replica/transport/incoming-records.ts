import type { OverListener, Requests, StreamCall } from '../../net/grpc/call.js';

/** The messages of a stream for one who takes them one by one: what he has not asked for waits in the stream's window, and its sender with it. */
export class IncomingRecords implements Requests, OverListener, AsyncIterableIterator<Buffer> {
  private waiting: Buffer | undefined;
  private ended = false;
  private broken = false;
  private wake: () => void = () => {};

  constructor(private readonly call: StreamCall) {
    call.pause();
    call.onOver(this);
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

  onOver(): void {
    this.broken = !this.ended;
    this.wake();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** @throws Error when the stream broke before its end */
  async next(): Promise<IteratorResult<Buffer, undefined>> {
    this.call.resume();
    if (!this.waiting && !this.ended && !this.broken)
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    const { waiting } = this;
    this.waiting = undefined;
    if (waiting) return { done: false, value: waiting };
    if (this.broken) throw new Error('the stream broke');
    return { done: true, value: undefined };
  }
}
