/** A token bucket that holds one second's worth of tokens. Each call passes the rate, so a new quota applies at once. */
export class TokenBucket {
  /** Negative while a large write is being paid off. */
  private tokens = 0;
  private filledAtMs = Number.NEGATIVE_INFINITY;

  /** Refills the bucket and returns its tokens. */
  available(perSecond: number, nowMs: number): number {
    if (perSecond === 0) return 0;
    this.tokens = Math.min(perSecond, this.tokens + ((nowMs - this.filledAtMs) * perSecond) / 1_000);
    this.filledAtMs = nowMs;
    return this.tokens;
  }

  take(tokens: number): void {
    this.tokens -= tokens;
  }

  /** Returns how long after the last refill the bucket holds this many tokens, or is full. */
  msUntil(tokens: number, perSecond: number): number {
    return Math.max(0, Math.ceil((1_000 * (Math.min(tokens, perSecond) - this.tokens)) / perSecond));
  }
}
