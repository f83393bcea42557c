/** Learns from a server's recent requests how long one may wait for its response before it counts as hung. */
import { durationBoundsMs, durationBucket } from '../../base/documents/outcomes.js';

/** The limit until enough requests have succeeded. It is just over the common long poll of 30 s. */
const initialMs = 35_000;
const minMs = 5_000;
const [minSamples, maxSamples] = [20, 1_000];

export class HangLimit {
  ms = initialMs;
  private recent = new Array<number>(durationBoundsMs.length + 1).fill(0);

  /** Call this also for a request that succeeds after it was counted as hung, or slow routes would stay hung. */
  learn(ms: number): void {
    const { recent } = this;
    const own = durationBucket(ms);
    recent[own] = (recent[own] ?? 0) + 1;
    const total = recent.reduce((sum, count) => sum + count, 0);
    if (total < minSamples) return;
    let slower = 0;
    const percentile99 = recent.findLastIndex((count) => {
      slower += count;
      return 100 * slower > total;
    });
    this.ms = Math.max(minMs, 4 * (4 << percentile99));
    if (total >= maxSamples) this.recent = recent.map((count) => count >> 1);
  }
}
