import type { Bytes } from '../../wire/http/common.js';

/** Returns the fields that identify a key, in the console's URL and in requests. */
export function keyQuery(key: Bytes): { key: string; hex: true | undefined } {
  return 'hex' in key ? { key: key.hex, hex: true } : { key: key.text, hex: undefined };
}

export function chosenKey(query: URLSearchParams): Bytes | undefined {
  const key = query.get('key');
  if (!key) return undefined;
  return query.has('hex') ? { hex: key } : { text: key };
}
