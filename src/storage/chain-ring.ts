/**
 * A ring buffer with the chain hash after each recently applied entry. Members compare these hashes to detect
 * divergence. It is on the hot path, so adding an entry costs only two array stores.
 */
import type { Index } from '../base/ids.js';
import { limits } from '../base/limits.js';
import { type ChainHash, hex } from './chain.js';

export class ChainRing {
  private readonly high = new Int32Array(limits.comparableEntries);
  private readonly low = new Int32Array(limits.comparableEntries);
  private first = 0;
  private last = 0;

  /** Restarts from a stored state or an installed snapshot. Earlier hashes are unknown. */
  reset(at: Index, chain: ChainHash): void {
    this.first = at;
    this.last = at - 1;
    this.add(at, chain);
  }

  add(at: Index, chain: ChainHash): void {
    // If indexes were skipped, which happens only in tests, the known hashes restart here.
    if (at !== this.last + 1) this.first = at;
    const slot = at % limits.comparableEntries;
    this.high[slot] = chain.high;
    this.low[slot] = chain.low;
    this.last = at;
  }

  /** Returns undefined if the entry has not been applied yet or is too old. */
  get(at: Index): string | undefined {
    if (at < this.first || at > this.last || at <= this.last - limits.comparableEntries) return undefined;
    const slot = at % limits.comparableEntries;
    return hex(this.high[slot] ?? 0) + hex(this.low[slot] ?? 0);
  }
}
