/**
 * An adaptive limit on this member's in-flight commands. Their order is final, so fair queuing works only if no more
 * are sent than it takes to keep the leader busy. The limit is the number applied in the last 200 ms, with a minimum
 * that suffices for a slow disk or a distant leader.
 */
const spanMs = 200;

export class ProposalWindow {
  size: number;
  private applied = 0;
  private since = 0;

  constructor(
    private readonly least: number,
    private readonly most: number,
  ) {
    this.size = least;
  }

  onApplied(): void {
    this.applied++;
  }

  onTick(now: number): void {
    const passed = now - this.since;
    if (passed < spanMs) return;
    this.size = Math.min(this.most, Math.max(this.least, Math.ceil((this.applied * spanMs) / passed)));
    this.applied = 0;
    this.since = now;
  }
}
