/**
 * Latency histograms for the stages of a write. They are sampled per batch, not per command, so the overhead is
 * negligible.
 */
import { Histogram } from '../../base/collections/histogram.js';
import type { Index } from '../../base/ids.js';

/** From this many synced writes on, the slow ones during startup hardly move the mean. */
const syncsForMean = 100;

export class WriteStages {
  /** Time from a command's arrival until it is sent to the leader, for the first command of each batch. */
  readonly queue = new Histogram();
  /** Duration of a synced disk write. */
  readonly sync = new Histogram();
  /** Time from proposing an entry until it commits, on the leader. One entry is sampled at a time. */
  readonly replicate = new Histogram();
  /** Time to apply one entry and notify its watches. */
  readonly apply = new Histogram();
  /** Time to respond to the clients of one entry. */
  readonly reply = new Histogram();
  private fastestSyncMs = Number.POSITIVE_INFINITY;
  private watched: Index | undefined;
  private proposedAt = 0;

  constructor(private readonly now: () => number) {}

  /**
   * The mean duration of a synced write, or 0 before the first. A member that is starting notices late that a write has
   * completed, so while there are few samples, the fastest one is the better estimate.
   */
  get typicalSyncMs(): number {
    const { count, sumMs } = this.sync;
    if (count === 0) return 0;
    return count < syncsForMean ? this.fastestSyncMs : sumMs / count;
  }

  onSynced(startedAt: number): void {
    const ms = this.now() - startedAt;
    this.sync.record(ms);
    this.fastestSyncMs = Math.min(this.fastestSyncMs, ms);
  }

  onProposed(index: Index, now: number): void {
    if (this.watched !== undefined) return;
    this.watched = index;
    this.proposedAt = now;
  }

  onCommitted(index: Index): void {
    if (this.watched === undefined || index < this.watched) return;
    this.watched = undefined;
    this.replicate.record(this.now() - this.proposedAt);
  }

  /** Discards the current sample on loss of leadership, because the entry may never commit. */
  onDeposed(): void {
    this.watched = undefined;
  }

  onApplied(startedAt: number, appliedAt: number, hadCallers: boolean): void {
    this.apply.record(appliedAt - startedAt);
    if (hadCallers) this.reply.record(this.now() - appliedAt);
  }
}
