import type { Random } from '../base/random.js';

/** Exponential backoff with full jitter. Each delay is random between 0 and a ceiling that doubles up to a cap. */
export class Backoff {
  private ceilingMs: number;

  constructor(
    private readonly startMs: number,
    private readonly capMs: number,
    private readonly random: Random,
  ) {
    this.ceilingMs = startMs;
  }

  /**
   * Returns the next delay in milliseconds.
   * @param retryAfterMs The minimum delay that the server requested. Up to 50% jitter is added so that clients do not
   * all retry at once.
   */
  next(retryAfterMs = 0): number {
    const jitter = this.random();
    const delay = jitter * this.ceilingMs + retryAfterMs * (1 + jitter / 2);
    this.ceilingMs = Math.min(this.ceilingMs * 2, this.capMs);
    return delay;
  }

  reset(): void {
    this.ceilingMs = this.startMs;
  }
}
