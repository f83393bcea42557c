/** A watch as an async iterable with a bounded queue. */

import { isDenial, type QuorateError } from '../../base/errors.js';
import { addAbortListener, removeAbortListener } from '../abort-listeners.js';
import { integer } from '../checks.js';
import type { Closable } from '../connection/connection.js';
import type { WatchOptions } from './events.js';
import type { WatchSink, WatchSource } from './resumable-watch.js';

/** The queue's high- and low-water marks, at which the stream is paused and resumed. */
const queueHigh = 16;
const queueLow = 4;

interface Waiter<Event> {
  resolve(result: IteratorResult<Event, undefined>): void;
  reject(error: QuorateError): void;
}

/**
 * An async iterator of watch events. The watch starts on the first `next()`.
 *
 * A slow consumer causes backpressure: the member coalesces changes instead of this process buffering them. Iteration
 * ends on `break`, `close()`, an aborted signal or when the client is closed. It throws if the cluster rejects it
 * at its start, as with INVALID_NAME, or denies access later. After any other error, it retries.
 */
export class Watch<Event extends { readonly kind: string; readonly revision: number }>
  implements AsyncIterableIterator<Event, undefined>, Closable
{
  /** If set before the start, this reports in place of the client that the watch gets no updates. @internal */
  onStall: ((error: QuorateError) => void) | undefined;
  private hasEvents = false;
  private readonly queue: Event[] = [];
  private readonly waiters: Waiter<Event>[] = [];
  private state: 'new' | 'running' | 'paused' | 'ended' = 'new';
  private error: QuorateError | undefined;
  /** The revision of the last yielded event. It is acknowledged when the consumer requests the next event. */
  private taken: number | undefined;
  private readonly afterRevision: number | undefined;

  /** @internal Created by `config.watch()` and `registry.watch()`. */
  constructor(
    private readonly source: WatchSource<Event>,
    private readonly options: WatchOptions = {},
  ) {
    const { afterRevision } = options;
    this.afterRevision = afterRevision == null ? undefined : integer(afterRevision, 'afterRevision');
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Returns the next event, and acknowledges the previous one. */
  next(): Promise<IteratorResult<Event, undefined>> {
    if (this.state === 'new') this.start();
    if (this.taken !== undefined && this.state !== 'ended') this.source.acknowledge(this.taken);
    this.taken = undefined;
    const event = this.queue.shift();
    if (event) {
      if (this.state === 'paused' && this.queue.length <= queueLow) {
        this.state = 'running';
        this.source.resume();
      }
      this.taken = event.revision;
      return Promise.resolve({ done: false, value: event });
    }
    if (this.error) {
      const { error } = this;
      this.error = undefined;
      return Promise.reject(error);
    }
    if (this.state === 'ended') return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve, reject) => this.waiters.push({ resolve, reject }));
  }

  /** Closes the watch. `for await` calls this on `break`. */
  return(): Promise<IteratorResult<Event, undefined>> {
    this.close();
    return Promise.resolve({ done: true, value: undefined });
  }

  /** Ends the iteration and discards any buffered events. */
  close(): void {
    this.queue.length = 0;
    this.end(undefined);
  }

  /** Calls `close()` at the end of a `using` or `await using` block. */
  [Symbol.dispose](): void {
    this.close();
  }

  private start(): void {
    const { signal } = this.options;
    if (signal?.aborted) {
      this.state = 'ended';
      return;
    }
    addAbortListener(signal, this.onAbort);
    this.state = 'running';
    const sink: WatchSink<Event> = {
      onEvent: (event) => this.onEvent(event),
      retriesAfter: ({ reason }) => this.hasEvents && !isDenial(reason),
      reportsStalls: this.onStall !== undefined,
      onStall: (error) => this.onStall?.(error),
      onEnd: (error) => this.end(error),
    };
    this.source.start(sink, this.afterRevision);
  }

  private onEvent(event: Event): void {
    this.hasEvents = true;
    if (event.kind === 'progress' && !this.options.progress) return;
    const waiter = this.waiters.shift();
    if (waiter) {
      this.taken = event.revision;
      waiter.resolve({ done: false, value: event });
      return;
    }
    this.queue.push(event);
    if (this.queue.length < queueHigh || this.state !== 'running') return;
    this.state = 'paused';
    this.source.pause();
  }

  private readonly onAbort = (): void => this.close();

  private end(error: QuorateError | undefined): void {
    if (this.state === 'ended') return;
    const started = this.state !== 'new';
    this.state = 'ended';
    removeAbortListener(this.options.signal, this.onAbort);
    if (started) this.source.close();
    const first = error && this.waiters.shift();
    if (first) first.reject(error);
    else this.error = error;
    for (const waiter of this.waiters.splice(0)) waiter.resolve({ done: true, value: undefined });
  }
}
