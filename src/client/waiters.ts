/** Waits that their callers can limit with a signal or a timeout. */

import { setLongTimeout } from '../base/async/timers.js';
import { QuorateError } from '../base/errors.js';
import { addAbortListener, removeAbortListener } from './abort-listeners.js';
import { abortSignal, milliseconds } from './checks.js';
import { cancelled } from './errors.js';

/** Options for `ready()`. They end only this wait, and the view or binding keeps loading. */
export interface ReadyOptions {
  /** Rejects with CANCELLED when aborted. The signal's reason is the error's `cause`. */
  readonly signal?: AbortSignal | undefined;
  /** Rejects with DEADLINE_EXCEEDED after this many milliseconds. By default, there is no limit. */
  readonly timeoutMs?: number | undefined;
}

/** Returns the message for a wait that has timed out. */
type TimeoutText = (timeoutMs: number) => string;

const noResponse: TimeoutText = (timeoutMs) => `no response within ${timeoutMs} ms`;

/** The callers that wait for one event. Those that give up leave nothing behind. */
export class Waiters<Value> {
  private readonly waiters = new Set<{ resolve(value: Value): void; reject(error: unknown): void }>();

  get isEmpty(): boolean {
    return this.waiters.size === 0;
  }

  add(options: ReadyOptions | undefined, timeoutText = noResponse): Promise<Value> {
    return new Promise((resolve, reject) => {
      const signal = abortSignal(options?.signal);
      const timeoutMs = options?.timeoutMs == null ? undefined : milliseconds(options.timeoutMs, 'timeoutMs');
      throwIfAborted(signal);
      const thenLeave =
        <Outcome>(settle: (outcome: Outcome) => void) =>
        (outcome: Outcome): void => {
          this.waiters.delete(waiter);
          timer?.cancel();
          removeAbortListener(signal, onAbort);
          settle(outcome);
        };
      const waiter = { resolve: thenLeave(resolve), reject: thenLeave(reject) };
      const onAbort = () => waiter.reject(aborted(signal));
      const timer =
        timeoutMs === undefined
          ? undefined
          : setLongTimeout(
              () => waiter.reject(new QuorateError('DEADLINE_EXCEEDED', timeoutText(timeoutMs))),
              timeoutMs,
            );
      addAbortListener(signal, onAbort);
      this.waiters.add(waiter);
    });
  }

  resolve(value: Value): void {
    for (const waiter of this.waiters) waiter.resolve(value);
  }

  reject(error: unknown): void {
    for (const waiter of this.waiters) waiter.reject(error);
  }
}

/** Waits for a promise, unless the signal or the timeout comes first. The work itself continues. */
export function waitFor<Value>(
  work: Promise<Value>,
  options: ReadyOptions | undefined,
  timeoutText?: TimeoutText,
): Promise<Value> {
  const waiters = new Waiters<Value>();
  work.then(
    (value) => waiters.resolve(value),
    (error: unknown) => waiters.reject(error),
  );
  return waiters.add(options, timeoutText);
}

/** @throws QuorateError CANCELLED */
export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw aborted(signal);
}

function aborted(signal: AbortSignal | undefined): QuorateError {
  return cancelled('the wait was aborted', signal);
}
