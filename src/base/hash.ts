/**
 * Fast non-cryptographic hashes. Their output must be identical on every host and in every version: it determines lease
 * IDs in replicated state, which member checks which instance, and which instance a key is routed to.
 */

/** 32-bit FNV-1a over the UTF-16 code units of a string. */
export function fnv1a(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash >>> 0;
}

/** FNV-1a followed by a mixing step, so that every input bit affects every output bit. */
export function hashText(text: string): number {
  return mix(fnv1a(text));
}

/**
 * The MurmurHash3 finalizer (public domain): a bijection on 32 bits in which each input bit flips about half of the
 * output bits.
 */
export function mix(value: number): number {
  let hash = value | 0;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
