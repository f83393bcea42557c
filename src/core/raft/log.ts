/**
 * The Raft core's view of the log. The disk holds (start, last], and memory holds the tail from `firstInMemory` on. The
 * terms of all entries since the restored tail are kept run-length encoded, even after their data is released, so
 * consistency checks rarely need the disk.
 *
 *   start    firstInMemory            persisted    handed      last
 *     |  on disk   | on disk and in memory |  being  | not yet in |
 *     |   only     |                       | written |  a Ready   |
 *
 * Entries after max(commit, applied) are always in memory, because they may have to be compared with the leader's.
 */
import { assert } from '../../base/assert.js';
import type { Index, Term } from '../../base/ids.js';
import type { Entry, RestoredState } from './types.js';

/** A run of entries with the same term. It extends from `first` to the start of the next run. */
interface TermRun {
  readonly first: Index;
  readonly term: Term;
}

/** The memory cost of an entry in addition to its data. It keeps a log of tiny entries within the memory limit. */
const entryOverheadBytes = 100;

const none: readonly Entry[] = [];

export class Log {
  startIndex: Index;
  startTerm: Term;
  last: Index;
  /** The highest persisted index. It is below `startIndex` only while a snapshot is being installed. */
  persisted: Index;
  /** The highest index that has been handed to storage in a Ready. */
  handed: Index;
  private entries: Entry[];
  private firstKept: Index;
  private keptBytes = 0;
  private runs: TermRun[] = [];
  /** Caches the most recently read range of entries, because several followers usually need the same range. */
  private recent: readonly Entry[] = none;
  private recentBudget = 0;
  private recentLast = 0;

  constructor(restored: RestoredState) {
    const { start, lastIndex, lastTerm, tail } = restored;
    this.startIndex = start.index;
    this.startTerm = start.term;
    this.last = lastIndex;
    this.persisted = lastIndex;
    this.handed = lastIndex;
    this.entries = tail.slice();
    this.firstKept = (lastIndex - tail.length + 1) as Index;
    assert(lastIndex >= start.index, "the log's last index is below its start index");
    for (const [position, entry] of tail.entries()) {
      assert(entry.index === this.firstKept + position, 'the restored tail has a gap or does not end at lastIndex');
      this.noteTerm(entry);
      this.keptBytes += cost(entry);
    }
    if (tail.length === 0 && lastIndex > start.index) this.runs.push({ first: lastIndex, term: lastTerm });
    assert(this.lastTerm === lastTerm, 'the term of the restored tail does not match lastTerm');
  }

  /** The index of the first entry in memory, or last + 1 if there is none. */
  get firstInMemory(): Index {
    return this.firstKept;
  }

  get bytesInMemory(): number {
    return this.keptBytes;
  }

  get lastTerm(): Term {
    const run = this.runs[this.runs.length - 1];
    return run !== undefined && this.last > this.startIndex ? run.term : this.startTerm;
  }

  /**
   * Returns the term of the entry at `index`, or undefined if the index is outside the log or its term is only on disk.
   */
  termAt(index: Index): Term | undefined {
    if (index === this.startIndex) return this.startTerm;
    if (index > this.last || index < this.startIndex) return undefined;
    for (let at = this.runs.length - 1; at >= 0; at--) {
      const run = this.runs[at] as TermRun;
      if (run.first <= index) return run.term;
    }
    return undefined;
  }

  /** Returns true if a log ending at (lastIndex, lastTerm) is at least as up to date as this one (Raft §5.4.1). */
  isUpToDate(lastIndex: Index, lastTerm: Term): boolean {
    const own = this.lastTerm;
    return lastTerm > own || (lastTerm === own && lastIndex >= this.last);
  }

  /**
   * Returns the highest index <= `from` whose term is <= `term`. A log with `term` at `from` cannot match this one
   * beyond that index. Leader and follower both use it for fast log backtracking (Raft §5.3). If the terms are not in
   * memory, it returns the highest such unknown index. The result is below the log's start only if `from` is.
   */
  findConflictByTerm(from: Index, term: Term): Index {
    let upTo = Math.min(from, this.last);
    for (let at = this.runs.length - 1; at >= 0 && upTo > this.startIndex; at--) {
      const run = this.runs[at] as TermRun;
      if (run.first > upTo) continue;
      if (run.term <= term) return upTo as Index;
      upTo = run.first - 1;
    }
    return Math.max(upTo, Math.min(from, this.startIndex)) as Index;
  }

  /** Appends one entry. */
  push(entry: Entry): void {
    assert(entry.index === this.last + 1, 'an appended entry must directly follow the last entry');
    assert(entry.term >= this.lastTerm, 'an appended entry must not have a lower term than the previous entry');
    this.entries.push(entry);
    this.keptBytes += cost(entry);
    this.last = entry.index;
    this.noteTerm(entry);
  }

  /**
   * Returns the position of the first entry in `entries` that is new or conflicts, or entries.length if all of them
   * match.
   */
  findConflict(entries: readonly Entry[]): number {
    const first = entries[0];
    if (first === undefined || first.index > this.last) return 0;
    let at = 0;
    while (at < entries.length) {
      const entry = entries[at] as Entry;
      if (this.termAt(entry.index) !== entry.term) break;
      at++;
    }
    return at;
  }

  /** Removes the entries from `index` on, because they conflict with the leader's log. */
  truncateFrom(index: Index): void {
    assert(index > this.startIndex && index >= this.firstKept, 'cannot truncate entries that are not in memory');
    if (index > this.last) return;
    const kept = index - this.firstKept;
    for (let at = kept; at < this.entries.length; at++) this.keptBytes -= cost(this.entries[at] as Entry);
    this.entries.length = kept;
    this.last = (index - 1) as Index;
    while (this.runs.length > 0 && (this.runs[this.runs.length - 1] as TermRun).first >= index) this.runs.pop();
    if (this.persisted > this.last) this.persisted = this.last;
    if (this.handed > this.last) this.handed = this.last;
    this.recent = none;
  }

  /**
   * Returns the entries from `first`, which must be in memory, to `last`. Stops at `maxBytes` of data but returns at
   * least one entry. The result may be shared and must not be modified.
   */
  slice(first: Index, last: Index, maxBytes: number): readonly Entry[] {
    if (first > last) return none;
    assert(first >= this.firstKept && last <= this.last, 'a slice must be within the entries in memory');
    if (this.recent[0]?.index === first && this.recentLast === last) {
      const isComplete = this.recent.length === last - first + 1;
      if (this.recentBudget === maxBytes || (isComplete && this.recentBudget < maxBytes)) return this.recent;
    }
    const from = first - this.firstKept;
    const end = last - this.firstKept + 1;
    let bytes = (this.entries[from] as Entry).data.length;
    let to = from + 1;
    while (to < end) {
      bytes += (this.entries[to] as Entry).data.length;
      if (bytes > maxBytes) break;
      to++;
    }
    this.recent = this.entries.slice(from, to);
    this.recentBudget = maxBytes;
    this.recentLast = last;
    return this.recent;
  }

  /** Returns the entries that have not yet been handed to storage, and marks them as handed over. */
  handOut(): readonly Entry[] {
    if (this.handed === this.last) return none;
    const entries = this.slice((this.handed + 1) as Index, this.last, Number.POSITIVE_INFINITY);
    this.handed = this.last;
    return entries;
  }

  /** Returns the in-memory entries with an index above `after`. */
  tailAfter(after: Index): readonly Entry[] {
    return this.entries.slice(Math.max(0, after + 1 - this.firstKept));
  }

  /**
   * Evicts entries from memory if they exceed `limit` bytes. It first evicts entries that every follower has (<=
   * `matched`), down to half the limit so that this runs rarely. If that is not enough, it also evicts entries that a
   * follower still needs. It never evicts beyond `safe`, the highest persisted and applied index.
   */
  release(limit: number, safe: Index, matched: Index): void {
    if (this.keptBytes <= limit) return;
    this.dropWhile(limit / 2, Math.min(safe, matched));
    this.dropWhile(limit, safe);
  }

  private dropWhile(limit: number, upTo: number): void {
    let count = 0;
    while (this.keptBytes > limit && this.firstKept + count <= upTo && count < this.entries.length) {
      this.keptBytes -= cost(this.entries[count] as Entry);
      count++;
    }
    if (count > 0) this.dropFront(count);
  }

  private dropFront(count: number): void {
    this.entries = this.entries.slice(count);
    this.firstKept = (this.firstKept + count) as Index;
    this.recent = none;
  }

  /** Records that the log on disk has been compacted up to and including `index`. */
  trim(index: Index, term: Term): void {
    if (index <= this.startIndex) return;
    assert(index <= this.last && index <= this.persisted, 'cannot trim entries that are not on disk');
    this.startIndex = index;
    this.startTerm = term;
    const count = Math.min(this.entries.length, Math.max(0, index + 1 - this.firstKept));
    for (let at = 0; at < count; at++) this.keptBytes -= cost(this.entries[at] as Entry);
    if (count > 0) this.dropFront(count);
    while (this.runs.length > 1 && (this.runs[1] as TermRun).first <= index + 1) this.runs.shift();
  }

  /** Replaces the log with a snapshot that ends at (index, term) and is not yet persisted. */
  reset(index: Index, term: Term): void {
    this.startIndex = index;
    this.startTerm = term;
    this.last = index;
    this.handed = index;
    this.persisted = 0 as Index;
    this.entries = [];
    this.firstKept = (index + 1) as Index;
    this.keptBytes = 0;
    this.runs = [];
    this.recent = none;
  }

  private noteTerm(entry: Entry): void {
    const run = this.runs[this.runs.length - 1];
    if (run === undefined || run.term !== entry.term) this.runs.push({ first: entry.index, term: entry.term });
  }
}

function cost(entry: Entry): number {
  return entry.data.length + entryOverheadBytes;
}
