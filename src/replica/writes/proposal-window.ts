/**
 * How many commands of this member may be on their way to being applied. What is on its way is in order for good, so a queue that is fair must not hand out
 * more than keeps the leader busy: as many as were applied in a fifth of a second, and always enough for a slow disk or a far leader.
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
