/** Tracks the HPACK dynamic table size updates that we owe the peer after it changes its limit (RFC 7541 §4.2). */
import { tableSizeUpdate } from './header-writer.js';

const defaultBytes = 4_096;

/**
 * Our encoder never uses the dynamic table, but a decoder that lowers the limit still expects a size update. If the
 * limit changes several times between two header blocks, the smallest and the last value are sent.
 */
export class TableSize {
  /** The size that was last sent to the peer. */
  private announced = defaultBytes;
  private smallest = defaultBytes;
  private last = defaultBytes;

  /** Records the peer's new limit. */
  set(bytes: number): void {
    this.smallest = Math.min(this.smallest, bytes);
    this.last = bytes;
  }

  /**
   * True if the peer lowered its HPACK table size limit, so the next header block must start with update(). A higher
   * limit needs no update.
   */
  get hasShrunk(): boolean {
    return this.smallest < this.announced;
  }

  update(): Buffer {
    const { smallest, last } = this;
    this.announced = last;
    this.smallest = last;
    const shrunk = tableSizeUpdate(smallest);
    return last === smallest ? shrunk : Buffer.concat([shrunk, tableSizeUpdate(last)]);
  }
}
