/** One timer for the pending calls and the selector, which avoids a timer per call. */
import type { QuorateError } from '../../base/errors.js';

export interface WaitingCall {
  /** @param now The current time, by performance.now(). */
  sweep(now: number): void;
  abort(error: QuorateError): void;
}

export class WaitingCalls {
  private readonly calls = new Set<WaitingCall>();
  private sweeper: NodeJS.Timeout | undefined;

  constructor(private readonly sweepMs: number) {}

  add(call: WaitingCall): void {
    this.calls.add(call);
    // The timer is unref'd because the socket of a call in flight keeps the process alive.
    this.sweeper ??= setInterval(() => this.sweep(), this.sweepMs).unref();
  }

  delete(call: WaitingCall): void {
    this.calls.delete(call);
  }

  abortAll(error: QuorateError): void {
    for (const call of [...this.calls]) call.abort(error);
    if (this.calls.size === 0) this.stop();
  }

  private sweep(): void {
    // Stop the timer here instead of in delete(), so that sequential calls reuse it.
    if (this.calls.size === 0) this.stop();
    const now = performance.now();
    for (const call of this.calls) call.sweep(now);
  }

  private stop(): void {
    clearInterval(this.sweeper);
    this.sweeper = undefined;
  }
}
