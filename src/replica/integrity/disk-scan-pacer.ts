/**
 * Paces the background comparison of the members' on-disk data. Each consistency check compares one key range (a
 * slice), and a pause follows each full pass over the data. Slices are short, because LevelDB cannot delete
 * obsolete files while one is being read.
 */
import type { Difference, Slice } from './differences.js';

const empty = Buffer.alloc(0);

export class DiskScanPacer {
  private from: Uint8Array = empty;
  private nextAt: number;

  constructor(
    private readonly pauseMs: number,
    now: number,
  ) {
    this.nextAt = now + pauseMs;
  }

  /**
   * Returns the next key range to compare across members. A range that differs is repeated until it matches. The scan
   * is suspended while a member's applied state has diverged, because then any record may differ.
   */
  next(now: number, known: readonly Difference[]): Slice | undefined {
    const differing = known.find(({ slice }) => slice);
    if (differing) return differing.slice;
    return known.length === 0 && now >= this.nextAt ? { from: this.from, to: empty } : undefined;
  }

  /**
   * Advances the disk scan after the members' records matched up to key `to`. If `to` is undefined, the full pass is
   * complete and a pause starts.
   */
  passed(to: Uint8Array | undefined, now: number): void {
    this.from = to ?? empty;
    if (!to) this.nextAt = now + this.pauseMs;
  }
}
