/** The newest changes, in memory: most watchers that fell behind are served from here. */
import { assert } from '../../base/assert.js';
import { Fifo } from '../../base/fifo.js';
import type { Revision } from '../../base/ids.js';
import type { RevisionChanges } from '../../core/machine/types.js';

/** What a change costs besides key and value, roughly. */
const changeOverheadBytes = 200;
/** Values are views of their log entry; one of so many bytes counts itself, as it stays in memory with the least of them. */
const largeEntryBytes = 16 * 1024;

export class RecentChanges {
  private readonly entries = new Fifo<RevisionChanges>();
  private readonly sizes = new Fifo<number>();
  private bytes = 0;
  private lastLarge: ArrayBufferLike | undefined;

  /** @param after every change of a greater revision is here */
  constructor(private start: Revision) {}

  /** Every change of a greater revision is here. */
  get after(): Revision {
    return this.start;
  }

  get length(): number {
    return this.entries.length;
  }

  at(position: number): RevisionChanges {
    const entry = this.entries.at(position);
    assert(entry, 'a recent change that is asked for is in memory');
    return entry;
  }

  push(changes: RevisionChanges): void {
    let bytes = changeOverheadBytes;
    for (const { current } of changes.changes) {
      const { buffer, length } = current.value;
      bytes += changeOverheadBytes + current.key.length + length;
      if (buffer.byteLength < largeEntryBytes || buffer === this.lastLarge) continue;
      this.lastLarge = buffer;
      bytes += buffer.byteLength;
    }
    this.entries.push(changes);
    this.sizes.push(bytes);
    this.bytes += bytes;
  }

  /** Forgets the oldest while there are more than maxBytes, but nothing after `persisted`: that can be read nowhere else. */
  trim(maxBytes: number, persisted: Revision): void {
    while (this.bytes > maxBytes && this.entries.length > 0) {
      const { revision } = this.at(0);
      if (revision > persisted) break;
      this.bytes -= this.sizes.shift() ?? 0;
      this.start = revision;
      this.entries.shift();
    }
  }

  /** Position of the first entry with a greater revision; `length` when there is none. */
  positionAfter(revision: Revision): number {
    let low = 0;
    let high = this.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.at(middle).revision <= revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Forgets everything: the key space was replaced by an image at this revision. */
  reset(revision: Revision): void {
    this.entries.clear();
    this.sizes.clear();
    this.bytes = 0;
    this.lastLarge = undefined;
    this.start = revision;
  }
}
