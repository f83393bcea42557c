/** A watch hub over a fake history. The test controls the clock and the event loop. */
import { QuorateError } from '../../../src/base/errors.js';
import { type Key, NO_LEASE, type Revision } from '../../../src/base/ids.js';
import { type Log, silentLog } from '../../../src/base/log.js';
import type { KeyChange, RevisionChanges } from '../../../src/core/machine/types.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import { isCompacted } from '../../../src/replica/watch/history.js';
import { Hub } from '../../../src/replica/watch/hub.js';
import type { HistoryReader, WatchSink } from '../../../src/replica/watch/types.js';

export const at = (revision: number): Revision => revision as Revision;
export const keyNamed = (key: string): Key => key as Key;

export function version(key: string, revision: number, sub = 0, deleted = false): KeyVersion {
  const text = deleted ? '' : `${key}@${revision}`;
  return {
    key: keyNamed(key),
    // Not from Node's buffer pool: the hub counts a pool's slab in full, so sizes would depend on earlier allocations.
    value: Buffer.alloc(Buffer.byteLength(text), text),
    createRevision: at(revision),
    modRevision: at(revision),
    sub,
    version: 1,
    lease: NO_LEASE,
    deleted,
  };
}

export function change(revision: number, ...keys: string[]): RevisionChanges {
  const changes = keys.map((key, sub): KeyChange => ({ current: version(key, revision, sub), previous: undefined }));
  return { revision: at(revision), changes };
}

/** The history on disk. Reads complete only when the test allows it. */
export class FakeHistory implements HistoryReader {
  readonly all: RevisionChanges[] = [];
  compacted = at(0);
  persisted = at(1);
  reads = 0;
  failing: Error | undefined;
  /** If set, reads return this instead of the contents of `all`. */
  instead: readonly RevisionChanges[] | undefined;
  private waiting: (() => void)[] = [];

  async read(after: Revision, upTo: Revision, maxBytes: number): Promise<readonly RevisionChanges[]> {
    this.reads++;
    if (upTo > this.persisted) throw new Error(`asked for ${upTo}, which is not on disk yet`);
    this.check(after);
    await new Promise<void>((resolve) => this.waiting.push(resolve));
    if (this.failing) throw this.failing;
    if (this.instead) return this.instead;
    this.check(after);
    // Five revisions stand in for maxBytes, so that catching up takes several reads.
    return this.all.filter(({ revision }) => revision > after && revision <= upTo).slice(0, maxBytes > 0 ? 5 : 0);
  }

  /** Completes the pending reads. */
  completeReads(): void {
    const { waiting } = this;
    this.waiting = [];
    for (const resolve of waiting) resolve();
  }

  private check(after: Revision): void {
    if (isCompacted(after, this.compacted)) throw new QuorateError('REVISION_COMPACTED', 'compacted');
  }
}

export class Harness {
  readonly history = new FakeHistory();
  readonly hub: Hub;
  readonly errors: string[] = [];
  revision = 1;
  /** The time that passes with each clock reading. */
  msPerClockRead = 0;
  private clock = 0;
  private turns: (() => void)[] = [];
  private timers: (() => void)[] = [];

  constructor({ recentBytes = 1_000_000, sliceMs = 5 } = {}) {
    const log: Log = { ...silentLog, error: (_fields, message) => void this.errors.push(message) };
    this.hub = new Hub({
      history: this.history,
      revision: at(1),
      compactedRevision: at(0),
      recentBytes,
      persistedRevision: () => this.history.persisted,
      log,
      onSinkError: (error) => void this.errors.push(String(error)),
      sliceMs,
      now: () => {
        this.clock += this.msPerClockRead;
        return this.clock;
      },
      defer: (callback) => void this.turns.push(callback),
      after: (_milliseconds, callback) => {
        this.timers.push(callback);
        return () => {
          this.timers = this.timers.filter((timer) => timer !== callback);
        };
      },
    });
  }

  /** Fires all timers. */
  fireTimers(): void {
    for (const timer of this.timers.splice(0)) timer();
  }

  /** Applies one revision; it reaches the disk at once unless `persist` is false. */
  put(...keys: string[]): void {
    this.publish([keys]);
  }

  /** Applies one batch of several revisions. */
  publish(revisions: readonly string[][], persist = true): void {
    const changes = revisions.map((keys) => change(++this.revision, ...keys));
    this.history.all.push(...changes);
    if (persist) this.history.persisted = at(this.revision);
    this.hub.publish(changes, at(this.revision));
  }

  compact(revision: number): void {
    this.history.compacted = at(revision);
    this.hub.compacted(at(revision));
  }

  /** Runs one event loop turn: the deferred callbacks, then the microtasks. */
  async turn(): Promise<void> {
    const { turns } = this;
    this.turns = [];
    for (const run of turns) run();
    for (let i = 0; i < 10; i++) await Promise.resolve();
  }

  /** Runs turns and completes history reads until the hub is idle. */
  async settle(): Promise<void> {
    let idle = 0;
    for (let i = 0; idle < 3; i++) {
      if (i > 100_000) throw new Error('the hub never becomes idle');
      const { reads } = this.history;
      const busy = this.turns.length > 0;
      await this.turn();
      this.history.completeReads();
      await this.turn();
      idle = busy || this.turns.length > 0 || reads !== this.history.reads ? 0 : idle + 1;
    }
  }
}

/** Records the changes that it receives. If `room` is false, it signals backpressure after each call. */
export class RecordingSink implements WatchSink {
  readonly got: string[] = [];
  readonly revisions: number[] = [];
  readonly arrays: (readonly KeyChange[])[] = [];
  compactedAt: number | undefined;
  lives = 0;
  room = true;
  onEach: (() => void) | undefined;

  onChanges(revision: Revision, changes: readonly KeyChange[]): boolean {
    this.revisions.push(revision);
    this.arrays.push(changes);
    this.got.push(`${revision}:${changes.map(({ current }) => current.key).join(',')}`);
    this.onEach?.();
    return this.room;
  }

  onCompacted(compactedRevision: Revision): void {
    this.compactedAt = compactedRevision;
  }

  onLive(): void {
    this.lives++;
  }
}
