/**
 * Paces the background comparison of on-disk data. Each round compares one slice of the records, and a pause follows
 * each full pass. Slices are short, because reading one pins a database snapshot, which prevents LevelDB from
 * reclaiming deleted data.
 */
import type { Difference, Slice } from './differences.js';

const empty = Buffer.alloc(0);

export class DiskPass {
  private from: Uint8Array = empty;
  private nextAt: number;

  constructor(
    private readonly pauseMs: number,
    now: number,
  ) {
    this.nextAt = now + pauseMs;
  }

  /**
   * Returns the next slice to compare. A slice that differs is repeated until it matches. The pass is suspended while
   * the applied state has diverged, because then any record may differ.
   */
  next(now: number, known: readonly Difference[]): Slice | undefined {
    const differing = known.find(({ slice }) => slice);
    if (differing) return differing.slice;
    return known.length === 0 && now >= this.nextAt ? { from: this.from, to: empty } : undefined;
  }

  /** Records that the responding members match up to key `to`, or to the end if it is undefined. */
  passed(to: Uint8Array | undefined, now: number): void {
    this.from = to ?? empty;
    if (!to) this.nextAt = now + this.pauseMs;
  }
}
