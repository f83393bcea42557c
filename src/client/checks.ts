/**
 * What callers pass in, checked before anything is sent: types are no help to programs in JavaScript, nor to values that were read from somewhere. What has
 * one meaning is taken, so the port '80' is 80; all else is a TypeError that names the field.
 */

import { types } from 'node:util';
import { stringifyExactJson } from './exact-json.js';

/** @param rule completes "FIELD must be …" */
export function wrong(field: string, rule: string, value: unknown): TypeError {
  return new TypeError(`${field} must be ${rule}, not ${described(value)}`);
}

const mostShown = 40;

function described(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return value.length > mostShown ? `a text of ${value.length} characters` : `the text ${JSON.stringify(value)}`;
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
  throw wrong(field, 'text', value);
}

/** @param isValid beside being a number */
function number(value: unknown, field: string, rule: string, isValid: (value: number) => boolean): number {
  const found = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
  if (typeof found === 'number' && isValid(found)) return found;
  throw wrong(field, rule, value);
}

export function wholeNumber(value: unknown, field: string): number {
  return number(value, field, 'a whole number', Number.isSafeInteger);
}

/** A number for this process alone: it may have a fraction, and be endless. */
export function numberFrom(least: number, value: unknown, field: string): number {
  return number(value, field, `a number from ${least} on`, (found) => found >= least);
}

/** A time to wait; one that is over already is no mistake. */
export function milliseconds(value: unknown, field: string): number {
  return number(value, field, 'a number of milliseconds', (found) => !Number.isNaN(found));
}

/** What 0.1.0 took for true and false, but for texts that say the contrary. */
export function flag(value: unknown, field: string): boolean {
  if (typeof value === 'boolean') return value;
  if (value === 'true' || value === 1) return true;
  if (value === 'false' || value === 0) return false;
  throw wrong(field, 'true or false', value);
}

/** The entry of a table, whatever the case of its name. */
export function oneOf<T>(table: Readonly<Record<string, T>>, value: unknown, field: string): T {
  if (typeof value === 'string') {
    if (Object.hasOwn(table, value)) return table[value] as T;
    const name = Object.keys(table).find((each) => each.toLowerCase() === value.toLowerCase());
    const found = name === undefined ? undefined : table[name];
    if (found !== undefined) return found;
  }
  throw wrong(field, `one of ${Object.keys(table).join(', ')}`, value);
}

/** A copy. One text is a list of one: taken for a list it would be one of letters. */
export function list<T>(value: Iterable<T> | T, field: string): T[] {
  if (typeof value === 'string') return [value];
  if (isIterable(value)) return [...value];
  throw wrong(field, 'a list', value);
}

function isIterable<T>(value: Iterable<T> | T): value is Iterable<T> {
  return typeof value === 'object' && value !== null && Symbol.iterator in value;
}

/** Text stays text. */
export function textOrBytes(value: unknown, field: string): string | Uint8Array {
  if (typeof value === 'string' || types.isUint8Array(value)) return value;
  const bytes = bytesOf(value);
  if (bytes) return bytes;
  throw wrong(field, 'text or bytes', value);
}

/** The memory behind an object that is nothing else. */
function bytesOf(value: unknown): Uint8Array | undefined {
  if (types.isUint8Array(value)) return value;
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  return types.isAnyArrayBuffer(value) ? new Uint8Array(value) : undefined;
}

export interface Content {
  /** Text is to be UTF-8. */
  readonly value: string | Uint8Array;
  readonly contentType: string | undefined;
}

/** What a document is to hold: text and bytes as they are, any other object as JSON, which its content type then says. */
export function content(value: unknown, contentType: string | undefined, field: string): Content {
  if (typeof value === 'string') return { value, contentType };
  const bytes = bytesOf(value);
  if (bytes) return { value: bytes, contentType };
  if (typeof value !== 'object' || value === null)
    throw wrong(field, 'text, bytes or an object, which is written as JSON', value);
  return jsonContent(value, contentType, field);
}

/** @throws TypeError for what JSON cannot say */
export function jsonContent(value: unknown, contentType: string | undefined, field: string): Content {
  const json = stringifyExactJson(value);
  // A Map, a Set, an Error or a promise that nobody awaited: JSON would drop all that is in it.
  if (json === undefined || (json === '{}' && !isPlain(value)))
    throw wrong(field, 'something that JSON can say', value);
  return { value: json, contentType: contentType ?? 'application/json' };
}

/** Of this realm or another one. */
function isPlain(value: unknown): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
