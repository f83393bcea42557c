/** A multiset of TTLs, which knows the shortest without a scan. */
export class TtlCounts {
  private readonly counts = new Map<number, number>();
  /** The distinct TTLs, longest first. Most leases share a few, so it rarely changes. */
  private readonly sorted: number[] = [];

  /** Infinity if there is none. */
  get shortestMs(): number {
    return this.sorted.at(-1) ?? Number.POSITIVE_INFINITY;
  }

  add(ttlMs: number): void {
    const count = this.counts.get(ttlMs) ?? 0;
    this.counts.set(ttlMs, count + 1);
    if (count === 0) this.sorted.splice(this.positionOf(ttlMs), 0, ttlMs);
  }

  remove(ttlMs: number): void {
    const count = this.counts.get(ttlMs) ?? 0;
    if (count > 1) this.counts.set(ttlMs, count - 1);
    else if (this.counts.delete(ttlMs)) this.sorted.splice(this.positionOf(ttlMs), 1);
  }

  /** Returns the number of longer TTLs. */
  private positionOf(ttlMs: number): number {
    let [low, high] = [0, this.sorted.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.sorted[middle] ?? 0) > ttlMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
