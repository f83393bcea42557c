/** The fraction of slots that slow probes may hold. The rest keeps checks of responsive targets on schedule. */
const slowShare = 0.75;

/** Limits the number of concurrent probes and queues the rest. */
export class ProbeLimiter {
  private readonly queue = new Set<() => void>();
  private readonly slowQueue = new Set<() => void>();
  private running = 0;
  private slowRunning = 0;
  private isSlowTurn = false;

  constructor(private readonly maxConcurrent: number) {}

  /** Number of running probes. */
  get busy(): number {
    return this.running;
  }

  /**
   * Calls `start` as soon as a slot is free. Every started probe must call leave() once, with the same `isSlow`.
   * @param isSlow whether the probe is expected to hold its slot for a long time
   * @returns a function that removes the probe from the queue
   */
  enter(start: () => void, isSlow = false): () => void {
    const queue = isSlow ? this.slowQueue : this.queue;
    // Wrap the function, so that queuing it twice creates two entries in the Set.
    const turn = () => start();
    queue.add(turn);
    this.admit();
    return () => queue.delete(turn);
  }

  leave(isSlow = false): void {
    this.running--;
    if (isSlow) this.slowRunning--;
    this.admit();
  }

  /** Alternates between the two queues. */
  private admit(): void {
    if (this.running >= this.maxConcurrent) return;
    const maySlowEnter = this.slowQueue.size > 0 && this.slowRunning < this.maxConcurrent * slowShare;
    const isSlow = maySlowEnter && (this.isSlowTurn || this.queue.size === 0);
    const queue = isSlow ? this.slowQueue : this.queue;
    const [next] = queue;
    if (!next) return;
    queue.delete(next);
    this.isSlowTurn = !isSlow;
    this.running++;
    if (isSlow) this.slowRunning++;
    next();
  }
}
