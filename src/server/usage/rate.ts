/** Interval at which rates start a new window. */
export const rateWindowMs = 5_000;

/** Counts events, and reports their rate over the last one to two windows. */
export class Rate {
  total = 0;
  /** The totals at the start of the previous window and of the current one. */
  private before = 0;
  private begin = 0;

  /** The number of events in the current window and the previous one. */
  get recent(): number {
    return this.total - this.before;
  }

  startWindow(): void {
    this.before = this.begin;
    this.begin = this.total;
  }
}
