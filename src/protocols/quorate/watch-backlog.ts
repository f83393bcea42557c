import type { Key, Revision } from '../../base/ids.js';
import type { KeyChange } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { KeyUpdate } from './watch-view.js';

/** Approximate per-version overhead in addition to the key and value. */
const overheadBytes = 64;

/** Conflates the changes that a slow client has missed, keeping only the latest change per key. */
export class Backlog {
  private readonly updates = new Map<Key, KeyUpdate>();
  private bytes = 0;
  private revisions = 0;
  private last: Revision | undefined;

  /** @param nameOf returns the key by which a change is conflated, or undefined if the watch did not select it */
  constructor(private readonly nameOf: (version: KeyVersion) => Key | undefined) {}

  get size(): number {
    return this.updates.size;
  }

  /** True if the backlog merges more than one revision. */
  get conflated(): boolean {
    return this.revisions > 1;
  }

  /** The newest revision in the backlog. */
  get lastRevision(): Revision | undefined {
    return this.last;
  }

  /** Returns true if adding these changes keeps the backlog within maxBytes. An empty backlog accepts any size. */
  fits(changes: readonly KeyChange[], maxBytes: number): boolean {
    if (this.updates.size === 0) return true;
    let bytes = this.bytes;
    for (const { current } of changes) {
      const name = this.nameOf(current);
      if (name === undefined) continue;
      const known = this.updates.get(name);
      bytes += sizeOf(current) - (known ? sizeOf(known.current) : 0);
    }
    return bytes <= maxBytes;
  }

  add(revision: Revision, changes: readonly KeyChange[]): void {
    let selected = false;
    for (const { current } of changes) {
      const name = this.nameOf(current);
      if (name === undefined) continue;
      selected = true;
      const known = this.updates.get(name);
      if (known) {
        this.bytes -= sizeOf(known.current);
        this.updates.delete(name);
      }
      this.bytes += sizeOf(current);
      this.updates.set(name, { current, existed: known ? known.existed : existedBefore(current) });
    }
    if (!selected) return;
    this.revisions++;
    this.last = revision;
  }

  /** Returns all entries in change order and empties the backlog. */
  take(): KeyUpdate[] {
    const taken = [...this.updates.values()];
    this.updates.clear();
    this.bytes = 0;
    this.revisions = 0;
    return taken;
  }
}

/** Converts the changes of one revision to key updates. */
export function updatesOf(changes: readonly KeyChange[]): KeyUpdate[] {
  return changes.map(({ current }) => ({ current, existed: existedBefore(current) }));
}

/** A key existed before this version if the version is a deletion or its version number is above 1. */
export function existedBefore(version: KeyVersion): boolean {
  return version.deleted || version.version > 1;
}

function sizeOf(version: KeyVersion): number {
  return version.key.length + version.value.length + overheadBytes;
}
