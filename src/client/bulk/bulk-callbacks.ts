/** Runs a bulk writer's callbacks. They decide what becomes of a write, so their failures go to the caller of `flush()`. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { setLongTimeout } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import { invoke, isThenable } from '../callbacks.js';
import { Waiters } from '../waiters.js';

type CallbackName = 'onRefused' | 'onAcknowledged';

export class BulkCallbacks {
  private readonly pending = new Set<Promise<void>>();
  /** Tells a flush from within a callback, which must not wait for that callback. */
  private readonly context = new AsyncLocalStorage<{ isRunning: boolean }>();
  private readonly waiting = new Set<Waiters<void>>();
  /** The first failure since the last flush. */
  private failure: { readonly name: CallbackName; readonly thrown: unknown } | undefined;
  private isAbandoned = false;

  constructor(private readonly log: Log) {}

  get isInCallback(): boolean {
    return this.context.getStore()?.isRunning === true;
  }

  run(name: CallbackName, callback: () => unknown): void {
    // Work that a callback has started keeps the context after the callback has finished.
    const call = { isRunning: true };
    try {
      const result = this.context.run(call, callback);
      if (isThenable(result)) {
        this.follow(name, result, call);
        return;
      }
    } catch (thrown) {
      this.onFailure(name, thrown);
    }
    call.isRunning = false;
    this.releaseContext();
  }

  /**
   * Waits for the callbacks that are running now, or until something else ends the writer. The timeout is for callbacks
   * that hang, so each of these that settles restarts it.
   * @throws the first failure since the last call, or QuorateError DEADLINE_EXCEEDED or CANCELLED
   */
  async settled(signal: AbortSignal | undefined, timeoutMs: number): Promise<void> {
    if (this.pending.size > 0) {
      const waiters = new Waiters<void>();
      this.waiting.add(waiters);
      const startTimer = () =>
        setLongTimeout(() => waiters.reject(new QuorateError('DEADLINE_EXCEEDED', timeoutText(timeoutMs))), timeoutMs);
      let timer = startTimer();
      let remaining = this.pending.size;
      const onSettled = (): void => {
        timer.cancel();
        if (--remaining === 0) waiters.resolve();
        else if (!waiters.isEmpty) timer = startTimer();
      };
      for (const callback of this.pending) void callback.then(onSettled);
      try {
        await waiters.add({ signal });
      } catch (error) {
        // A known failure says more than a timeout.
        if (!this.failure || !(error instanceof QuorateError) || error.reason !== 'DEADLINE_EXCEEDED') {
          this.waiting.delete(waiters);
          this.warnIfUnreportable();
          throw error;
        }
      } finally {
        timer.cancel();
      }
      this.waiting.delete(waiters);
    }
    const { failure } = this;
    this.failure = undefined;
    if (failure) throw failure.thrown;
  }

  /** Called when the writer ends. A callback that ends it does not cancel the flushes that wait for that callback. */
  abandon(error: QuorateError): void {
    this.isAbandoned = true;
    if (!this.isInCallback) {
      for (const waiters of this.waiting) waiters.reject(error);
      this.waiting.clear();
    }
    this.warnIfUnreportable();
    this.releaseContext();
  }

  private follow(name: CallbackName, result: PromiseLike<unknown>, call: { isRunning: boolean }): void {
    const settled = Promise.resolve(result)
      .then(undefined, (thrown: unknown) => this.onFailure(name, thrown))
      .then(() => {
        call.isRunning = false;
        this.pending.delete(settled);
        this.releaseContext();
      });
    this.pending.add(settled);
  }

  private onFailure(name: CallbackName, thrown: unknown): void {
    this.failure ??= { name, thrown };
    this.warnIfUnreportable();
  }

  /** A failure becomes a warning once no flush can throw it. */
  private warnIfUnreportable(): void {
    const { failure } = this;
    if (!failure || !this.isAbandoned || this.waiting.size > 0) return;
    this.failure = undefined;
    void invoke(this.log, `the ${failure.name} callback`, rethrow, failure.thrown);
  }

  /** Before Node.js 24, an enabled context slows down every promise of the process. */
  private releaseContext(): void {
    if (this.pending.size === 0 || this.isAbandoned) this.context.disable();
  }
}

function rethrow(thrown: unknown): never {
  throw thrown;
}

function timeoutText(timeoutMs: number): string {
  return `the writes were acknowledged, but an onRefused or onAcknowledged callback has not finished within ${timeoutMs} ms; check whether it waits for this flush`;
}
