/** Does about a millisecond of work for one request. Returns true when the work is done. */
export type Step = () => boolean;

/**
 * Time budget per event loop turn for all long-running work. It is under half of the 10 ms that a turn may take, so
 * that heartbeats are sent on time.
 */
const sliceMs = 4;

/** Time-slices long-running work across event loop turns, round-robin among requests. */
export class LongWork {
  private readonly steps: Step[] = [];
  /** True once the current event loop turn has used its time slice. */
  private hasWorked = false;

  /** Calls `step` until it returns true, starting immediately if possible. `step` must not throw. */
  add(step: Step): void {
    this.steps.push(step);
    if (!this.hasWorked) this.work();
  }

  private readonly work = (): void => {
    this.hasWorked = true;
    const end = performance.now() + sliceMs;
    for (let step = this.steps.shift(); step; step = this.steps.shift()) {
      if (!step()) this.steps.push(step);
      if (performance.now() >= end) break;
    }
    setImmediate(() => {
      this.hasWorked = false;
      if (this.steps.length > 0) this.work();
    });
  };
}
