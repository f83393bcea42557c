/**
 * Group commit: writes one atomic batch at a time while the next one accumulates, so that all waiting writes share one
 * sync. State machine writes can be replayed from the log, so they are deferred and do not delay log entries.
 */
import type { Index } from '../base/ids.js';
import type { StateMachineMeta, Write } from '../core/machine/types.js';
import type { Entry, HardState, Membership, RaftMessage, Ready } from '../core/raft/types.js';
import type { AppliedWrites, Store } from '../storage/store.js';

/**
 * Deferred state machine writes are flushed with the next Raft log write once there are this many, or the oldest has
 * waited this long.
 */
const piggybackWrites = 64;
const piggybackMs = 25;
/**
 * If there are no log entries to write, deferred state machine writes are flushed on their own at this count or age.
 */
const standaloneWrites = 2_000;
const standaloneMs = 50;

interface PendingBatch {
  entries: Entry[];
  hardState: HardState | undefined;
  syncHardState: boolean;
  applied: AppliedWrites[];
  appliedWrites: number;
  /** When the first element of `applied` was added. */
  appliedSince: number;
  token: number | undefined;
  messages: RaftMessage[];
}

export interface PersisterEvents {
  /** Called when all Ready batches up to `token` are on disk. */
  onPersisted(token: number | undefined, messages: readonly RaftMessage[]): void;
  /** Called when the state machine's writes up to this index are readable from the store. */
  onAppliedPersisted(meta: StateMachineMeta): void;
  /** Called when a write that includes an fsync has been handed to the store. */
  onSyncing?(entries: readonly Entry[], now: number): void;
  /** Called when a disk write completes, with its start time and whether it included an fsync. */
  onWritten?(startedAt: number, isSynced: boolean): void;
}

export class Persister {
  private next = emptyBatch();
  private writing: PendingBatch | undefined;
  private startedAt = 0;
  private whenIdle: (() => void)[] = [];
  /** If set, a batch ends at this applied index, so that the store can be read exactly as of that index. */
  endAt: Index | undefined;

  constructor(
    private readonly store: Pick<Store, 'write'>,
    private readonly events: PersisterEvents,
  ) {}

  /** True while a batch is being written. */
  get busy(): boolean {
    return this.writing !== undefined;
  }

  /** True if the next batch has log entries. */
  get hasEntries(): boolean {
    return this.next.entries.length > 0;
  }

  /** True if there is data that the in-flight batch does not cover. */
  get isWaiting(): boolean {
    return this.next.applied.length > 0 || this.next.entries.length > 0 || this.next.hardState !== undefined;
  }

  /** Milliseconds that the in-flight batch has taken so far. */
  busyFor(now: number): number {
    return this.writing ? now - this.startedAt : 0;
  }

  add(ready: Ready): void {
    const next = this.next;
    const first = ready.entries[0];
    if (first) {
      // A new leader's entries may overwrite entries that have not been written yet.
      let last = next.entries.at(-1);
      while (last && last.index >= first.index) {
        next.entries.pop();
        last = next.entries.at(-1);
      }
      for (const entry of ready.entries) next.entries.push(entry);
    }
    if (ready.hardState) {
      next.hardState = ready.hardState;
      if (!ready.hardStateOptional) next.syncHardState = true;
    }
    if (ready.persistToken !== undefined) next.token = ready.persistToken;
    for (const message of ready.messagesAfterPersist) next.messages.push(message);
  }

  addApplied(writes: readonly Write[], meta: StateMachineMeta, membership: Membership, now: number): void {
    const next = this.next;
    if (next.applied.length === 0) next.appliedSince = now;
    next.applied.push({ writes, meta, membership });
    next.appliedWrites += writes.length;
  }

  /** Starts the next write if one is due. `force` also flushes deferred state machine writes. */
  flush(now: number, force: boolean): void {
    if (this.writing) return;
    const batch = this.next;
    const urgent = batch.entries.length > 0 || batch.syncHardState;
    const waited = now - batch.appliedSince;
    const maxWrites = urgent ? piggybackWrites : standaloneWrites;
    const maxMs = urgent ? piggybackMs : standaloneMs;
    const lazy = batch.applied.length > 0 && (force || batch.appliedWrites >= maxWrites || waited >= maxMs);
    if (!urgent && !lazy) {
      if (batch.token !== undefined || batch.messages.length > 0) this.finishWithoutWrite(batch);
      return;
    }
    this.next = emptyBatch();
    if (!lazy) this.keepApplied(batch);
    else if (this.endAt !== undefined) this.keepAfter(this.endAt, batch);
    this.writing = batch;
    this.startedAt = now;
    this.store.write(batch, () => this.onWritten(batch));
    if (urgent && this.writing === batch) this.events.onSyncing?.(batch.entries, now);
  }

  /**
   * Defers the state machine writes to a later batch. The commit index moves with them, so that on disk it never lags
   * behind the applied index.
   */
  private keepApplied(batch: PendingBatch): void {
    const { next } = this;
    next.applied = batch.applied;
    next.appliedWrites = batch.appliedWrites;
    next.appliedSince = batch.appliedSince;
    batch.applied = [];
    if (batch.syncHardState) return;
    next.hardState = batch.hardState;
    batch.hardState = undefined;
  }

  /** Defers the writes applied after `endAt` to the next batch. */
  private keepAfter(endAt: Index, batch: PendingBatch): void {
    const end = batch.applied.findIndex(({ meta }) => meta.appliedIndex > endAt);
    if (end <= 0) return;
    const { next } = this;
    next.applied = batch.applied.splice(end);
    next.appliedSince = batch.appliedSince;
    for (const { writes } of next.applied) next.appliedWrites += writes.length;
  }

  /**
   * Completes a batch that has nothing to write. Its Raft messages can be sent now, because they depend only on data
   * that is already on disk.
   */
  private finishWithoutWrite(batch: PendingBatch): void {
    const { token, messages } = batch;
    batch.token = undefined;
    batch.messages = [];
    this.events.onPersisted(token, messages);
  }

  private onWritten(batch: PendingBatch): void {
    this.writing = undefined;
    this.events.onWritten?.(this.startedAt, batch.entries.length > 0 || batch.syncHardState);
    const applied = batch.applied.at(-1);
    if (applied) this.events.onAppliedPersisted(applied.meta);
    this.events.onPersisted(batch.token, batch.messages);
    if (this.writing) return;
    const waiting = this.whenIdle;
    this.whenIdle = [];
    for (const callback of waiting) callback();
  }

  /** Resolves when no batch is in flight. */
  idle(): Promise<void> {
    if (!this.writing) return Promise.resolve();
    return new Promise((resolve) => this.whenIdle.push(resolve));
  }

  /**
   * Discards the pending batch before a Raft snapshot replaces the log and the state machine. Its messages are dropped
   * too, because they may acknowledge entries that will never be written. Raft resends what it needs.
   */
  dropForInstall(): void {
    this.next = emptyBatch();
  }
}

function emptyBatch(): PendingBatch {
  return {
    entries: [],
    hardState: undefined,
    syncHardState: false,
    applied: [],
    appliedWrites: 0,
    appliedSince: 0,
    token: undefined,
    messages: [],
  };
}
