/**
 * The slow comparison of what is on disk: with each question a slice of the records, from the first to the last, then a pause. A slice is short, because what is
 * read must stay as it was, and the database can give back nothing that is deleted meanwhile.
 */
import type { Difference, Slice } from './differences.js';

const nothing = Buffer.alloc(0);

export class DiskPass {
  private from: Uint8Array = nothing;
  private nextAt: number;

  constructor(
    private readonly pauseMs: number,
    now: number,
  ) {
    this.nextAt = now + pauseMs;
  }

  /** What to compare next. Where members differ the pass waits until they hold the same there; and while they apply differently all records may differ. */
  next(now: number, known: readonly Difference[]): Slice | undefined {
    const differing = known.find(({ slice }) => slice);
    if (differing) return differing.slice;
    return known.length === 0 && now >= this.nextAt ? { from: this.from, to: nothing } : undefined;
  }

  /** Those who answered hold the same up to here; undefined: to the end. */
  passed(to: Uint8Array | undefined, now: number): void {
    this.from = to ?? nothing;
    if (!to) this.nextAt = now + this.pauseMs;
  }
}
