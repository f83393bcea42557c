/**
 * The protobuf reader behind the generated and the hand-written codecs. Unlike protobufjs's own reader, it rejects
 * truncated input.
 */
import type * as light from 'protobufjs/light.js';
import protobuf from 'protobufjs/light.js';
import { QuorateError } from '../../base/errors.js';
import { errorMessage } from '../../base/thrown.js';
import { DecodeError } from './decode-error.js';

// The published declarations must have no default import, which a project without esModuleInterop rejects.
const BufferReader: typeof light.BufferReader = protobuf.BufferReader;

/** Reads 64-bit integers as numbers, and rejects those that a number cannot hold. */
export class Reader extends BufferReader {
  /**
   * A fast path for one-byte varints, such as tags and most lengths. protobufjs's method is too long for V8 to inline.
   */
  override uint32(): number {
    const byte = this.pos < this.len ? (this.buf[this.pos] as number) : 0x80;
    if (byte >= 0x80) return super.uint32();
    this.pos++;
    return byte;
  }

  // protobufjs declares that the three 64-bit methods below return Long, but the generated types use number.
  override int64(): never {
    return this.safeVarint(true) as never;
  }

  override uint64(): never {
    return this.safeVarint(false) as never;
  }

  override fixed64(): never {
    const low = this.fixed32();
    const high = this.fixed32();
    return safe(high * 2 ** 32 + low) as never;
  }

  /** protobufjs would return a shorter string if the input is truncated. */
  override string(): string {
    const start = this.pos;
    const length = this.uint32();
    if (this.pos + length > this.len) throw new DecodeError('truncated string');
    this.pos = start;
    return super.string();
  }

  /** Reads the length of a length-delimited field, and returns the offset of its end. */
  enter(): number {
    const end = this.uint32() + this.pos;
    if (end > this.len) throw new DecodeError('truncated field');
    return end;
  }

  /** Returns whether the message that ends at `end` has more fields. */
  isBefore(end: number): boolean {
    if (this.pos > end) throw new DecodeError('a message overruns its declared length');
    return this.pos < end;
  }

  /** Returns a number for up to seven bytes, which covers nearly all varints, and a bigint for longer ones. */
  protected varint(signed: boolean): number | bigint {
    const start = this.pos;
    let result = 0;
    let scale = 1;
    for (let i = 0; i < 7; i++) {
      const byte = this.nextByte();
      result += (byte & 0x7f) * scale;
      if (byte < 0x80) return result;
      scale *= 0x80;
    }
    const eighth = this.nextByte();
    // An eight-byte varint below 2^53 is still a safe integer. Our random IDs take this path.
    if (eighth < 0x10) return result + eighth * scale;
    this.pos = start;
    return this.longVarint(signed);
  }

  private safeVarint(signed: boolean): number {
    const value = this.varint(signed);
    return typeof value === 'number' ? value : safe(Number(value));
  }

  private longVarint(signed: boolean): bigint {
    let result = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.nextByte();
      result |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return signed ? BigInt.asIntN(64, result) : BigInt.asUintN(64, result);
    }
    throw new DecodeError('a varint is longer than ten bytes');
  }

  private nextByte(): number {
    if (this.pos >= this.len) throw new DecodeError('truncated varint');
    return this.buf[this.pos++] as number;
  }
}

/** For etcd's messages: reads 64-bit integers as decimal strings, since lease ids use all 64 bits. */
export class DecimalReader extends Reader {
  override int64(): never {
    return String(this.varint(true)) as never;
  }

  override uint64(): never {
    return String(this.varint(false)) as never;
  }
}

function safe(value: number): number {
  if (!Number.isSafeInteger(value)) throw new DecodeError('a 64-bit number is out of range');
  return value;
}

/** Runs a hand-written decoder, and turns every error but a QuorateError into a DecodeError. */
export function reading<T>(name: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof DecodeError || error instanceof QuorateError) throw error;
    throw new DecodeError(`not a ${name}: ${errorMessage(error)}`);
  }
}
