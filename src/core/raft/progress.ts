/** The leader's view of one follower's replication progress, including in-flight appends. */
import type { Index, Term } from '../../base/ids.js';
import type { EntryLoadRequest } from './types.js';

/**
 * - probe: the match index is unknown, so the leader sends one append at a time to find it.
 * - replicate: appends are pipelined within the in-flight window, and `next` advances optimistically.
 * - snapshot: the follower needs compacted entries, so appends pause until it has received a snapshot.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot';

export class Progress {
  /** The highest index known to be persisted on the follower and to match the leader's log. Invariant: match < next. */
  match = 0 as Index;
  /** The index of the next entry to send. */
  next: Index;
  state: ProgressState = 'probe';
  /**
   * True while a probe is in flight. Cleared by the probe's reply, or by a heartbeat reply in case the probe was lost.
   */
  paused = false;
  /** The tick of the follower's last response in this term. */
  heardAt: number;
  /** True if the follower has responded to this leader and is not known to have exited since. */
  hasResponded = false;
  /** True if the follower is recovering from data loss and cannot vote. Undefined until the follower reports it. */
  recovering: boolean | undefined;
  /** The latest ReadIndex round that the follower has confirmed. */
  readRound = 0;
  /** The highest commit index sent to the follower in an append since its replication state last changed. */
  sentCommit = 0 as Index;
  /** The entries being loaded from disk for this follower. */
  loading: EntryLoadRequest | undefined = undefined;
  /**
   * The last entry loaded from disk for this follower. It supplies prevTerm when the log has no such term in memory.
   */
  loadedIndex = 0 as Index;
  loadedTerm = 0 as Term;
  /**
   * The leader's last index at the start of the current catch-up round, and the tick it started (dissertation §4.2.1).
   */
  roundTarget = 0 as Index;
  roundBegan: number;
  /** True if the last catch-up round took less than an election timeout. */
  caughtUp = false;
  readonly inflights: Inflights;

  constructor(next: Index, now: number, maxAppends: number, maxBytes: number) {
    this.next = next;
    this.heardAt = now;
    this.roundBegan = now;
    this.inflights = new Inflights(maxAppends, maxBytes);
  }

  becomeProbe(next: Index): void {
    this.enter('probe', next);
  }

  becomeReplicate(): void {
    this.enter('replicate', (this.match + 1) as Index);
  }

  becomeSnapshot(): void {
    this.enter('snapshot', this.next);
  }

  private enter(state: ProgressState, next: Index): void {
    this.state = state;
    this.next = (next > this.match ? next : this.match + 1) as Index;
    this.paused = false;
    this.sentCommit = 0 as Index;
    this.loading = undefined;
    this.inflights.clear();
  }

  /** True if an append with entries can be sent now. */
  get ready(): boolean {
    if (this.loading !== undefined) return false;
    if (this.state === 'replicate') return !this.inflights.full;
    return this.state === 'probe' && !this.paused;
  }

  /** Records a sent append. In replicate state, `next` advances optimistically. In probe state, sending pauses. */
  sent(last: Index, count: number, bytes: number, commit: Index): void {
    this.sentCommit = commit;
    if (this.state === 'probe') {
      this.paused = true;
      return;
    }
    if (count === 0) return;
    this.next = (last + 1) as Index;
    this.inflights.add(last, bytes);
  }

  /** Records that the follower has all entries up to `index`. Returns true if `match` advanced. */
  acknowledged(index: Index): boolean {
    this.inflights.freeTo(index);
    if (this.next <= index) this.next = (index + 1) as Index;
    if (index <= this.match) return false;
    this.match = index;
    return true;
  }

  /**
   * Tracks catch-up rounds (dissertation §4.2.1). Each round replicates the log as it was when the round started. A
   * member is caught up if its last round took less than `limit`, an election timeout plus the leader's own disk
   * latency. Making it a voter then does not delay commits.
   */
  updateCatchUp(now: number, last: Index, limit: number): void {
    const late = now - this.roundBegan >= limit;
    if (this.match < this.roundTarget || this.roundTarget === 0) {
      if (late) this.caughtUp = false;
      if (this.roundTarget > 0) return;
    } else this.caughtUp = !late;
    this.roundTarget = last;
    this.roundBegan = now;
  }

  /**
   * Resets the progress on a new connection, because the follower may have restarted without its data. Lowering `match`
   * is always safe and can only delay commits. Probing resumes at its previous position, since probing from the start
   * of the log would trigger a snapshot.
   */
  reset(): void {
    const next = this.state === 'probe' ? this.next : ((this.match + 1) as Index);
    this.match = 0 as Index;
    this.caughtUp = false;
    this.recovering = undefined;
    if (this.state === 'snapshot') this.next = next;
    else this.becomeProbe(next);
  }
}

/** The in-flight appends to one follower, oldest first, in a preallocated ring buffer. */
export class Inflights {
  private readonly lasts: number[];
  private readonly sizes: number[];
  private head = 0;
  private size = 0;
  private totalBytes = 0;

  constructor(
    private readonly maxAppends: number,
    private readonly maxBytes: number,
  ) {
    this.lasts = new Array<number>(maxAppends).fill(0);
    this.sizes = new Array<number>(maxAppends).fill(0);
  }

  get full(): boolean {
    return this.size >= this.maxAppends || this.totalBytes >= this.maxBytes;
  }

  get count(): number {
    return this.size;
  }

  get bytes(): number {
    return this.totalBytes;
  }

  add(last: Index, bytes: number): void {
    const at = (this.head + this.size) % this.maxAppends;
    this.lasts[at] = last;
    this.sizes[at] = bytes;
    this.size++;
    this.totalBytes += bytes;
  }

  /** Frees the appends that end at or before `index`. */
  freeTo(index: Index): void {
    while (this.size > 0 && (this.lasts[this.head] as number) <= index) {
      this.totalBytes -= this.sizes[this.head] as number;
      this.head = (this.head + 1) % this.maxAppends;
      this.size--;
    }
  }

  clear(): void {
    this.head = 0;
    this.size = 0;
    this.totalBytes = 0;
  }
}
