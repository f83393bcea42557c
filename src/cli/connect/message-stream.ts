/** A call whose messages are encoded and decoded. */
import { EventEmitter, on } from 'node:events';
import { messageOf } from '../../client/errors.js';
import { type CallEnd, ownEnd } from '../../net/grpc/call-headers.js';
import type { Channel } from '../../net/grpc/channel.js';
import type { CallRequest, OutgoingCall } from '../../net/grpc/outgoing-call.js';
import { INTERNAL, OK } from '../../net/grpc/status.js';
import type { Method } from '../../wire/proto/schema.js';

/** After its data it emits either `end` or `error`; the latter also when it is cancelled. */
export class MessageStream<Req extends object, Res extends object> extends EventEmitter<{
  data: [Res];
  error: [CallEnd];
  end: [];
}> {
  /** Out of sight of who logs a client: it holds a session. */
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
        onEnded: (end) => (end.code === OK ? this.emit('end') : this.emit('error', end)),
      },
    );
  }

  /** @param request a Buffer is encoded already */
  write(request: Req | Buffer): void {
    const bytes = Buffer.isBuffer(request) ? request : this.coded(() => this.method.request.encode(request));
    if (bytes) this.#call.write(bytes);
  }

  end(): void {
    this.#call.end();
  }

  /** The only request. */
  send(request: Req | Buffer): this {
    this.write(request);
    this.end();
    return this;
  }

  /** The only response. */
  answer(done: (failure: CallEnd | null, response?: Res) => void): this {
    let answer: Res | undefined;
    this.once('data', (response) => {
      answer = response;
    });
    this.on('end', () => done(answer ? null : ownEnd(INTERNAL, 'the call ended without an answer'), answer));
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

  /** The server waits while they are not taken. @throws CallEnd */
  async *[Symbol.asyncIterator](): AsyncGenerator<Res> {
    for await (const [message] of on(this, 'data', { close: ['end'], highWaterMark: 4 })) yield message;
  }

  private onMessage(bytes: Buffer): void {
    // Values are views of their message, and a small one would keep all alive that came with it.
    const own = bytes.length * 2 < bytes.buffer.byteLength ? Buffer.from(bytes) : bytes;
    const response = this.coded(() => this.method.response.decode(own));
    if (response) this.emit('data', response);
  }

  private coded<T>(code: () => T): T | undefined {
    try {
      return code();
    } catch (error) {
      this.#call.finish(ownEnd(INTERNAL, messageOf(error)));
      return undefined;
    }
  }
}
