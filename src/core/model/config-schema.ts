/**
 * JSON Schemas are stored verbatim at `/quorate/schema/{namespace}/{pattern}`. A pattern is a key, or a prefix and `*`.
 */

import { prefixOf } from '../../base/documents/key-pattern.js';
import { QuorateError } from '../../base/errors.js';
import type { Key } from '../../base/ids.js';
import { prefixRange } from '../../base/ranges.js';
import { configKey } from './config-keys.js';
import { type NamedGrant, need } from './grant.js';
import { checkConfigKey, checkConfigPrefix } from './validate.js';

export const SCHEMA_ROOT = '/quorate/schema/';

export interface SchemaName {
  readonly namespace: string;
  readonly pattern: string;
}

export function schemaKey(namespace: string, pattern: string): Key {
  return `${SCHEMA_ROOT}${namespace}/${pattern}` as Key;
}

/** Returns the key range of the documents that the schema matches. */
export function coveredKeys({ namespace, pattern }: SchemaName): { readonly key: Key; readonly end: Key } {
  const prefix = prefixOf(pattern);
  const key = configKey(namespace, prefix ?? pattern);
  return prefix === undefined ? { key, end: `${key}\0` as Key } : prefixRange(key);
}

/** Returns the permission for all documents that the schema matches. */
export function coveredBy(verb: 'read' | 'write' | 'override', { namespace, pattern }: SchemaName): NamedGrant {
  const prefix = prefixOf(pattern);
  return prefix === undefined ? need.document(verb, namespace, pattern) : need.documents(verb, namespace, prefix);
}

/** Validates a key, or a key prefix followed by `*`. */
export function checkPattern(pattern: string, field: string): void {
  const prefix = prefixOf(pattern);
  if ((prefix ?? pattern).includes('*'))
    throw new QuorateError('INVALID_KEY', `${field} may contain * only at the end, as in web/*`, { field });
  if (prefix === undefined) checkConfigKey(pattern, field);
  else checkConfigPrefix(prefix, field);
}
