/** Keeps every sample, so that percentiles are exact. */
export class Samples {
  private values = new Float64Array(4096);
  count = 0;

  add(value: number): void {
    if (this.count === this.values.length) {
      const larger = new Float64Array(2 * this.values.length);
      larger.set(this.values);
      this.values = larger;
    }
    this.values[this.count++] = value;
  }

  countUpTo(limit: number): number {
    let found = 0;
    for (let i = 0; i < this.count; i++) if ((this.values[i] ?? Number.NaN) <= limit) found++;
    return found;
  }

  /** Returns the nearest-rank percentile for each fraction (0 to 1), or NaN if there are no samples. */
  percentiles(shares: readonly number[]): number[] {
    const sorted = this.values.slice(0, this.count).sort();
    return shares.map((share) => sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? Number.NaN);
  }
}
