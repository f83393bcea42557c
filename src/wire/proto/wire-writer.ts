/**
 * Writes protobuf by hand, field after field, into memory that grows. For what is written so often that the general coder, which makes an object for every
 * level, would cost as much as all the rest. Numbers are safe integers of at least 0.
 */
import { assert } from '../../base/assert.js';
import { varintLength, writeVarint } from './varint.js';

/** Wire types. */
export const VARINT = 0;
export const FIXED64 = 1;
export const BYTES = 2;
/** Up to so many characters a loop here is quicker than a call into native code. */
const shortText = 32;
const two32 = 2 ** 32;
/** Of a safe integer. */
const longestVarint = 8;

export class WireWriter {
  protected memory: Buffer;
  protected length = 0;
  /** The length of `memory`: to ask a typed array for it is a call in Node 20, also in optimized code. */
  protected capacity: number;

  /** @param bytes that there is room for at first; if it is exact, `written` has no spare memory behind it */
  constructor(bytes: number) {
    this.memory = Buffer.allocUnsafe(bytes);
    this.capacity = bytes;
  }

  /** All that was written, as a view. */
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
    // Only near the end it matters how long it is.
    if (this.length + longestVarint > this.capacity) this.reserve(varintLength(value));
    this.length = writeVarint(this.memory, this.length, value);
  }

  bytes(value: Uint8Array): void {
    const { length } = value;
    this.reserve(length);
    this.memory.set(value, this.length);
    this.length += length;
  }

  /** Characters that stand for one byte each. */
  latin1(value: string): void {
    const { length } = value;
    this.reserve(length);
    const { memory, length: at } = this;
    if (length > shortText) memory.write(value, at, 'latin1');
    else for (let i = 0; i < length; i++) memory[at + i] = value.charCodeAt(i);
    this.length = at + length;
  }

  /** @param bytes that the text takes, or more */
  utf8(value: string, bytes = value.length * 3): void {
    this.reserve(bytes);
    this.length += this.memory.write(value, this.length, 'utf8');
  }

  /** Begins a field of so many bytes, which must follow. */
  section(field: number, length: number): void {
    this.tagged((field << 3) | BYTES, length);
  }

  /** Written when it is 0, too. */
  fixed64Field(field: number, value: number): void {
    this.varint((field << 3) | FIXED64);
    this.reserve(8);
    const high = Math.floor(value / two32);
    this.length = this.memory.writeUInt32LE(value - high * two32, this.length);
    this.length = this.memory.writeUInt32LE(high, this.length);
  }

  /** Like all fields below: left out when it has its default value. */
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

  /** A bytes field from a binary string, or a string field of ASCII. */
  latin1Field(field: number, value: string): void {
    if (value.length === 0) return;
    this.section(field, value.length);
    this.latin1(value);
  }

  /** In one go where there is room: most of what is written is such a pair. */
  private tagged(tag: number, value: number): void {
    const { memory, length } = this;
    if (tag < 0x80 && length + 1 + longestVarint <= this.capacity) {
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

  /** Takes other memory, and leaves what was written in the old. */
  protected renew(bytes: number): void {
    this.memory = Buffer.allocUnsafe(bytes);
    this.capacity = bytes;
  }
}
