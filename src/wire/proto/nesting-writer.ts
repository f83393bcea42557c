/**
 * A protobuf writer that reuses one buffer across messages, and supports nested messages whose length is not known in
 * advance.
 */
import { varintLength, writeVarint } from './varint.js';
import { VARINT, WireWriter } from './wire-writer.js';

const FIRST_BYTES = 1024;
/** A buffer that grew beyond this size is handed over with its message instead of being reused. */
const KEEP_BYTES = 256 * 1024;

export class NestingWriter extends WireWriter {
  constructor() {
    super(FIRST_BYTES);
  }

  begin(): void {
    this.length = 0;
  }

  /** Returns the message, which the caller may retain. */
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

  /** Starts a nested message. @returns the offset to pass to close() */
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

  /** Writes a string field, even if it is empty. */
  textField(field: number, value: string): void {
    const bytes = Buffer.byteLength(value);
    this.section(field, bytes);
    this.utf8(value, bytes);
  }

  /** Writes a signed int64 field, even if it is 0. */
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
