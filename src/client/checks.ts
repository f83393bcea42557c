/**
 * Runtime validation of arguments, because static types do not protect JavaScript callers or values loaded from files.
 * Unambiguous values are coerced (the port '80' becomes 80). Anything else throws a TypeError that names the field.
 */

import { types } from 'node:util';
import { stringifyExactJson } from './config/exact-json.js';

/**
 * Creates the TypeError for an invalid argument.
 * @param rule Completes the sentence "FIELD must be …".
 */
export function invalidArgument(field: string, rule: string, value: unknown): TypeError {
  return new TypeError(`${field} must be ${rule}, not ${describeValue(value)}`);
}

const maxShownLength = 40;

function describeValue(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return value.length > maxShownLength
        ? `a string of ${value.length} characters`
        : `the string ${JSON.stringify(value)}`;
    case 'object':
      if (value === null) return 'null';
      return Array.isArray(value) ? 'an array' : `an object (${value.constructor?.name ?? 'without a prototype'})`;
    case 'function':
      return 'a function';
    case 'undefined':
      return 'undefined';
    default:
      return `the ${typeof value} ${String(value)}`;
  }
}

export function text(value: unknown, field: string): string {
  if (typeof value === 'string') return value;
  throw invalidArgument(field, 'a string', value);
}

/** @param isValid An additional condition on the number. */
function number(value: unknown, field: string, rule: string, isValid: (value: number) => boolean): number {
  const found = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
  if (typeof found === 'number' && isValid(found)) return found;
  throw invalidArgument(field, rule, value);
}

export function integer(value: unknown, field: string): number {
  return number(value, field, 'an integer', Number.isSafeInteger);
}

/** Validates a number that is only used locally, so fractions and Infinity are allowed. */
export function numberAtLeast(min: number, value: unknown, field: string): number {
  return number(value, field, `a number of at least ${min}`, (found) => found >= min);
}

/** Validates a timeout. Zero and negative values are allowed. */
export function milliseconds(value: unknown, field: string): number {
  return number(value, field, 'a number of milliseconds', (found) => !Number.isNaN(found));
}

export function flag(value: unknown, field: string): boolean {
  if (typeof value === 'boolean') return value;
  throw invalidArgument(field, 'true or false', value);
}

/** Rejects an option that is set under its name in the gRPC API, because ignoring it would change the result. */
export function rejectWireName(options: object | undefined, wireName: string, name: string): void {
  if (options && Reflect.get(options, wireName)) throw new TypeError(`${wireName} is not an option: use ${name}`);
}

export function abortSignal(value: AbortSignal | undefined): AbortSignal | undefined {
  if (value && typeof value.addEventListener !== 'function') throw invalidArgument('signal', 'an AbortSignal', value);
  return value || undefined;
}

/** Looks up a value in a table, ignoring case. */
export function oneOf<T>(table: Readonly<Record<string, T>>, value: unknown, field: string): T {
  if (typeof value === 'string') {
    if (Object.hasOwn(table, value)) return table[value] as T;
    const name = Object.keys(table).find((each) => each.toLowerCase() === value.toLowerCase());
    const found = name === undefined ? undefined : table[name];
    if (found !== undefined) return found;
  }
  throw invalidArgument(field, `one of ${Object.keys(table).join(', ')}`, value);
}

/** Copies an iterable into an array. A string becomes a one-element array instead of being split into characters. */
export function list<T>(value: Iterable<T> | T, field: string): T[] {
  if (typeof value === 'string') return [value];
  if (isIterable(value)) return [...value];
  throw invalidArgument(field, 'an array', value);
}

function isIterable<T>(value: Iterable<T> | T): value is Iterable<T> {
  return typeof value === 'object' && value !== null && Symbol.iterator in value;
}

/** Validates a string or binary value. Strings are returned unchanged. */
export function textOrBytes(value: unknown, field: string): string | Uint8Array {
  if (typeof value === 'string' || types.isUint8Array(value)) return value;
  const bytes = bytesOf(value);
  if (bytes) return bytes;
  throw invalidArgument(field, 'a string or bytes', value);
}

/** Returns the bytes of a typed array, DataView or ArrayBuffer, or undefined for any other value. */
function bytesOf(value: unknown): Uint8Array | undefined {
  if (types.isUint8Array(value)) return value;
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  return types.isAnyArrayBuffer(value) ? new Uint8Array(value) : undefined;
}

export interface Content {
  /** Strings are encoded as UTF-8. */
  readonly value: string | Uint8Array;
  readonly contentType: string | undefined;
}

/**
 * Converts a value to document content. Strings and bytes are used as is. Other objects become JSON, with a JSON
 * content type.
 */
export function content(value: unknown, contentType: string | undefined, field: string): Content {
  if (typeof value === 'string') return { value, contentType };
  const bytes = bytesOf(value);
  if (bytes) return { value: bytes, contentType };
  if (typeof value !== 'object' || value === null)
    throw invalidArgument(field, 'a string, bytes or an object to store as JSON', value);
  return jsonContent(value, contentType, field);
}

/** @throws TypeError if the value cannot be serialized as JSON */
export function jsonContent(value: unknown, contentType: string | undefined, field: string): Content {
  const json = stringifyExactJson(value);
  // A Map, Set, Error or unawaited promise would silently serialize as {}.
  if (json === undefined || (json === '{}' && !isPlain(value)))
    throw invalidArgument(field, 'serializable as JSON', value);
  return { value: json, contentType: contentType ?? 'application/json' };
}

/** Returns true for a plain object from any realm. */
function isPlain(value: unknown): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
