import type { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { StreamCall } from '../../net/grpc/call.js';
import { CANCELLED, OK } from '../../net/grpc/status.js';
import type { CountedCall, MethodCounts } from './call-counts.js';
import { type Dialect, nativeDialect } from './dialect.js';

/** The answering half of a stream, for messages that are already encoded. Bounded: who writes to it minds what write returns. */
export interface MessageStream {
  /**
   * Queues one encoded message. False: the message is queued, but the queue is full (limits.watchQueueBytes), so write nothing more until onDrain's
   * callback; or the stream has ended and the message is dropped.
   */
  write(message: Buffer): boolean;
  /** Sets what is called each time that a full queue has room again. */
  onDrain(callback: () => void): void;
  /** Ends the stream after what is queued: without an error with status OK. Later calls do nothing. */
  end(error?: QuorateError): void;
}

/** Something that runs for a stream. cancel() may be called at any time, also after the stream has ended. */
export interface Running {
  cancel(): void;
  /** For a stream whose parts need different rights: these may have changed. */
  checkRights?(): void;
}

/** The server's side of a bidirectional stream. */
export interface Conversation<Req> extends Running {
  onMessage(request: Req): void;
  /** The caller sends nothing more. */
  onHalfClose(): void;
}

/** Reading from the caller can be held up. */
export interface Input {
  pause(): void;
  resume(): void;
  /** The call is over. */
  close?(): void;
}

/** A MessageStream over a call of gRPC. */
export class GrpcMessageStream implements MessageStream {
  private readonly counted: CountedCall | undefined;
  private full = false;
  private ended = false;
  private drained: () => void = () => {};

  constructor(
    private readonly call: StreamCall,
    private readonly dialect: Dialect = nativeDialect,
    counts?: MethodCounts,
  ) {
    this.counted = counts?.onStart();
    call.onSent(() => this.onSent());
  }

  write(message: Buffer): boolean {
    if (this.ended) return false;
    this.call.send(message);
    this.full = this.call.waitingBytes >= limits.watchQueueBytes;
    return !this.full;
  }

  onDrain(callback: () => void): void {
    this.drained = callback;
  }

  end(error?: QuorateError): void {
    if (this.ended) return;
    this.ended = true;
    const status = error ? this.dialect.statusOf(error) : { code: OK, details: '' };
    this.counted?.onEnd(status.code);
    this.call.end(status);
  }

  /** The call is over (cancelled, or its status is sent): nothing more is written. */
  close(): void {
    if (!this.ended) this.counted?.onEnd(CANCELLED);
    this.ended = true;
  }

  private onSent(): void {
    if (!this.full || this.ended || this.call.waitingBytes > limits.watchQueueBytes / 2) return;
    this.full = false;
    this.drained();
  }
}
