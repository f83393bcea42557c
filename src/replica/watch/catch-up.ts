/**
 * Catches up lagging watchers in short time slices, from recent changes in memory if possible and otherwise from the
 * stored history. Each range of revisions is read once for all watchers positioned in it, so ten thousand watchers that
 * resume together need only one pass.
 */
import { QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import type { RevisionChanges } from '../../core/machine/types.js';
import type { RecentChanges } from './recent.js';
import type { HistoryReader } from './types.js';
import type { HubWatcher } from './watcher.js';

/** Size of one history read, which is also the most history held in memory. */
const historyBytes = 256 * 1024;
/** Retry delay after a failed history read. */
const retryMs = 1_000;

/** The part of the watch hub that is needed to catch up lagging watchers. */
export interface CatchUpHost {
  readonly revision: Revision;
  readonly history: HistoryReader;
  readonly log: Log;
  /** Maximum time that catching up watchers may block the event loop at once, in milliseconds. */
  readonly sliceMs: number;
  now(): number;
  /** Runs the callback in a later turn of the event loop. */
  defer(callback: () => void): void;
  /** Runs the callback after a delay, and returns a function that cancels it. */
  after(milliseconds: number, callback: () => void): () => void;
  /** Whether changes that the watcher has yet to receive may have been compacted. */
  isCompacted(watcher: HubWatcher): boolean;
  inTime(started: number): boolean;
  /**
   * Delivers one revision to the lagging watchers that are being caught up together, identified by `round`. Returns
   * false if time ran out before all of them got it.
   */
  deliverToRound(changes: RevisionChanges, round: number, started: number): boolean;
  caughtUp(watcher: HubWatcher): void;
  compactedAway(watcher: HubWatcher): void;
}

/** A contiguous range of history: every change with after < revision ≤ last. */
interface Chunk {
  readonly after: Revision;
  readonly last: Revision;
  readonly revisions: readonly RevisionChanges[];
}

export class CatchUp {
  /**
   * Lagging watchers that can accept more, in FIFO order. `near` ones are served from memory, and `far` ones from the
   * store.
   */
  private readonly near = new Set<HubWatcher>();
  private readonly far = new Set<HubWatcher>();
  private chunk: Chunk | undefined;
  private round = 0;
  private scheduled = false;
  private reading = false;
  private waiting: (() => void) | undefined;
  private closed = false;
  /** True while a Raft snapshot replaces the store, whose history then does not match the state machine. */
  private suspended = false;
  /** Incremented when the store is replaced, so that reads started before then are discarded. */
  private epoch = 0;

  constructor(
    private readonly host: CatchUpHost,
    private readonly recent: RecentChanges,
  ) {}

  /** True if no lagging watcher can accept more changes. */
  get isEmpty(): boolean {
    return this.near.size === 0 && this.far.size === 0;
  }

  add(watcher: HubWatcher): void {
    const near = watcher.position >= this.recent.after && !watcher.startedCompacted;
    (near ? this.near : this.far).add(watcher);
    this.schedule();
  }

  remove(watcher: HubWatcher): void {
    this.near.delete(watcher);
    this.far.delete(watcher);
  }

  /** Call before the store is replaced. Stops reading until reset(), and discards any read in progress. */
  suspend(): void {
    this.suspended = true;
    this.chunk = undefined;
    this.epoch++;
  }

  /** Call after the store was replaced. Forgets all lagging watchers; the watch hub then adds them again. */
  reset(): void {
    this.suspended = false;
    this.near.clear();
    this.far.clear();
    this.chunk = undefined;
    this.epoch++;
  }

  close(): void {
    this.closed = true;
    this.waiting?.();
    this.reset();
  }

  private get mayRead(): boolean {
    return !this.reading && !this.waiting && !this.suspended;
  }

  private schedule(): void {
    if (this.scheduled || this.closed) return;
    this.scheduled = true;
    this.host.defer(() => {
      this.scheduled = false;
      if (!this.closed) this.slice();
    });
  }

  private slice(): void {
    this.farSlice();
    this.nearSlice();
    if (this.near.size > 0 || (this.far.size > 0 && this.mayRead)) this.schedule();
    if (this.far.size === 0) this.chunk = undefined;
  }

  private nearSlice(): void {
    const first = this.firstNear();
    if (!first) return;
    const from = first.position;
    const round = this.begin(this.near, from, this.host.revision);
    let last = from;
    const { recent, host } = this;
    let position = recent.positionAfter(from);
    const started = host.now();
    while (position < recent.length && host.inTime(started)) {
      const changes = recent.at(position);
      if (!host.deliverToRound(changes, round, started)) break;
      last = changes.revision;
      position++;
    }
    this.finish(this.near, round, position === recent.length ? host.revision : last, first);
  }

  private firstNear(): HubWatcher | undefined {
    for (const watcher of this.near) {
      if (watcher.position >= this.recent.after) return watcher;
      this.near.delete(watcher);
      this.far.add(watcher);
    }
    return undefined;
  }

  private farSlice(): void {
    const first = this.firstFar();
    if (!first) return;
    const from = first.position;
    const chunk = this.chunk;
    if (!chunk || from < chunk.after || from >= chunk.last) {
      if (this.mayRead) void this.read(from).catch((error: unknown) => this.readFailed(error));
      return;
    }
    const round = this.begin(this.far, from, chunk.last);
    let last = from;
    let delivered = true;
    const started = this.host.now();
    for (const changes of chunk.revisions) {
      if (changes.revision <= from) continue;
      delivered = this.host.inTime(started) && this.host.deliverToRound(changes, round, started);
      if (!delivered) break;
      last = changes.revision;
    }
    this.finish(this.far, round, delivered ? chunk.last : last, first);
  }

  private firstFar(): HubWatcher | undefined {
    for (const watcher of this.far) {
      if (this.host.isCompacted(watcher)) {
        this.far.delete(watcher);
        this.host.compactedAway(watcher);
      } else if (watcher.position >= this.recent.after) {
        this.far.delete(watcher);
        this.near.add(watcher);
      } else return watcher;
    }
    return undefined;
  }

  /**
   * Selects the lagging watchers that can receive the changes after `from` without a gap, and tags them with a new
   * `round` number so that they are caught up together.
   */
  private begin(set: ReadonlySet<HubWatcher>, from: Revision, upTo: Revision): number {
    const round = ++this.round;
    for (const watcher of set) {
      if (watcher.position < from || watcher.position >= upTo) continue;
      // Stored history that is complete for one watcher has gaps for another if that one's tenant was compacted early.
      if (set === this.near || !this.host.isCompacted(watcher)) watcher.round = round;
    }
    return round;
  }

  /**
   * Ends a catch-up round: updates the positions of the watchers that were served together.
   * @param last the watchers still in the round have received everything up to this revision
   */
  private finish(set: Set<HubWatcher>, round: number, last: Revision, first: HubWatcher): void {
    for (const watcher of set) {
      if (watcher.round !== round) continue;
      watcher.round = 0;
      if (last > watcher.position) watcher.position = last;
      if (watcher.position < this.host.revision) continue;
      set.delete(watcher);
      this.host.caughtUp(watcher);
    }
    // Move the first watcher to the back of the queue, so that watchers further ahead do not wait for the slowest one.
    if (set.delete(first)) set.add(first);
  }

  private async read(after: Revision): Promise<void> {
    const { epoch } = this;
    const upTo = this.recent.after;
    this.reading = true;
    try {
      const revisions = await this.host.history.read(after, upTo, historyBytes);
      if (epoch === this.epoch) this.chunk = { after, last: revisions.at(-1)?.revision ?? upTo, revisions };
    } finally {
      this.reading = false;
    }
    this.schedule();
  }

  private readFailed(error: unknown): void {
    if (this.closed) return;
    // The history was compacted during the read. The watch hub learns of that in the same event loop turn, so the next
    // catch-up step notifies the affected watchers.
    if (error instanceof QuorateError && error.reason === 'REVISION_COMPACTED') {
      this.schedule();
      return;
    }
    this.host.log.error({ err: error }, 'failed to read the change history for watches; retrying');
    this.waiting = this.host.after(retryMs, () => {
      this.waiting = undefined;
      this.schedule();
    });
  }
}
