/** The fraction of slots that slow probes may hold. The rest keeps checks of responsive targets on schedule. */
const slowShare = 0.75;

/** Limits the number of concurrent probes and queues the rest. */
export class Gate {
  private readonly line = new Set<() => void>();
  private readonly slowLine = new Set<() => void>();
  private inside = 0;
  private slowInside = 0;
  private isSlowTurn = false;

  constructor(private readonly most: number) {}

  /** Number of running probes. */
  get busy(): number {
    return this.inside;
  }

  /**
   * Calls `start` as soon as a slot is free. Every started probe must call leave() once, with the same `isSlow`.
   * @param isSlow whether the probe is expected to hold its slot for a long time
   * @returns a function that removes the probe from the queue
   */
  enter(start: () => void, isSlow = false): () => void {
    const line = isSlow ? this.slowLine : this.line;
    // Wrap the function, so that queuing it twice creates two entries in the Set.
    const turn = () => start();
    line.add(turn);
    this.admit();
    return () => line.delete(turn);
  }

  leave(isSlow = false): void {
    this.inside--;
    if (isSlow) this.slowInside--;
    this.admit();
  }

  /** Alternates between the two queues. */
  private admit(): void {
    if (this.inside >= this.most) return;
    const maySlowEnter = this.slowLine.size > 0 && this.slowInside < this.most * slowShare;
    const isSlow = maySlowEnter && (this.isSlowTurn || this.line.size === 0);
    const line = isSlow ? this.slowLine : this.line;
    const [next] = line;
    if (!next) return;
    line.delete(next);
    this.isSlowTurn = !isSlow;
    this.inside++;
    if (isSlow) this.slowInside++;
    next();
  }
}
