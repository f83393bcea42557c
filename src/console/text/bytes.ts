import { visibleName } from '../../base/text/visible-name.js';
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
export function readableValue(given: Bytes): string {
  if ('hex' in given) return `0x${given.hex}`;
  return /(?![\t\n\r])\p{Cc}/u.test(given.text) ? `0x${hexOf(bytesOf(given))}` : given.text;
}

/** Formats a key so that no other key looks the same. Text is quoted if it looks like hex, or has hidden whitespace. */
export function readable(key: Bytes): string {
  const text = readableValue(key);
  if (!('text' in key) || text !== key.text) return text;
  if (/^0x[0-9a-f]+$/.test(text)) return `"${text}"`;
  // A single space between two words is visible, but a browser collapses several.
  const words = text.replace(/(?<=\S) (?=\S)/g, '');
  return visibleName(words) === words ? text : visibleName(text).replace(/(?<= ) /g, '\\u0020');
}
