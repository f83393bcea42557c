/**
 * An adaptive limit on this member's in-flight commands. Their order is final, so fair queuing works only if no more
 * are sent than it takes to keep the leader busy. The limit is the number applied in the last 200 ms, with a minimum
 * that suffices for a slow disk or a distant leader.
 */
const spanMs = 200;

export class InFlightWindow {
  size: number;
  private applied = 0;
  private since = 0;

  constructor(
    private readonly min: number,
    private readonly max: number,
  ) {
    this.size = min;
  }

  onApplied(): void {
    this.applied++;
  }

  onTick(now: number): void {
    const passed = now - this.since;
    if (passed < spanMs) return;
    this.size = Math.min(this.max, Math.max(this.min, Math.ceil((this.applied * spanMs) / passed)));
    this.applied = 0;
    this.since = now;
  }
}
