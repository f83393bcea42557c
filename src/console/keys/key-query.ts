import type { Bytes } from '../../wire/http/common.js';
import type { Query } from '../frame/router.js';

/** Returns the query parameters that identify a key. */
export function keyQuery(key: Bytes): Query {
  return 'hex' in key ? { key: key.hex, hex: true } : { key: key.text, hex: undefined };
}

export function chosenKey(query: URLSearchParams): Bytes | undefined {
  const key = query.get('key');
  if (!key) return undefined;
  return query.has('hex') ? { hex: key } : { text: key };
}
