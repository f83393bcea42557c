/** Learns from a server's recent requests how long one may wait for its response before it counts as hung. */
import { durationBoundsMs, durationBucket } from '../../base/documents/outcomes.js';
import { ShortTimeouts } from './short-timeouts.js';

/** The limit until enough requests have succeeded. It is just over the common long poll of 30 s. */
const initialMs = 35_000;
const minMs = 5_000;
/** The maximum is just under the common timeout of one second. */
const [minDisconnectMs, maxDisconnectMs] = [100, 900];
const [minSamples, maxSamples] = [20, 1_000];

export class HangLimit {
  ms = initialMs;
  /** A caller that leaves after this long has timed out. */
  disconnectMs = maxDisconnectMs;
  readonly shortTimeouts = new ShortTimeouts();
  private recent = new Array<number>(durationBoundsMs.length + 1).fill(0);

  /** Call this also for a request that succeeds after it was counted as hung, or slow routes would stay hung. */
  learn(ms: number): void {
    this.shortTimeouts.learn(ms);
    const { recent } = this;
    const own = durationBucket(ms);
    recent[own] = (recent[own] ?? 0) + 1;
    const total = recent.reduce((sum, count) => sum + count, 0);
    if (total < minSamples) return;
    this.ms = Math.max(minMs, 4 * this.percentileMs(99, total));
    // The 99th percentile would let a few slow requests hide short timeouts.
    this.disconnectMs = Math.min(Math.max(minDisconnectMs, 2 * this.percentileMs(95, total)), maxDisconnectMs);
    if (total >= maxSamples) this.recent = recent.map((count) => count >> 1);
  }

  /** Records that a caller left without a response after `ms`, and returns true if that counts as a timeout. */
  noteDisconnect(ms: number): boolean {
    return ms >= this.disconnectMs || this.shortTimeouts.noteDisconnect(ms);
  }

  /** Returns the upper bound of the percentile's bucket. */
  private percentileMs(percent: number, total: number): number {
    let seen = 0;
    const bucket = this.recent.findIndex((count) => {
      seen += count;
      return 100 * seen >= percent * total;
    });
    return 4 << bucket;
  }
}
