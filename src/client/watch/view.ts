/** A map that a watch keeps up to date, for callers that need the current state instead of events. */

import type { QuorateError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import { addAbortListener, removeAbortListener } from '../abort-listeners.js';
import { invoke } from '../callbacks.js';
import { ChangeListeners } from '../change-listeners.js';
import { cancelled } from '../errors.js';
import { defaultTuning } from '../options.js';
import { type ReadyOptions, throwIfAborted, Waiters } from '../waiters.js';
import type { SnapshotEvent } from './events.js';
import type { ChangesEvent, WatchEvent, WatchSource } from './resumable-watch.js';
import { warnAboutStop } from './stalls.js';

/** A view applies each event at once, so it never pauses its source. */
export type ViewSource<Event> = Omit<WatchSource<Event>, 'pause' | 'resume'>;

/** Defines how snapshots and changes update a view's map. */
export interface ViewModel<Item, Changes extends ChangesEvent> {
  keyOf(item: Item): string;
  /** Returns true if two items with the same revision still differ, as they may if the cluster was re-created. */
  differ?(held: Item, item: Item): boolean;
  updated(changes: Changes): readonly Item[];
  /** Returns the keys of the removed items. */
  removed(changes: Changes): readonly string[];
}

/** The effect of one revision, or of a resync, on a view. */
export interface ViewChange<Item> {
  readonly revision: number;
  /** The new values of added and changed items. */
  readonly updated: readonly Item[];
  /** The last values of removed items. */
  readonly removed: readonly Item[];
}

/** Options that every view accepts. */
export interface ViewOptions {
  /** Closes the view when aborted. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A map of documents or instances that stays up to date until it is closed. While the cluster is unreachable, it keeps
 * the last known state.
 */
export class LiveView<Item extends { readonly revision: number }, Changes extends ChangesEvent = ChangesEvent> {
  private readonly items = new Map<string, Item>();
  private readonly listeners = new ChangeListeners<(change: ViewChange<Item>) => void, ViewChange<Item>>(
    (listener, change) =>
      invoke(this.log, 'a view listener', listener, change, () =>
        [...this.items.values(), ...change.updated, ...change.removed].some((item) => 'secret' in item && item.secret),
      ),
    (overtaken) => this.currentStateOf(overtaken),
  );
  private readonly waiters = new Waiters<void>();
  private state: 'loading' | 'live' | 'closed' = 'loading';
  private latestRevision = 0;
  private failure: QuorateError | undefined;
  /** When `current` was last known to be up to date, by performance.now(). */
  private confirmedAt = performance.now();
  private isMarkedStale = false;
  /** When the last event arrived that followed a stale state, by performance.now(). @internal */
  lastOutageAt = Number.NEGATIVE_INFINITY;

  /** @internal Created by `config.view()` and `registry.view()`. */
  constructor(
    private readonly source: ViewSource<WatchEvent<Item, Changes>>,
    private readonly model: ViewModel<Item, Changes>,
    private readonly log: Log,
    private readonly signal: AbortSignal | undefined,
    /** A member confirms the state more often than this. */
    private readonly quietMs = defaultTuning.watchQuietMs,
  ) {
    if (signal?.aborted) {
      this.state = 'closed';
      return;
    }
    addAbortListener(signal, this.onAbort);
    source.start(
      {
        onEvent: (event) => this.onEvent(event),
        onOutdated: (staleMs) => {
          this.isMarkedStale = true;
          this.confirmedAt = Math.min(this.confirmedAt, performance.now() - staleMs);
        },
        retriesAfter: () => this.state === 'live',
        onStall: (error) => {
          this.failure = error;
        },
        onEnd: (error) => this.end(error),
      },
      undefined,
    );
  }

  /** The current items: documents by key, or instances by ID. The map is updated in place. */
  get current(): ReadonlyMap<string, Item> {
    return this.items;
  }

  /** The store revision that `current` reflects, or 0 before the view is ready. */
  get revision(): number {
    return this.latestRevision;
  }

  /**
   * 0 while a member with a quorum keeps `current` up to date, and before the view is ready. Otherwise the time since
   * that was last true, in milliseconds.
   */
  get staleMs(): number {
    const ageMs = Math.ceil(performance.now() - this.confirmedAt);
    return this.latestRevision > 0 && (this.isMarkedStale || ageMs > this.quietMs) ? ageMs : 0;
  }

  /**
   * How often a checksum showed that `current` had diverged from the store and it was resynced. A value above 0
   * indicates a bug or corruption.
   */
  get drifts(): number {
    return this.source.drifts;
  }

  /** True if the view or its client was closed, or if the cluster rejected the view before it was ready. */
  get closed(): boolean {
    return this.state === 'closed';
  }

  /**
   * The error that closed the view before it was ready, such as INVALID_NAME, or the error that currently blocks its
   * updates. A view that has been ready retries until it is closed.
   */
  get error(): QuorateError | undefined {
    return this.failure;
  }

  /**
   * Resolves once `current` contains the first snapshot.
   * @throws QuorateError DEADLINE_EXCEEDED on timeout, CANCELLED if the wait is aborted or the view is closed first, or
   * the error that ended the view
   */
  async ready(options?: ReadyOptions): Promise<void> {
    throwIfAborted(options?.signal);
    if (this.latestRevision > 0) return;
    if (this.state === 'closed') throw this.failure ?? cancelled('the view is closed', this.signal);
    await this.waiters.add(options, (timeoutMs) => `the view was not loaded within ${timeoutMs} ms`);
  }

  /**
   * Calls the listener after every change of `current`. Returns a function that removes the listener. The listener is not
   * awaited, and the client warns if it throws or rejects. If its promise settles after that of a later call, it is called
   * again with those of its items that have changed since. If none has, `updated` and `removed` are both empty.
   */
  onChange(listener: (change: ViewChange<Item>) => void): () => void {
    return this.listeners.add(listener);
  }

  /** Stops watching. `current` keeps its last state. */
  close(): void {
    this.end(undefined);
  }

  /** Calls `close()` at the end of a `using` or `await using` block. */
  [Symbol.dispose](): void {
    this.close();
  }

  private readonly onAbort = (): void => this.close();

  private onEvent(event: WatchEvent<Item, Changes>): void {
    const now = performance.now();
    if (this.staleMs > 0 && !(isSnapshot(event) && event.isUnrelated)) this.lastOutageAt = now;
    const { staleMs = 0 } = event;
    this.isMarkedStale = staleMs > 0;
    this.confirmedAt = this.latestRevision > 0 ? Math.max(this.confirmedAt, now - staleMs) : now - staleMs;
    if (staleMs === 0) this.failure = undefined;
    this.latestRevision = event.revision;
    if (isSnapshot(event)) this.onSnapshot(event);
    else if (event.kind === 'changes') this.onChanges(event);
  }

  private onSnapshot(event: SnapshotEvent<Item>): void {
    const updated: Item[] = [];
    const gone = new Map(this.items);
    for (const item of event.items) {
      const key = this.model.keyOf(item);
      gone.delete(key);
      const held = this.items.get(key);
      if (held?.revision === item.revision && !this.model.differ?.(held, item)) continue;
      this.items.set(key, item);
      updated.push(item);
    }
    for (const key of gone.keys()) this.items.delete(key);
    this.state = 'live';
    this.waiters.resolve();
    this.notify(event.revision, updated, [...gone.values()]);
    this.source.acknowledge(event.revision);
  }

  private onChanges(event: Changes): void {
    const removed: Item[] = [];
    for (const key of this.model.removed(event)) {
      const item = this.items.get(key);
      if (item) removed.push(item);
      this.items.delete(key);
    }
    const updated = this.model.updated(event);
    for (const item of updated) this.items.set(this.model.keyOf(item), item);
    this.notify(event.revision, updated, removed);
    this.source.acknowledge(event.revision);
  }

  private notify(revision: number, updated: readonly Item[], removed: readonly Item[]): void {
    if (updated.length === 0 && removed.length === 0) return;
    this.listeners.notify({ revision, updated, removed });
  }

  /** Corrects the items that have changed since. Without any, the change is empty, for listeners that read `current`. */
  private currentStateOf(changes: readonly ViewChange<Item>[]): ViewChange<Item> {
    const items = changes.flatMap(({ updated, removed }) => [
      ...updated.filter((item) => this.items.get(this.model.keyOf(item)) !== item),
      ...removed.filter((item) => this.items.has(this.model.keyOf(item))),
    ]);
    const delivered = [...new Map(items.map((item) => [this.model.keyOf(item), item]))];
    return {
      revision: this.latestRevision,
      updated: delivered.flatMap(([key]) => this.items.get(key) ?? []),
      removed: delivered.flatMap(([key, item]) => (this.items.has(key) ? [] : [item])),
    };
  }

  private end(error: QuorateError | undefined): void {
    if (this.state === 'closed') return;
    this.state = 'closed';
    this.failure = error;
    removeAbortListener(this.signal, this.onAbort);
    this.source.close();
    this.listeners.clear();
    if (error) warnAboutStop(this.log, 'a view', error, !this.waiters.isEmpty);
    this.waiters.reject(error ?? cancelled('the view was closed', this.signal));
  }
}

function isSnapshot<Item, Changes extends ChangesEvent>(
  event: WatchEvent<Item, Changes>,
): event is SnapshotEvent<Item> {
  return event.kind === 'snapshot';
}
