/** The lock that an application holds. */
import type { CallOptions } from '../options.js';
import type { Acquisition } from './acquisition.js';

/** Options for `lock`. */
export interface LockOptions {
  /** How long the lock outlives a holder that has crashed, from 1,000 to 86,400,000 ms. Default: 15,000. */
  readonly ttlMs?: number | undefined;
  /**
   * Rejects with DEADLINE_EXCEEDED after waiting this many milliseconds. Its `metadata.held` is set if someone else
   * holds the lock. With 0, the lock is taken only if it is free. By default, there is no limit.
   */
  readonly timeoutMs?: number | undefined;
  /** Ends the wait with CANCELLED when aborted. It has no effect once the lock is held. */
  readonly signal?: AbortSignal | undefined;
}

/** A lock that has been acquired. Its lease is renewed until `signal` aborts. */
export class Lock {
  readonly name: string;
  /** The fencing token, which is greater than that of every earlier holder. */
  readonly token: number;
  private readonly acquisition: Acquisition;

  /** @internal Created by `lock()`. */
  constructor(acquisition: Acquisition, name: string, token: number) {
    this.acquisition = acquisition;
    this.name = name;
    this.token = token;
  }

  /**
   * Aborts when the holder must stop: with LOCK_LOST if the lock was taken away or its lease may soon expire, and with
   * CANCELLED when it is released.
   */
  get signal(): AbortSignal {
    return this.acquisition.signal;
  }

  /** @internal The earliest time at which the lease can expire, by performance.now(). */
  get expiresAt(): number {
    return this.acquisition.expiresAt;
  }

  /**
   * Aborts `signal`, and passes the lock to the next waiter. Never rejects: if the cluster cannot be reached, the lock
   * expires with its lease.
   */
  release(options?: CallOptions): Promise<void> {
    return this.acquisition.release(options);
  }

  /** Calls `release()` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
