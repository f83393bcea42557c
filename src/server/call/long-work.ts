/** Works for one caller; returns whether it is done. Takes a millisecond or so. */
export type Step = () => boolean;

/** How long all long work together may hold a turn of the event loop: half of what a turn may take, 10 ms, so that heartbeats are in time. */
const sliceMs = 4;

/** What takes many steps is done in turns of the event loop, between which all else goes on, and by turns among the callers. */
export class LongWork {
  private readonly steps: Step[] = [];
  /** This turn of the event loop has had its share. */
  private hasWorked = false;

  /** Calls `step` until it returns true, now and later. It must not throw. */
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
