/** JSON that the protocols wrote: the machine changes single fields of it. */
import { asBuffer } from '../../../base/bytes.js';

export type JsonObject = Readonly<Record<string, unknown>>;

/** Undefined: it is not a JSON object (applying a command must not throw for it). */
export function parseObject(json: Uint8Array): JsonObject | undefined {
  try {
    const value: unknown = JSON.parse(asBuffer(json).toString('utf8'));
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * The object with other fields; those that are undefined are left out. It takes them itself: V8 needs six times as long for a copy of an object that was
 * parsed.
 */
export function objectBytes(parsed: JsonObject, ...changes: readonly object[]): Uint8Array {
  return Buffer.from(JSON.stringify(Object.assign(parsed, ...changes)));
}
