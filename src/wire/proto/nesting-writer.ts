/** Writes one message after the other in the same memory, with inner messages whose lengths are not known beforehand. */
import { varintLength, writeVarint } from './varint.js';
import { VARINT, WireWriter } from './wire-writer.js';

const FIRST_BYTES = 1024;
/** Memory that grew beyond this goes with its message. */
const KEEP_BYTES = 256 * 1024;

export class NestingWriter extends WireWriter {
  constructor() {
    super(FIRST_BYTES);
  }

  begin(): void {
    this.length = 0;
  }

  /** The message, which the caller may keep. */
  finish(): Buffer {
    const { written } = this;
    if (this.length > KEEP_BYTES) {
      this.renew(FIRST_BYTES);
      return written;
    }
    const copy = Buffer.allocUnsafe(this.length);
    copy.set(written);
    return copy;
  }

  /** Begins an inner message. @returns what close() needs */
  open(field: number): number {
    this.section(field, 0);
    return this.length;
  }

  close(start: number): void {
    const length = this.length - start;
    const more = varintLength(length) - 1;
    if (more > 0) {
      this.reserve(more);
      this.memory.copyWithin(start + more, start, this.length);
      this.length += more;
    }
    writeVarint(this.memory, start - 1, length);
  }

  /** Written when it is empty, too. */
  textField(field: number, value: string): void {
    const bytes = Buffer.byteLength(value);
    this.section(field, bytes);
    this.utf8(value, bytes);
  }

  /** May be negative, and is written when it is 0, too. */
  int64Field(field: number, value: number): void {
    this.varint((field << 3) | VARINT);
    if (value >= 0) {
      this.varint(value);
      return;
    }
    for (let rest = BigInt.asUintN(64, BigInt(value)); rest > 1n; rest >>= 7n) this.byte(Number(rest & 0x7fn) | 0x80);
    this.byte(1);
  }
}
