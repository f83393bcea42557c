/**
 * A low-level protobuf writer with a growable buffer. It is for hot paths, where the generic codec's object per nesting
 * level would double the cost. Numbers must be non-negative safe integers.
 */
import { assert } from '../../base/assert.js';
import { varintLength, writeVarint } from './varint.js';

/** Wire types. */
export const VARINT = 0;
export const FIXED64 = 1;
export const BYTES = 2;
/** Up to this many characters, a JavaScript loop is faster than a call into native code. */
const shortText = 32;
const two32 = 2 ** 32;
/** The maximum varint size of a safe integer. */
const maxVarintBytes = 8;

export class WireWriter {
  protected memory: Buffer;
  protected length = 0;
  /** Caches `memory.length`, because in Node 20 reading a typed array's length is a call even in optimized code. */
  protected capacity: number;

  /** @param bytes the initial capacity; if it is exact, `written` has no unused memory behind it */
  constructor(bytes: number) {
    this.memory = Buffer.allocUnsafe(bytes);
    this.capacity = bytes;
  }

  /** A view of the bytes written so far. */
  get written(): Buffer {
    const { memory, length } = this;
    return length === this.capacity ? memory : memory.subarray(0, length);
  }

  get writtenBytes(): number {
    return this.length;
  }

  byte(value: number): void {
    this.reserve(1);
    this.memory[this.length++] = value;
  }

  varint(value: number): void {
    // Compute the varint's exact length only if the largest possible varint might not fit in the buffer.
    if (this.length + maxVarintBytes > this.capacity) this.reserve(varintLength(value));
    this.length = writeVarint(this.memory, this.length, value);
  }

  bytes(value: Uint8Array): void {
    const { length } = value;
    this.reserve(length);
    this.memory.set(value, this.length);
    this.length += length;
  }

  /** Writes one byte per character. */
  latin1(value: string): void {
    const { length } = value;
    this.reserve(length);
    const { memory, length: at } = this;
    if (length > shortText) memory.write(value, at, 'latin1');
    else for (let i = 0; i < length; i++) memory[at + i] = value.charCodeAt(i);
    this.length = at + length;
  }

  /** @param bytes an upper bound for the encoded size */
  utf8(value: string, bytes = value.length * 3): void {
    this.reserve(bytes);
    this.length += this.memory.write(value, this.length, 'utf8');
  }

  /** Starts a length-delimited field. The caller must then write exactly `length` bytes. */
  section(field: number, length: number): void {
    this.tagged((field << 3) | BYTES, length);
  }

  /** Writes the field even if it is 0. */
  fixed64Field(field: number, value: number): void {
    this.varint((field << 3) | FIXED64);
    this.reserve(8);
    const high = Math.floor(value / two32);
    this.length = this.memory.writeUInt32LE(value - high * two32, this.length);
    this.length = this.memory.writeUInt32LE(high, this.length);
  }

  /** This and the following methods omit a field that has its default value. */
  numberField(field: number, value: number): void {
    if (value !== 0) this.tagged((field << 3) | VARINT, value);
  }

  bytesField(field: number, value: Uint8Array): void {
    const { length } = value;
    if (length === 0) return;
    this.section(field, length);
    this.bytes(value);
  }

  flagField(field: number, value: boolean): void {
    if (value) this.tagged((field << 3) | VARINT, 1);
  }

  /** Writes a bytes field from a binary string, or a string field from ASCII. */
  latin1Field(field: number, value: string): void {
    if (value.length === 0) return;
    this.section(field, value.length);
    this.latin1(value);
  }

  /** Writes a tag and a varint with one bounds check if possible, because this pair is the most common write. */
  private tagged(tag: number, value: number): void {
    const { memory, length } = this;
    if (tag < 0x80 && length + 1 + maxVarintBytes <= this.capacity) {
      memory[length] = tag;
      this.length = writeVarint(memory, length + 1, value);
      return;
    }
    this.varint(tag);
    this.varint(value);
  }

  protected reserve(bytes: number): void {
    if (this.length + bytes > this.capacity) this.grow(this.length + bytes);
  }

  private grow(needed: number): void {
    assert(needed < 2 ** 31, 'a message is smaller than 2 GiB');
    const { memory } = this;
    this.renew(Math.max(needed, this.capacity * 2));
    memory.copy(this.memory, 0, 0, this.length);
  }

  /** Switches to a new buffer without copying the written bytes. */
  protected renew(bytes: number): void {
    this.memory = Buffer.allocUnsafe(bytes);
    this.capacity = bytes;
  }
}
