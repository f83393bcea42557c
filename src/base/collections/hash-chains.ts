import { randomInt } from 'node:crypto';
import { mix } from '../hash.js';

/** Ends a chain of rows. */
export const NONE = -1;

/** As in V8's own tables, the seed is secret, so that callers cannot choose names that collide. */
const seed = randomInt(2 ** 31);

/** Differs between processes, so only speed may depend on it. To hash several texts, pass the previous result. */
export function localHash(text: string, previous = seed): number {
  let hash = previous;
  for (let at = 0; at < text.length; at++) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x5bd1e995);
    hash ^= hash >>> 15;
  }
  return mix(hash) | 0;
}

/**
 * An append-only hash table of row numbers, at 10 bytes a row. It stores no keys, so the caller verifies each match. A
 * Map takes up to 56 bytes an entry, and needs its key as a string.
 */
export class HashChains {
  size = 0;
  private readonly buckets: Int32Array;
  private readonly hashes: Int32Array;
  private readonly older: Int32Array;

  constructor(readonly capacity: number) {
    this.buckets = new Int32Array((capacity >> 1) + 1).fill(NONE);
    this.hashes = new Int32Array(capacity);
    this.older = new Int32Array(capacity);
  }

  /** Returns the new row. There must be room for it. */
  add(hash: number): number {
    const row = this.size++;
    const bucket = this.bucketOf(hash);
    this.hashes[row] = hash;
    this.older[row] = this.buckets[bucket] ?? NONE;
    this.buckets[bucket] = row;
    return row;
  }

  hashOf(row: number): number {
    return this.hashes[row] ?? 0;
  }

  /** Returns the newest row with this hash that `matches`, or NONE. */
  find(hash: number, matches: (row: number) => boolean): number {
    let row = this.buckets[this.bucketOf(hash)] ?? NONE;
    while (row !== NONE && !(this.hashes[row] === hash && matches(row))) row = this.older[row] ?? NONE;
    return row;
  }

  private bucketOf(hash: number): number {
    return (hash >>> 1) % this.buckets.length;
  }
}
