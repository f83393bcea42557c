import type { QuorateError } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import { CANCELLED, OK } from '../../../net/grpc/status.js';
import type { CountedCall, MethodCounts } from '../../../server/call/call-counts.js';
import type { Dialect } from '../../../server/call/dialect.js';
import type { ClosableStream } from '../../../server/call/streaming-call.js';
import type { Message } from '../../../wire/proto/schema.js';
import type { Exchange } from './exchange.js';
import { writeMessage } from './json-write.js';

/** The response side of a gateway stream, encoded as JSON messages. */
export class JsonStream implements ClosableStream {
  private readonly counted: CountedCall;
  private full = false;
  private ended = false;
  private drained: () => void = () => {};

  constructor(
    private readonly exchange: Exchange,
    private readonly dialect: Dialect,
    private readonly message: Message<never, object>,
    counts: MethodCounts,
  ) {
    this.counted = counts.onStart();
    exchange.onDrain(() => {
      if (!this.full || this.ended) return;
      this.full = false;
      this.drained();
    });
  }

  write(bytes: Buffer): boolean {
    if (this.ended) return false;
    this.exchange.send(`{"result":${writeMessage(this.message, bytes)}}`);
    this.full = this.exchange.queuedBytes >= limits.watchQueueBytes;
    return !this.full;
  }

  onDrain(callback: () => void): void {
    this.drained = callback;
  }

  end(error?: QuorateError): void {
    if (this.ended) return;
    this.ended = true;
    const failure = error && this.dialect.statusOf(error);
    this.counted.onEnd(failure?.code ?? OK);
    this.exchange.end(failure);
  }

  close(): void {
    if (!this.ended) this.counted.onEnd(CANCELLED);
    this.ended = true;
  }
}
