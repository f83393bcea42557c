/** What a connection has to say of its table of headers when the other side changes the room for it (RFC 7541 §4.2). */
import { tableSizeUpdate } from './header-writer.js';

const defaultBytes = 4_096;

/**
 * We keep nothing in the table, so its size means nothing to us; but a decoder that takes room away waits for our word. Of several changes between two blocks
 * it hears the smallest and the last.
 */
export class TableSize {
  /** What the other side knows from us. */
  private told = defaultBytes;
  private smallest = defaultBytes;
  private last = defaultBytes;

  /** The other side allows so much. */
  set(bytes: number): void {
    this.smallest = Math.min(this.smallest, bytes);
    this.last = bytes;
  }

  /** Whether the next header block must begin with update(). More room need not be used, and so not be told of. */
  get hasShrunk(): boolean {
    return this.smallest < this.told;
  }

  update(): Buffer {
    const { smallest, last } = this;
    this.told = last;
    this.smallest = last;
    const shrunk = tableSizeUpdate(smallest);
    return last === smallest ? shrunk : Buffer.concat([shrunk, tableSizeUpdate(last)]);
  }
}
