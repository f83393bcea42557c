/** Protobuf varint helpers for the hand-written codecs on hot paths. Values must be non-negative safe integers. */

const two28 = 2 ** 28;
const two35 = 2 ** 35;

/** Returns the encoded size of a varint. */
export function varintLength(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x20_0000) return 3;
  if (value < two28) return 4;
  let length = 5;
  for (let rest = value / two35; rest >= 1; rest /= 0x80) length++;
  return length;
}

/** Returns the encoded size of a varint field with a one-byte tag. proto3 omits a value of 0. */
export function fieldSize(value: number): number {
  return value === 0 ? 0 : 1 + varintLength(value);
}

/** Returns the encoded size of a length-delimited field with a one-byte tag. */
export function sectionSize(length: number): number {
  return 1 + varintLength(length) + length;
}

/** @returns the offset after the varint */
export function writeVarint(out: Uint8Array, at: number, value: number): number {
  let rest = value;
  let next = at;
  // Bitwise shifts work only on 32 bits.
  while (rest > 0x7fff_ffff) {
    out[next++] = (rest % 0x80) | 0x80;
    rest = Math.floor(rest / 0x80);
  }
  while (rest >= 0x80) {
    out[next++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  out[next++] = rest;
  return next;
}
