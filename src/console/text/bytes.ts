import type { Bytes } from '../../wire/http/common.js';

export function bytesOf(given: Bytes): Uint8Array<ArrayBuffer> {
  if ('text' in given) return new TextEncoder().encode(given.text);
  return new Uint8Array(given.hex.length / 2).map((_, i) => Number.parseInt(given.hex.slice(2 * i, 2 * i + 2), 16));
}

export function hexOf(bytes: Uint8Array, between = ''): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(between);
}

export function isHex(text: string): boolean {
  return text.length % 2 === 0 && !/[^0-9a-f]/i.test(text);
}

/** Formats bytes as text, or as hex if they are not UTF-8 or contain invisible control characters. */
export function readable(given: Bytes): string {
  if ('hex' in given) return `0x${given.hex}`;
  return /(?![\t\n\r])\p{Cc}/u.test(given.text) ? `0x${hexOf(bytesOf(given))}` : given.text;
}
