/**
 * Key ranges in etcd's notation. `end` is exclusive, undefined means a single key, and '\0' means the end of the key
 * space.
 */
import type { Key } from './ids.js';

/** A range end that means "to the end of the key space". */
export const TO_THE_END = '\0' as Key;

/** Sorts after every key, because keys have one character per byte and none is above 0xff. */
export const ABOVE_ALL_KEYS = '\u0100' as Key;

/** The key prefix reserved for documents, services and the state machine's internal records. */
export const RESERVED_ROOT = '/quorate/' as Key;
/** The first key after the reserved prefix. */
export const RESERVED_BOUND = prefixEnd(RESERVED_ROOT);

/** Returns the exclusive end of the range of keys with this prefix, or TO_THE_END if no key sorts after them. */
export function prefixEnd(prefix: Key): Key {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const char = prefix.charCodeAt(i);
    if (char < 0xff) return (prefix.slice(0, i) + String.fromCharCode(char + 1)) as Key;
  }
  return TO_THE_END;
}

/** Returns the range of all keys with this prefix. */
export function prefixRange(prefix: Key): { readonly key: Key; readonly end: Key } {
  return { key: prefix, end: prefixEnd(prefix) };
}

/** Returns the exclusive upper bound of a range, so that `start <= k && k < upperBound` holds for exactly its keys. */
export function upperBound(start: Key, end: Key | undefined): Key {
  if (end === undefined) return `${start}\0` as Key;
  return end === TO_THE_END ? ABOVE_ALL_KEYS : end;
}

/** Whether the key is in the range. An inverted range is empty. */
export function inRange(key: Key, start: Key, end: Key | undefined): boolean {
  if (end === undefined) return key === start;
  return key >= start && (end === TO_THE_END || key < end);
}

/** Returns the parts of a range that lie before and after the reserved prefix. */
export function outsideReserved(
  key: Key,
  end: Key | undefined,
): { readonly key: Key; readonly end: Key | undefined }[] {
  const bound = upperBound(key, end);
  if (bound <= RESERVED_ROOT || key >= RESERVED_BOUND) return [{ key, end }];
  const before = key < RESERVED_ROOT ? [{ key, end: RESERVED_ROOT }] : [];
  return bound > RESERVED_BOUND ? [...before, { key: RESERVED_BOUND, end }] : before;
}
