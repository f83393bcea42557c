/**
 * Recognizes callers that time out before the disconnect threshold. One such request looks like a closed tab, but a
 * healthy server rarely has many: only a twentieth of its requests outlast its 95th percentile.
 */

const [minSamples, maxSamples] = [20, 100];
/**
 * A slow request whose caller left adds `slowScore`, and any other takes away 1, so the score rises if over about a
 * tenth of the requests are abandoned while slow.
 */
const [slowScore, timeoutScore, maxScore] = [10, 100, 200];

export class ShortTimeouts {
  private readonly latest: number[] = [];
  private successes = 0;
  private score = 0;

  learn(ms: number): void {
    this.latest[this.successes++ % maxSamples] = ms;
    this.score = Math.max(this.score - 1, 0);
  }

  /** Records an early disconnect, and returns true if it counts as a timeout. */
  noteDisconnect(ms: number): boolean {
    const isSlow = this.isSlow(ms);
    this.score = isSlow ? Math.min(this.score + slowScore, maxScore) : Math.max(this.score - 1, 0);
    return isSlow && this.score >= timeoutScore;
  }

  /** Returns true for a duration that is a quarter above the 95th percentile. */
  isSlow(ms: number): boolean {
    const { latest } = this;
    return latest.length >= minSamples && 20 * latest.filter((each) => 1.25 * each >= ms).length <= latest.length;
  }
}
