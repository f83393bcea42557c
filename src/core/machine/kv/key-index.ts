/**
 * The in-memory key index. For each key it holds the newest version's metadata and references to older versions.
 * Ranges, compares and compactions need nothing else except values.
 */

import type { Key, LeaseId, Revision } from '../../../base/ids.js';
import { ABOVE_ALL_KEYS, prefixEnd, upperBound } from '../../../base/ranges.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { VersionRef } from '../types.js';
import { ShardedMap } from './sharded-map.js';
import { SortedMap } from './sorted-map.js';

/** Up to this length, the array of older versions has no spare capacity. Both push() and spread would over-allocate. */
const EXACT_LENGTH = 16;
/** Larger than any value. See KeyEntry.older. */
const SIZE_RANGE = 2 ** 24;

const subOf = (code: number): number => Math.floor(code / (2 * SIZE_RANGE));
const isTombstone = (code: number): boolean => Math.floor(code / SIZE_RANGE) % 2 === 1;
const sizeOf = (code: number): number => code % SIZE_RANGE;

/** A key's index entry. There can be millions, so the newest version is stored inline and the fields are kept few. */
export class KeyEntry {
  modRevision: Revision;
  sub: number;
  createRevision: Revision;
  /** The key's etcd version, or 0 if the newest version is a tombstone. */
  version: number;
  lease: LeaseId;
  /** The size of the newest version's value. */
  valueBytes: number;
  /**
   * Older versions, oldest first, as pairs of numbers: the revision, then a code. The code is sub * 2 (plus 1 for a
   * tombstone), times SIZE_RANGE, plus the size of the value. Packing them keeps a version at 16 bytes.
   */
  older: number[] | undefined = undefined;
  /** The newest version including its value, if it is in the value cache. */
  cached: KeyVersion | undefined = undefined;
  /** Flags owned by the value cache. */
  cacheBits = 0;

  constructor(first: KeyVersion) {
    this.modRevision = first.modRevision;
    this.sub = first.sub;
    this.createRevision = first.createRevision;
    this.version = first.version;
    this.lease = first.lease;
    this.valueBytes = first.value.length;
  }

  get live(): boolean {
    return this.version > 0;
  }

  /** Makes `next` the newest version. */
  push(next: KeyVersion): void {
    const code = (this.sub * 2 + (this.version === 0 ? 1 : 0)) * SIZE_RANGE + this.valueBytes;
    if (this.older === undefined) this.older = [this.modRevision, code];
    else if (this.older.length < EXACT_LENGTH)
      this.older = this.older.toSpliced(this.older.length, 0, this.modRevision, code);
    else this.older.push(this.modRevision, code);
    this.modRevision = next.modRevision;
    this.sub = next.sub;
    this.createRevision = next.createRevision;
    this.version = next.version;
    this.lease = next.lease;
    this.valueBytes = next.value.length;
  }

  /** Visits the value size of each older version. */
  eachOlderSize(visit: (valueBytes: number) => void): void {
    const older = this.older ?? [];
    for (let i = 1; i < older.length; i += 2) visit(sizeOf(older[i] ?? 0));
  }

  /** Returns the version that was live at `revision`, or undefined if the key did not exist then. */
  liveAt(revision: Revision): VersionRef | undefined {
    if (this.modRevision <= revision) {
      return this.version > 0 ? { revision: this.modRevision, sub: this.sub } : undefined;
    }
    const older = this.older;
    if (older === undefined) return undefined;
    const at = lastAtOrBefore(older, revision);
    const code = older[at + 1];
    if (code === undefined || isTombstone(code)) return undefined;
    return { revision: older[at] as Revision, sub: subOf(code) };
  }

  /** Returns true if the key existed at `revision` (0 for the latest). */
  existsAt(revision: Revision): boolean {
    if (revision === 0 || this.modRevision <= revision) return this.version > 0;
    return this.liveAt(revision) !== undefined;
  }

  /** The revision of the newest retained tombstone, or 0 if there is none. */
  get lastDeletion(): Revision {
    if (!this.live) return this.modRevision;
    // The version just before the key was recreated is its tombstone.
    return (this.older?.[lastAtOrBefore(this.older, this.createRevision - 1)] ?? 0) as Revision;
  }

  /** The revision of the oldest retained version. */
  get firstRevision(): Revision {
    return (this.older?.[0] ?? this.modRevision) as Revision;
  }

  /**
   * Drops up to `max` versions that are unreachable after a compaction at `revision`, oldest first. These are the
   * versions before the newest one at or below `revision`, and that one too if it is a tombstone. Versions created at
   * `revision` itself stay, even tombstones, because a watch may start there.
   * @returns true if no such versions remain. The caller should then check `isDead` to drop a lone tombstone.
   */
  compact(
    revision: Revision,
    max: number,
    drop: (revision: Revision, sub: number, valueBytes: number) => void,
  ): boolean {
    const older = this.older;
    if (older === undefined) return true;
    let cut = older.length;
    if (this.modRevision > revision) {
      cut = lastAtOrBefore(older, revision);
      if (cut < 0) return true;
      const tombstone = isTombstone(older[cut + 1] ?? 0);
      if (tombstone && older[cut] !== revision) cut += 2;
    }
    const now = Math.min(cut, max * 2);
    for (let i = 0; i < now; i += 2) {
      const code = older[i + 1] ?? 0;
      drop(older[i] as Revision, subOf(code), sizeOf(code));
    }
    if (now === older.length) this.older = undefined;
    else if (now > 0) this.older = older.slice(now);
    return now === cut;
  }

  /** Returns true if only a tombstone from before the compaction at `revision` remains. */
  isDead(revision: Revision): boolean {
    return this.version === 0 && this.modRevision < revision && this.older === undefined;
  }
}

/**
 * Searches a key's older versions, stored as pairs of numbers. Returns the array position of the last one at or before
 * `revision`, or -2 if there is none.
 */
function lastAtOrBefore(pairs: readonly number[], revision: number): number {
  let low = 0;
  let high = pairs.length / 2;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((pairs[middle * 2] ?? 0) <= revision) low = middle + 1;
    else high = middle;
  }
  return (low - 1) * 2;
}

/** Indexes all keys with a retained version, including deleted keys. */
export class KeyIndex {
  private readonly sorted = new SortedMap<Key, KeyEntry>();
  /**
   * A hash index for point lookups, which are the common case and take three times as long in the B-tree. Keys loaded
   * from a snapshot are added lazily on first access, which speeds up startup.
   */
  private readonly entries = new ShardedMap<Key, KeyEntry>();
  /** The number of keys that are in the B-tree but not yet in the hash index. */
  private unhashed = 0;
  /** The largest key loaded from the snapshot so far. */
  private largest: Key | undefined;
  /** The number of live keys. */
  live = 0;
  /** The total length of all keys, and the number of older versions. Used for memory accounting (footprint.ts). */
  characters = 0;
  older = 0;

  /** The number of keys with a retained version, including deleted keys. */
  get size(): number {
    return this.sorted.size;
  }

  get(key: Key): KeyEntry | undefined {
    return this.entries.get(key) ?? (this.unhashed > 0 ? this.enter(key) : undefined);
  }

  private enter(key: Key): KeyEntry | undefined {
    const entry = this.sorted.get(key);
    if (entry === undefined) return undefined;
    this.entries.set(key, entry);
    this.unhashed--;
    return entry;
  }

  /** Makes `next` the newest version of its key. `known` must be the result of get() for that key. */
  add(next: KeyVersion, known: KeyEntry | undefined): KeyEntry {
    if (known !== undefined) return this.renew(known, next);
    const entry = new KeyEntry(next);
    this.entries.set(next.key, entry);
    this.sorted.set(next.key, entry);
    this.characters += next.key.length;
    if (entry.live) this.live++;
    return entry;
  }

  private renew(known: KeyEntry, next: KeyVersion): KeyEntry {
    if (known.live) this.live--;
    known.push(next);
    this.older++;
    if (known.live) this.live++;
    return known;
  }

  /** Looks up a key during a snapshot load. Skips the B-tree for keys that arrive in ascending order, as many do. */
  loaded(key: Key): KeyEntry | undefined {
    return this.largest === undefined || key > this.largest ? undefined : this.sorted.get(key);
  }

  /** Adds a version from a snapshot, in revision order. `known` must be the result of loaded() for that key. */
  load(next: KeyVersion, known: KeyEntry | undefined): void {
    if (known !== undefined) {
      this.renew(known, next);
      return;
    }
    const entry = new KeyEntry(next);
    this.sorted.set(next.key, entry);
    this.characters += next.key.length;
    this.unhashed++;
    if (entry.live) this.live++;
    if (this.largest === undefined || next.key > this.largest) this.largest = next.key;
  }

  remove(key: Key): void {
    if (!this.entries.delete(key)) this.unhashed--;
    this.sorted.delete(key);
    this.characters -= key.length;
  }

  /**
   * Visits the keys in [from, bound) in order until `visit` returns false. The index must not change during the scan.
   */
  scan(from: Key, bound: Key, visit: (key: Key, entry: KeyEntry) => boolean): void {
    this.sorted.scan(from, bound, visit);
  }

  /** Returns true if a key with this prefix has a retained version, even if the key is deleted. */
  hasPrefix(prefix: Key): boolean {
    let found = false;
    this.sorted.scan(prefix, upperBound(prefix, prefixEnd(prefix)), () => {
      found = true;
      return false;
    });
    return found;
  }

  /** Returns true if there is a live key in [from, bound). */
  anyLive(from: Key, bound: Key = ABOVE_ALL_KEYS): boolean {
    let found = false;
    this.sorted.scan(from, bound, (_key, entry) => {
      found = entry.live;
      return !found;
    });
    return found;
  }
}
