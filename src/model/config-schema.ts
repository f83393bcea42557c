/** A JSON Schema is at `/quorate/schema/{namespace}/{pattern}`, as it was written. A pattern is a key, or a prefix and `*`. */
import type { Key } from '../base/ids.js';

export const SCHEMA_ROOT = '/quorate/schema/';

export function schemaKey(namespace: string, pattern: string): Key {
  return `${SCHEMA_ROOT}${namespace}/${pattern}` as Key;
}

/** Undefined: the pattern is one key. */
export function prefixOf(pattern: string): string | undefined {
  return pattern.endsWith('*') ? pattern.slice(0, -1) : undefined;
}

export function covers(pattern: string, key: string): boolean {
  const prefix = prefixOf(pattern);
  return prefix === undefined ? key === pattern : key.startsWith(prefix);
}
