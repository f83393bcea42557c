/** Every stored value ends with a CRC-32 of its key and value. */
import { crc32 } from 'node:zlib';
import { uncoveredBytes } from './schema.js';

export const CHECKSUM_BYTES = 4;

/** Verifies a record. Returns a view of the value without its checksum, or undefined if the checksum does not match. */
export function intactValue(key: Uint8Array, stored: Buffer): Buffer | undefined {
  const end = stored.length - CHECKSUM_BYTES;
  if (end < 0) return undefined;
  const value = stored.subarray(0, end);
  return crc32(value, shortCrc32(key, uncoveredBytes(key))) === stored.readUInt32BE(end) ? value : undefined;
}

const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let value = byte;
  for (let bit = 0; bit < 8; bit++) value = value & 1 ? (value >>> 1) ^ 0xedb88320 : value >>> 1;
  return value;
});

/** Returns the CRC-32 of the bytes from `from` on. For short inputs this is faster than calling zlib. */
function shortCrc32(bytes: Uint8Array, from: number): number {
  let crc = -1;
  for (let i = from; i < bytes.length; i++)
    crc = (crc >>> 8) ^ (crcTable[(crc ^ (bytes[i] as number)) & 0xff] as number);
  return ~crc >>> 0;
}
