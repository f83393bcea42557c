/** Newest values in memory within a byte budget. What is not here is read by revision from where the machine's writes went. */

import { Fifo } from '../../../base/fifo.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { KeyEntry } from './key-index.js';

/** What a cached version costs besides the bytes of its value: the objects and the allocator's share. */
const OVERHEAD_BYTES = 300;
/** In the queue; a key is there at most once. */
const QUEUED = 1;
/** Read since it was queued: it gets a second round. */
const TOUCHED = 2;
/** Read since it was written. */
const READ = 4;
/** So many keys that are not cached any more may be in the queue, beside as many as are. */
const MOST_LEFTOVERS = 1024;

export const EMPTY_VALUE = new Uint8Array(0);

/** Small values share pieces of memory of this size: a piece of its own would cost each more time and memory than its bytes do. */
const PIECE_BYTES = 2048;
/** A larger one has its own. Values that are replaced at different times keep their piece until the last is: the smaller the piece, the less is wasted. */
const SHARING_BYTES = 512;
let piece = new Uint8Array(0);
let pieceUsed = 0;

/** A value that may be kept for long: copied if it would otherwise pin a much larger buffer (a batch that came in as one message). */
export function owned(value: Uint8Array): Uint8Array {
  const { byteLength } = value;
  if (byteLength === 0) return EMPTY_VALUE;
  if (value.buffer.byteLength <= 2 * byteLength || value.buffer.byteLength <= PIECE_BYTES) return value;
  if (byteLength > SHARING_BYTES) return new Uint8Array(value);
  if (pieceUsed + byteLength > piece.length) {
    piece = new Uint8Array(PIECE_BYTES);
    pieceUsed = 0;
  }
  const copy = piece.subarray(pieceUsed, pieceUsed + byteLength);
  copy.set(value);
  pieceUsed += byteLength;
  return copy;
}

/** The version with a value that may be kept for long. */
export function keepable(version: KeyVersion): KeyVersion {
  const value = owned(version.value);
  return value === version.value ? version : { ...version, value };
}

/** Second-chance queue (CLOCK): nearly as good as least-recently-used, and a hit costs one bit. */
export class ValueCache {
  private readonly queue = new Fifo<KeyEntry>();
  private used = 0;
  /** Entries with a cached version. */
  private held = 0;

  constructor(private readonly budgetBytes: number) {}

  get usedBytes(): number {
    return this.used;
  }

  /**
   * The entry's key was written. The new value takes the place of the old one if that was read: many keys are written far more often than anybody asks
   * for them, and each value that is kept costs a copy and outlives the collector's first look.
   */
  replace(entry: KeyEntry, newest: KeyVersion): void {
    if ((entry.cacheBits & READ) === 0) {
      this.drop(entry);
      return;
    }
    entry.cacheBits &= ~READ;
    this.put(entry, keepable(newest));
  }

  /** The newest version of the entry's key was read from elsewhere. */
  add(entry: KeyEntry, read: KeyVersion): KeyVersion {
    const kept = keepable(read);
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
      if (this.queue.length > 2 * this.held + MOST_LEFTOVERS) this.sweep();
    }
    while (this.used > this.budgetBytes && this.evictOne());
  }

  /** The cached version was read. */
  touch(entry: KeyEntry): void {
    entry.cacheBits |= TOUCHED | READ;
  }

  /** The entry's key was deleted. */
  drop(entry: KeyEntry): void {
    if (entry.cached === undefined) return;
    this.used -= entry.cached.value.byteLength + OVERHEAD_BYTES;
    entry.cached = undefined;
    this.held--;
  }

  /** Lets go of keys that were deleted or are written but not read: while there is room nothing else would, and they may be gone from the index. */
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
