/** The share of the slots that slow probes may hold. The rest keeps the checks of responsive targets on time. */
const slowShare = 0.75;

/** Lets a bounded number of probes run at once; the others wait in line. */
export class Gate {
  private readonly line = new Set<() => void>();
  private readonly slowLine = new Set<() => void>();
  private inside = 0;
  private slowInside = 0;
  private isSlowTurn = false;

  constructor(private readonly most: number) {}

  /** How many are inside. */
  get busy(): number {
    return this.inside;
  }

  /**
   * Calls `start` at once or when it is its turn. Every caller that has started calls leave() once, with the same `isSlow`.
   * @param isSlow the probe is expected to hold its slot for long
   * @returns a function that leaves the line
   */
  enter(start: () => void, isSlow = false): () => void {
    const line = isSlow ? this.slowLine : this.line;
    // A place in line is its own, even of a function that waits twice.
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

  /** The two lines take turns. */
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
