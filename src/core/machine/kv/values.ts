/** A size-limited cache of the newest values. On a miss, the value is read from storage by revision. */

import { Fifo } from '../../../base/collections/fifo.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { KeyEntry } from './key-index.js';

/** The memory cost of a cached version in addition to its value: object headers and allocator overhead. */
const OVERHEAD_BYTES = 300;
/** The entry is in the eviction queue. An entry is never queued twice. */
const QUEUED = 1;
/** The entry has been read since it was queued, so it gets a second chance before eviction. */
const TOUCHED = 2;
/** The entry has been read since it was last written. */
const READ = 4;
/** The queue is swept when its stale entries outnumber the cached ones by more than this. */
const MAX_STALE_ENTRIES = 1024;

export const EMPTY_VALUE = new Uint8Array(0);

/** Small values share slabs of this size, because a separate ArrayBuffer would cost more than the value itself. */
const SLAB_BYTES = 2048;
/**
 * Larger values get their own buffer. A slab stays alive until its last value is replaced, so small slabs waste less.
 */
const MAX_SLAB_VALUE_BYTES = 512;
let slab = new Uint8Array(0);
let slabUsed = 0;

/**
 * Returns a value that is safe to retain. Copies it if it would pin a much larger buffer, such as a whole network
 * message.
 */
export function retainableValue(value: Uint8Array): Uint8Array {
  const { byteLength } = value;
  if (byteLength === 0) return EMPTY_VALUE;
  if (value.buffer.byteLength <= 2 * byteLength || value.buffer.byteLength <= SLAB_BYTES) return value;
  if (byteLength > MAX_SLAB_VALUE_BYTES) return new Uint8Array(value);
  if (slabUsed + byteLength > slab.length) {
    slab = new Uint8Array(SLAB_BYTES);
    slabUsed = 0;
  }
  const copy = slab.subarray(slabUsed, slabUsed + byteLength);
  copy.set(value);
  slabUsed += byteLength;
  return copy;
}

/** Returns the version with a value that is safe to retain. See retainableValue(). */
export function retainableVersion(version: KeyVersion): KeyVersion {
  const value = retainableValue(version.value);
  return value === version.value ? version : { ...version, value };
}

/** Uses CLOCK (second-chance) eviction, which is nearly as good as LRU and only sets a bit on a hit. */
export class ValueCache {
  private readonly queue = new Fifo<KeyEntry>();
  private used = 0;
  /** The number of entries with a cached version. */
  private held = 0;

  constructor(private readonly budgetBytes: number) {}

  get usedBytes(): number {
    return this.used;
  }

  /**
   * Updates the cache when a key is written. The new value is cached only if the old one was read. Many keys are
   * written far more often than they are read, and each cached value costs a copy and survives a minor GC.
   */
  replace(entry: KeyEntry, newest: KeyVersion): void {
    if ((entry.cacheBits & READ) === 0) {
      this.drop(entry);
      return;
    }
    entry.cacheBits &= ~READ;
    this.put(entry, retainableVersion(newest));
  }

  /** Caches the newest version of a key after a cache miss. */
  add(entry: KeyEntry, read: KeyVersion): KeyVersion {
    const kept = retainableVersion(read);
    this.put(entry, kept);
    entry.cacheBits |= READ;
    return kept;
  }

  private put(entry: KeyEntry, newest: KeyVersion): void {
    if (entry.cached === undefined) this.held++;
    else this.used -= entry.cached.value.byteLength + OVERHEAD_BYTES;
    entry.cached = newest;
    this.used += newest.value.byteLength + OVERHEAD_BYTES;
    if ((entry.cacheBits & QUEUED) === 0) {
      entry.cacheBits |= QUEUED;
      this.queue.push(entry);
      if (this.queue.length > 2 * this.held + MAX_STALE_ENTRIES) this.sweep();
    }
    while (this.used > this.budgetBytes && this.evictOne());
  }

  /** Records a cache hit. */
  touch(entry: KeyEntry): void {
    entry.cacheBits |= TOUCHED | READ;
  }

  /** Removes the key's value from the cache. */
  drop(entry: KeyEntry): void {
    if (entry.cached === undefined) return;
    this.used -= entry.cached.value.byteLength + OVERHEAD_BYTES;
    entry.cached = undefined;
    this.held--;
  }

  /**
   * Removes uncached entries from the queue. While the cache is under budget nothing else would, so deleted keys would
   * leak.
   */
  private sweep(): void {
    for (let left = this.queue.length; left > 0; left--) {
      const entry = this.queue.shift() as KeyEntry;
      if (entry.cached !== undefined) this.queue.push(entry);
      else entry.cacheBits &= ~(QUEUED | TOUCHED);
    }
  }

  private evictOne(): boolean {
    const entry = this.queue.shift();
    if (entry === undefined) return false;
    if (entry.cached !== undefined && (entry.cacheBits & TOUCHED) !== 0) {
      entry.cacheBits &= ~TOUCHED;
      this.queue.push(entry);
      return true;
    }
    entry.cacheBits = 0;
    this.drop(entry);
    return true;
  }
}
