/** An RPC stream that encodes requests and decodes responses. */
import { EventEmitter, on } from 'node:events';
import { errorMessage } from '../../base/thrown.js';
import { type CallEnd, localStatus } from '../../net/grpc/call-headers.js';
import type { Channel } from '../../net/grpc/channel.js';
import type { CallRequest, OutgoingCall } from '../../net/grpc/outgoing-call.js';
import { INTERNAL, OK } from '../../net/grpc/status.js';
import type { Method } from '../../wire/proto/schema.js';

/** Emits `data` events, followed by either `end` or `error`. Cancellation emits `error`. */
export class MessageStream<Req extends object, Res extends object> extends EventEmitter<{
  data: [Res];
  error: [CallEnd];
  end: [];
}> {
  /** A #private field, so that logging a client does not print the session credentials in the call. */
  readonly #call: OutgoingCall;

  constructor(
    channel: Channel,
    private readonly method: Method<Req, object, object, Res>,
    request: Omit<CallRequest, 'path'>,
  ) {
    super();
    this.#call = channel.call(
      { path: method.path, ...request },
      {
        onMessage: (bytes) => this.onMessage(bytes),
        onEnded: (end) => this.onEnded(end),
      },
    );
  }

  get isArriving(): boolean {
    return this.#call.isArriving;
  }

  /** @param request a message, or a Buffer that is already encoded */
  write(request: Req | Buffer): void {
    const bytes = Buffer.isBuffer(request) ? request : this.tryCodec(() => this.method.request.encode(request));
    if (bytes) this.#call.write(bytes);
  }

  end(): void {
    this.#call.end();
  }

  /** Sends a single request and closes the request stream. */
  send(request: Req | Buffer): this {
    this.write(request);
    this.end();
    return this;
  }

  /** Waits for a single response. */
  unaryResponse(done: (failure: CallEnd | null, response?: Res) => void): this {
    let unaryResponse: Res | undefined;
    this.once('data', (response) => {
      unaryResponse = response;
    });
    this.on('end', () =>
      done(unaryResponse ? null : localStatus(INTERNAL, 'the call ended without a response'), unaryResponse),
    );
    return this.on('error', done);
  }

  pause(): void {
    this.#call.pause();
  }

  resume(): void {
    this.#call.resume();
  }

  cancel(): void {
    this.#call.cancel();
  }

  /** Yields responses, applying backpressure while the consumer is slow. @throws CallEnd */
  async *[Symbol.asyncIterator](): AsyncGenerator<Res> {
    for await (const [message] of on(this, 'data', { close: ['end'], highWaterMark: 4 })) yield message;
  }

  private onEnded(end: CallEnd): void {
    if (end.code === OK) this.emit('end');
    else this.emit('error', end);
  }

  private onMessage(bytes: Buffer): void {
    // Decoded values are views into the buffer. Copy a small message so that it does not retain a large buffer.
    const own = bytes.length * 2 < bytes.buffer.byteLength ? Buffer.from(bytes) : bytes;
    const response = this.tryCodec(() => this.method.response.decode(own));
    if (response) this.emit('data', response);
  }

  private tryCodec<T>(code: () => T): T | undefined {
    try {
      return code();
    } catch (error) {
      this.#call.finish(localStatus(INTERNAL, errorMessage(error)));
      return undefined;
    }
  }
}
