/** Traffic statistics since the member started, for the four-letter words. */
export class Traffic {
  received = 0;
  replies = 0;
  events = 0;
  minLatencyMs = 0;
  maxLatencyMs = 0;
  private sumMs = 0;

  get averageLatencyMs(): number {
    return this.sumMs / Math.max(1, this.replies);
  }

  onReply(latencyMs: number): void {
    if (this.replies++ === 0 || latencyMs < this.minLatencyMs) this.minLatencyMs = latencyMs;
    if (latencyMs > this.maxLatencyMs) this.maxLatencyMs = latencyMs;
    this.sumMs += latencyMs;
  }
}
