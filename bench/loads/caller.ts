import type { Connection } from '../driver/connection.js';
import type { Receiver } from '../driver/receiver.js';
import { Status } from '../driver/status.js';
import type { Record } from './record.js';
import type { Request } from './requests.js';

/** The backoff after a failure, so that an unavailable store is not flooded. */
const pauseMs = 10;

/** A closed-loop caller: sends the next request when the previous one completes, until it is stopped or runs out. */
export class Caller implements Receiver {
  /** Resolves when the caller has stopped and its last request has completed. */
  readonly ended: Promise<void>;
  private onEnded: () => void = () => {};
  private request: Request | undefined;
  private sentAt = 0;
  private acknowledged = 0;
  private answered = false;
  private turn = 0;
  private stopping = false;

  constructor(
    /** Used round-robin, one per request. */
    private readonly connections: readonly Connection[],
    private readonly next: () => Request | undefined,
    private readonly record: Record,
  ) {
    this.ended = new Promise((resolve) => {
      this.onEnded = resolve;
    });
  }

  start(): void {
    const request = this.stopping ? undefined : this.next();
    if (!request) {
      this.onEnded();
      return;
    }
    const connection = this.connections[this.turn++ % this.connections.length];
    if (!connection) throw new Error('a caller has no connection');
    this.request = request;
    this.answered = false;
    this.acknowledged = this.record.acknowledged;
    this.sentAt = performance.now();
    connection.call(request.path, request.message, this);
  }

  /** Stops after the request in flight. */
  stop(): void {
    this.stopping = true;
  }

  onMessage(bytes: Buffer, start: number, end: number): void {
    const { request, record } = this;
    if (this.answered || !request) {
      record.fail('a request got two responses');
      return;
    }
    this.answered = true;
    try {
      const revision = request.check(bytes, start, end, this.acknowledged);
      if (request.writes) record.wrote(revision);
    } catch (error) {
      this.request = undefined;
      record.fail(error instanceof Error ? error.message : String(error));
    }
  }

  onEnd(status: number, text: string): void {
    const ok = status === Status.OK && this.answered && this.request !== undefined;
    if (ok) this.record.done(performance.now() - this.sentAt);
    else if (status !== Status.OK) this.record.fail(`status ${status}: ${text}`);
    else if (!this.answered) this.record.fail('a request got no valid response');
    if (ok) this.start();
    else setTimeout(() => this.start(), pauseMs);
  }
}
