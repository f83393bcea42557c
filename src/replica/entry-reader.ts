/** Reads the data of a log entry, for the coders that are written by hand. */
import type { Key } from '../base/ids.js';
import { DecodeError } from '../proto/decode-error.js';
import { NumberReader } from '../proto/number-reader.js';

export class EntryReader extends NumberReader {
  private lastKey = '' as Key;

  constructor(private readonly data: Buffer) {
    super(data);
  }

  /** Reads the length of a field, and returns where that ends. */
  enter(): number {
    const end = this.uint32() + this.pos;
    if (end > this.len) throw new DecodeError('a field is cut off');
    return end;
  }

  /** Whether the message that ends there has more fields. */
  isBefore(end: number): boolean {
    if (this.pos > end) throw new DecodeError('a message does not end where it should');
    return this.pos < end;
  }

  /** A txn mostly names one key several times: one string is then made and hashed once. */
  key(): Key {
    const end = this.enter();
    if (!this.isLastKey(end)) this.lastKey = this.data.toString('latin1', this.pos, end) as Key;
    this.pos = end;
    return this.lastKey;
  }

  private isLastKey(end: number): boolean {
    const { data, pos, lastKey } = this;
    if (lastKey.length !== end - pos) return false;
    for (let i = lastKey.length - 1; i >= 0; i--) if (data[pos + i] !== lastKey.charCodeAt(i)) return false;
    return true;
  }
}
