import type { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { StreamCall } from '../../net/grpc/call.js';
import { CANCELLED, OK } from '../../net/grpc/status.js';
import type { CountedCall, MethodCounts } from './call-counts.js';
import { type Dialect, nativeDialect } from './dialect.js';

/** The response side of a stream, for pre-encoded messages. Writers must honor the backpressure signaled by `write`. */
export interface MessageStream {
  /**
   * Queues one encoded message. Returns false if the queue is now full (limits.watchQueueBytes); wait for the `onDrain`
   * callback before writing again. Also returns false, and drops the message, if the stream has ended.
   * @param holdMs how long the message may wait to share a socket write with later ones
   * @param isAlone if true, the queue counts as full until this message has left it
   */
  write(message: Buffer, holdMs?: number, isAlone?: boolean): boolean;
  /** Sets the callback to run whenever a full queue has drained. */
  onDrain(callback: () => void): void;
  /** Ends the stream after the queued messages, with status OK if there is no error. Later calls do nothing. */
  end(error?: QuorateError): void;
}

/** The handler that serves a stream. cancel() may be called at any time, even after the stream has ended. */
export interface Running {
  cancel(): void;
  /** Called when permissions may have changed. For streams whose parts require different permissions. */
  checkPermissions?(): void;
}

/** The server's side of a bidirectional stream. */
export interface BidiHandler<Req> extends Running {
  onMessage(request: Req): void;
  /** Called when the client has finished sending. */
  onHalfClose(): void;
}

/** The request side of a stream, which can be paused for backpressure. */
export interface Input {
  pause(): void;
  resume(): void;
  /** Called when the RPC has ended. */
  close?(): void;
}

/** A MessageStream backed by a gRPC call. */
export class GrpcMessageStream implements MessageStream {
  private readonly counted: CountedCall | undefined;
  private maxBytes: number = limits.watchQueueBytes;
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

  write(message: Buffer, holdMs?: number, isAlone = false): boolean {
    if (this.ended) return false;
    this.call.send(message, holdMs);
    this.maxBytes = isAlone ? 1 : limits.watchQueueBytes;
    this.full = this.call.queuedBytes >= this.maxBytes;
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

  /** Called when the RPC was canceled or its status was sent. Later writes are dropped. */
  close(): void {
    if (!this.ended) this.counted?.onEnd(CANCELLED);
    this.ended = true;
  }

  private onSent(): void {
    if (!this.full || this.ended || this.call.queuedBytes > this.maxBytes / 2) return;
    this.full = false;
    this.drained();
  }
}
