/** Node's timers fire after 1 ms if the delay is longer than this (about 24.8 days). */
export const maxTimerMs = 2 ** 31 - 1;

export interface Timer {
  cancel(): void;
  /** Lets the process exit while the timer is pending. */
  unref(): Timer;
}

/**
 * Like `setTimeout`, but supports any delay. Use it wherever the delay comes from a caller, a setting or a stored
 * record. With `Infinity` the callback never runs. With a negative delay or NaN it runs as soon as possible.
 */
export function setLongTimeout(callback: () => void, ms: number): Timer {
  return new LongTimeout(callback, ms);
}

/** Runs the callback after a delay, without keeping the process alive. Returns a function that cancels it. */
export function afterUnref(ms: number, callback: () => void): () => void {
  const timer = setLongTimeout(callback, ms).unref();
  return () => timer.cancel();
}

/** Resolves after the delay, or as soon as the signal is aborted. Node's `setTimeout`, imported as `sleep`, rejects then. */
export function pause(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = setLongTimeout(end, signal?.aborted ? 0 : ms);
    signal?.addEventListener('abort', end);
  });
}

/**
 * Waits at most `ms` for a promise. Returns true if it resolves in time, and rejects if it rejects in time. Otherwise
 * returns false: the work continues, and a later rejection is ignored.
 * @param options.ref false lets the process exit during the wait
 */
export function within(promise: Promise<unknown>, ms: number, { ref = true } = {}): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = setLongTimeout(() => resolve(false), ms);
    if (!ref) timer.unref();
    void promise.then(() => resolve(true), reject).then(() => timer.cancel());
  });
}

/** Like `AbortSignal.timeout`, for any delay. It does not keep the process alive. */
export function timeoutSignal(ms: number): AbortSignal {
  const controller = new AbortController();
  setLongTimeout(() => controller.abort(), ms).unref();
  return controller.signal;
}

class LongTimeout implements Timer {
  private timeout: NodeJS.Timeout;

  constructor(
    private readonly callback: () => void,
    ms: number,
  ) {
    this.timeout = this.schedule(ms);
  }

  cancel(): void {
    clearTimeout(this.timeout);
  }

  unref(): Timer {
    this.timeout.unref();
    return this;
  }

  private schedule(ms: number): NodeJS.Timeout {
    if (ms > maxTimerMs) return setTimeout(() => this.extend(ms - maxTimerMs), maxTimerMs);
    return setTimeout(this.callback, ms > 0 ? ms : 0);
  }

  private extend(ms: number): void {
    const hadRef = this.timeout.hasRef();
    this.timeout = this.schedule(ms);
    if (!hadRef) this.timeout.unref();
  }
}
