import { EventEmitter, on } from 'node:events';
import { localStatus } from '../../net/grpc/call-headers.js';
import { CANCELLED } from '../../net/grpc/status.js';
import type { CallFailure } from '../errors.js';
import type { Cancellable, DuplexStream, ResponseStream } from './transport.js';

type Inner<Req, Res> = ResponseStream<Res> & Partial<DuplexStream<Req, Res>>;

/** A stream whose call starts later, or starts again because it was never sent. */
export class DeferredStream<Req, Res>
  extends EventEmitter<{ data: [Res]; error: [CallFailure]; end: [] }>
  implements DuplexStream<Req, Res>
{
  /** These are #private, so that logging a client does not print the credentials of the call. */
  #inner: Inner<Req, Res> | undefined;
  readonly #wait: Cancellable | undefined;
  /** The requests so far, while the call may still start. */
  #requests: Req[] | undefined = [];
  #isEnded = false;
  #isPaused = false;
  #isOver = false;

  /** @param wait is canceled with the stream, until the call has started */
  constructor(wait?: Cancellable) {
    super();
    this.#wait = wait;
  }

  /** @param retries returns true if it has started the call again */
  start(inner: Inner<Req, Res>, retries?: (failure: CallFailure) => boolean): void {
    this.#inner = inner;
    inner.on('data', (response) => {
      this.#requests = undefined;
      this.emit('data', response);
    });
    inner.on('error', (failure) => {
      if (this.#isOver || !this.#requests || !retries?.(failure)) this.emit('error', failure);
    });
    inner.on('end', () => this.#inner === inner && this.emit('end'));
    for (const request of this.#requests ?? []) inner.write?.(request);
    if (!retries) this.#requests = undefined;
    if (this.#isEnded) inner.end?.();
    if (this.#isPaused) inner.pause();
  }

  /** Ends a stream whose call has not started. */
  fail(failure: CallFailure): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.emit('error', failure);
  }

  write(request: Req): void {
    this.#requests?.push(request);
    this.#inner?.write?.(request);
  }

  end(): void {
    this.#isEnded = true;
    this.#inner?.end?.();
  }

  pause(): void {
    this.#isPaused = true;
    this.#inner?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#inner?.resume();
  }

  cancel(): void {
    if (this.#inner) {
      this.#isOver = true;
      this.#inner.cancel();
      return;
    }
    this.#wait?.cancel();
    queueMicrotask(() => this.fail(localStatus(CANCELLED, 'the call was canceled')));
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Res> {
    for await (const [response] of on(this, 'data', { close: ['end'], highWaterMark: 4 })) yield response;
  }
}
