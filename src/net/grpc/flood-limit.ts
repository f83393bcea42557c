/**
 * Rate-limits frames that can be abused: rapid stream resets (CVE-2023-44487, CVE-2025-8671) and SETTINGS floods
 * (CVE-2019-9515).
 */
import { ConnectionError, ErrorCode } from './frames.js';

/** A token bucket with a burst size and a refill rate. */
class Bucket {
  private left: number;
  private at = 0;

  constructor(
    private readonly atOnce: number,
    private readonly perSecond: number,
    private readonly why: string,
  ) {
    this.left = atOnce;
  }

  /** @throws ConnectionError ENHANCE_YOUR_CALM */
  take(now: number): void {
    this.left = Math.min(this.atOnce, this.left + ((now - this.at) / 1_000) * this.perSecond) - 1;
    this.at = now;
    if (this.left < 0) throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, this.why);
  }
}

/** Each method throws ConnectionError ENHANCE_YOUR_CALM when its limit is exceeded. */
export class FloodLimit {
  private readonly resets = new Bucket(20_000, 2_000, 'too many stream resets');
  private readonly settings = new Bucket(500, 10, 'too many SETTINGS frames');

  /** Counts a stream reset. The burst allowance is large because many calls can reach their deadline together. */
  onReset(now: number): void {
    this.resets.take(now);
  }

  /** Counts a SETTINGS frame, which can affect every open stream. */
  onSettings(now: number): void {
    this.settings.take(now);
  }
}
