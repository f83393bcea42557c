/** Varints of protobuf for what is written by hand, because it is written very often. Numbers are safe integers of at least 0. */

const two28 = 2 ** 28;
const two35 = 2 ** 35;

/** Bytes that a number takes. */
export function varintLength(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x20_0000) return 3;
  if (value < two28) return 4;
  let length = 5;
  for (let rest = value / two35; rest >= 1; rest /= 0x80) length++;
  return length;
}

/** Bytes of a number field with a tag of one byte; proto3 leaves out 0. */
export function fieldSize(value: number): number {
  return value === 0 ? 0 : 1 + varintLength(value);
}

/** Bytes of a length-delimited field with a tag of one byte. */
export function sectionSize(length: number): number {
  return 1 + varintLength(length) + length;
}

/** @returns where the next byte goes */
export function writeVarint(out: Uint8Array, at: number, value: number): number {
  let rest = value;
  let next = at;
  // Shifts are for 32 bits.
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
