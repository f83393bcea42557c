/** How much work a peer may cause that gets it nothing: floods of calls that are begun and reset (CVE-2023-44487, CVE-2025-8671), and of settings (CVE-2019-9515). */
import { ConnectionError, ErrorCode } from './frames.js';

/** So much at once, and then so much a second. */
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

/** What it throws is a ConnectionError ENHANCE_YOUR_CALM. */
export class FloodLimit {
  private readonly resets = new Bucket(20_000, 2_000, 'too many calls are begun and reset');
  private readonly settings = new Bucket(500, 10, 'too many settings');

  /** A call came to nothing: many do when they reach their deadline together. */
  onReset(now: number): void {
    this.resets.take(now);
  }

  /** New settings, which may concern every stream. */
  onSettings(now: number): void {
    this.settings.take(now);
  }
}
