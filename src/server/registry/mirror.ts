/**
 * Feeds all instances and service settings from this member's applied state to subscribers, which share one watch and
 * one reader. The mirror tracks only which records exist; each subscriber keeps the instance data that it needs.
 */
import type { Boundary, Faults, TaskName } from '../../base/faults.js';
import { type Key, NO_LEASE, type Revision } from '../../base/ids.js';
import { prefixRange } from '../../base/ranges.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { KeyChange } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { registrySpan, SERVICE_ROOT } from '../../core/model/registry-keys.js';
import type { Watcher, WatchHub, WatchSink } from '../../replica/watch/types.js';
import { KeyPages, type Span } from '../paging/key-pages.js';

/**
 * The latest revision of an instance, updated in place. A subscriber that defers work on a version uses it to detect a
 * newer one.
 */
export interface Newest {
  readonly revision: number;
}

/**
 * Receives all existing records and then every change. The same version may be delivered more than once. If the
 * subscriber throws on a record, that record is withdrawn from this subscriber alone and redelivered with backoff.
 */
export interface InstanceSubscriber {
  /** The task name under which the subscriber's exceptions are reported. */
  readonly task: TaskName;
  /** Called when an instance is added or changed. */
  onInstance(version: KeyVersion, newest: Newest): void;
  /** Called when an instance is removed. */
  onGone(key: Key): void;
  /** Called when a service's settings are set or deleted. */
  onSettings?(version: KeyVersion): void;
  /** Called when the initial load or a reload is complete. */
  onComplete?(): void;
}

/** The batch read per event loop turn. */
const page = { keysOnly: false, pageKeys: 200, pageBytes: 128 * 1024 };
const settings = prefixRange(SERVICE_ROOT as Key);
const currentRevision = 0 as Revision;

interface Known {
  revision: number;
  /** The number of the last full reload that saw this record. */
  round: number;
}

/** One time-sliced scan of part of the key space. */
interface Scan {
  readonly pages: KeyPages;
  readonly subscribers: readonly InstanceSubscriber[];
  readonly done: () => void;
}

export class InstanceMirror implements WatchSink {
  readonly isOwn = true;
  private watcher: Watcher | undefined;
  private readonly subscribers = new Map<InstanceSubscriber, Boundary>();
  private readonly boundary: Boundary;
  private readonly known = new Map<Key, Known>();
  private scans: Scan[] = [];
  private isScanning = false;
  private round = 0;

  /** @param defer runs the callback in a later turn of the event loop */
  constructor(
    private readonly replica: { readonly machine: StateMachine; readonly hub: WatchHub; readonly faults: Faults },
    private readonly defer: (callback: () => void) => void = setImmediate,
  ) {
    this.boundary = replica.faults.boundary('instance-mirror');
  }

  /** Returns the revision up to which the subscriber has received every change, or 0 while it is loading. */
  revisionOf(subscriber: InstanceSubscriber): number {
    return this.isLoading(subscriber) ? 0 : (this.watcher?.deliveredRevision ?? 0);
  }

  /** Adds a subscriber, which receives all existing records asynchronously. Returns a function that unsubscribes it. */
  subscribe(subscriber: InstanceSubscriber): () => void {
    const boundary = this.replica.faults.boundary(subscriber.task);
    this.subscribers.set(subscriber, boundary);
    if (!this.watcher) this.watch();
    this.read([settings, registrySpan], subscriber);
    return () => {
      boundary.clearAll();
      if (!this.subscribers.delete(subscriber) || this.subscribers.size > 0) return;
      this.watcher?.cancel();
      this.watcher = undefined;
      this.known.clear();
    };
  }

  /** Returns true if the subscriber has received everything that this member has applied. */
  isCurrent(subscriber: InstanceSubscriber): boolean {
    return this.watcher?.live === true && !this.isLoading(subscriber);
  }

  /** Returns true if the subscriber has received every change up to the revision. */
  hasReached(subscriber: InstanceSubscriber, revision: number): boolean {
    return this.watcher !== undefined && this.watcher.deliveredRevision >= revision && !this.isLoading(subscriber);
  }

  private isLoading(subscriber: InstanceSubscriber): boolean {
    return this.scans.some(({ subscribers }) => subscribers.includes(subscriber));
  }

  /** Redelivers the instances with this key prefix to a subscriber. */
  redeliver(subscriber: InstanceSubscriber, prefix: Key): void {
    this.read([prefixRange(prefix)], subscriber);
  }

  onChanges(_revision: number, changes: readonly KeyChange[]): boolean {
    for (const { current } of changes) this.onVersion(current, this.subscribers.keys());
    return true;
  }

  /**
   * Changes were missed, for example after a Raft snapshot was installed. Reloads everything and removes the records
   * that no longer exist.
   */
  onCompacted(): void {
    this.watch();
    this.scans = [];
    this.round++;
    const all = [...this.subscribers.keys()];
    this.begin([settings, registrySpan], all, () => {
      for (const [key, { round }] of this.known) if (round !== this.round) this.forget(key);
      for (const subscriber of all) this.complete(subscriber);
    });
  }

  private watch(): void {
    const { machine, hub } = this.replica;
    this.watcher = hub.watch([settings, registrySpan], machine.revision, this);
  }

  private onVersion(version: KeyVersion, subscribers: Iterable<InstanceSubscriber>): void {
    const { key, modRevision: revision, deleted } = version;
    const before = this.known.get(key);
    // A watch that is catching up can deliver versions older than those already read.
    if (revision < (before?.revision ?? 0)) return;
    if (deleted) {
      this.forget(key);
      return;
    }
    const known = before ?? { revision, round: this.round };
    if (!before) this.known.set(key, known);
    known.revision = revision;
    known.round = this.round;
    for (const subscriber of subscribers) this.deliver(subscriber, version, known);
  }

  private deliver(subscriber: InstanceSubscriber, version: KeyVersion, known: Known): void {
    const { key } = version;
    this.subscribers.get(subscriber)?.retry(key, () => {
      if (key.startsWith(SERVICE_ROOT)) {
        subscriber.onSettings?.(version);
        return;
      }
      try {
        subscriber.onInstance(version, known);
      } catch (error) {
        // Withdraw the instance, or the subscriber would keep serving its previous version.
        subscriber.onGone(key);
        throw error;
      }
    });
  }

  private forget(key: Key): void {
    if (!this.known.delete(key)) return;
    const deletion = key.startsWith(SERVICE_ROOT) && deletionOf(key, this.replica.machine.revision);
    for (const [subscriber, boundary] of this.subscribers)
      boundary.retry(key, () => (deletion ? subscriber.onSettings?.(deletion) : subscriber.onGone(key)));
  }

  private complete(subscriber: InstanceSubscriber): void {
    this.subscribers.get(subscriber)?.retry('initial load', () => subscriber.onComplete?.());
  }

  private read(spans: readonly Span[], subscriber: InstanceSubscriber): void {
    this.begin(spans, [subscriber], () => this.complete(subscriber));
  }

  private begin(spans: readonly Span[], subscribers: readonly InstanceSubscriber[], done: () => void): void {
    const pages = new KeyPages(spans, currentRevision, page);
    this.scans.push({ pages, subscribers, done });
    if (this.isScanning) return;
    this.isScanning = true;
    this.defer(this.continueScan);
  }

  private readonly continueScan = (): void => this.boundary.retry('reading instances', () => this.readPage());

  private readPage(): void {
    const [scan] = this.scans;
    if (!scan || !this.watcher) {
      this.isScanning = false;
      this.scans = [];
      return;
    }
    // Look up the state machine each time: installing a Raft snapshot replaces it.
    for (const version of scan.pages.next(this.replica.machine)) this.onVersion(version, scan.subscribers);
    if (scan.pages.done) {
      this.scans.splice(this.scans.indexOf(scan), 1);
      scan.done();
    }
    this.defer(this.continueScan);
  }
}

/** A reload finds no version of a key that was deleted in the meantime. */
function deletionOf(key: Key, modRevision: Revision): KeyVersion {
  const value = new Uint8Array();
  return { key, value, createRevision: 0 as Revision, modRevision, sub: 0, version: 0, lease: NO_LEASE, deleted: true };
}
