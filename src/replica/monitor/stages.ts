/** How long the stages of a write take. Measured once for a batch, not for each command, so it costs next to nothing. */
import { Histogram } from '../../base/histogram.js';
import type { Index } from '../../base/ids.js';

export class Stages {
  /** From its arrival until a command was handed to the leader: of the first of each batch. */
  readonly queue = new Histogram();
  /** A synced write to the disk. */
  readonly sync = new Histogram();
  /** On a leader: from when an entry is proposed until it is committed. One at a time is watched. */
  readonly replicate = new Histogram();
  /** One entry: its commands and what watches are told of them. */
  readonly apply = new Histogram();
  /** One entry: answering the callers of its commands. */
  readonly reply = new Histogram();
  private watched: Index | undefined;
  private proposedAt = 0;

  constructor(private readonly now: () => number) {}

  onSynced(startedAt: number): void {
    this.sync.record(this.now() - startedAt);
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

  /** Leadership is lost: nobody knows what becomes of the entry. */
  onDeposed(): void {
    this.watched = undefined;
  }

  onApplied(begunAt: number, appliedAt: number, hadCallers: boolean): void {
    this.apply.record(appliedAt - begunAt);
    if (hadCallers) this.reply.record(this.now() - appliedAt);
  }
}
