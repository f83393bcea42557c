/**
 * The instances of all services, and their settings, as this member's applied state goes on: one watch and one reader for everybody who follows them. It keeps
 * which instances there are; what they are is kept by those who need it, as far as they need it.
 */
import type { Boundary, Faults, TaskName } from '../../base/faults.js';
import type { Key, Revision } from '../../base/ids.js';
import { prefixRange } from '../../base/ranges.js';
import type { Machine } from '../../core/machine/machine.js';
import type { Change } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { registrySpan, SERVICE_ROOT } from '../../core/model/registry-keys.js';
import type { Watcher, WatchHub, WatchSink } from '../../replica/watch/types.js';
import { KeyPages, type Span } from '../paging/key-pages.js';

/** Follows an instance until it is gone: who puts off its work for a version sees by this that there is a later one. */
export interface Newest {
  readonly revision: number;
}

/**
 * Hears of each change, and first of everything that there is. May hear of the same thing again.
 * If it throws on a record, that record is withdrawn from this subscriber alone and offered again with backoff.
 */
export interface InstanceSubscriber {
  /** Its exceptions are reported under this name. */
  readonly task: TaskName;
  /** There is an instance, or it is another one now. */
  onInstance(version: KeyVersion, newest: Newest): void;
  /** It is no longer there. */
  onGone(key: Key): void;
  onSettings?(version: KeyVersion): void;
  /** It has heard of everything. */
  onComplete?(): void;
}

/** Of one turn. */
const page = { keysOnly: false, pageKeys: 200, pageBytes: 128 * 1024 };
const settings = prefixRange(SERVICE_ROOT as Key);
const currentRevision = 0 as Revision;

interface Known {
  revision: number;
  /** When everything was read anew last before it was seen. */
  round: number;
}

/** One way through a part of the key space, in turns. */
interface Reading {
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
  private readings: Reading[] = [];
  private reads = false;
  private round = 0;

  /** @param defer runs the callback in a later turn of the event loop */
  constructor(
    private readonly replica: { readonly machine: Machine; readonly hub: WatchHub; readonly faults: Faults },
    private readonly defer: (callback: () => void) => void = setImmediate,
  ) {
    this.boundary = replica.faults.boundary('instance-mirror');
  }

  /** All subscribers have heard of everything up to here. */
  get revision(): number {
    return this.readings.length > 0 ? 0 : (this.watcher?.deliveredRevision ?? 0);
  }

  /** It hears of everything over the next turns. Returns what ends that. */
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

  /** The subscriber has heard of all that the member has applied. */
  isCurrent(subscriber: InstanceSubscriber): boolean {
    return this.watcher?.live === true && !this.readings.some(({ subscribers }) => subscribers.includes(subscriber));
  }

  /** Tells a subscriber again of the instances whose keys begin so. */
  tellAgain(subscriber: InstanceSubscriber, prefix: Key): void {
    this.read([prefixRange(prefix)], subscriber);
  }

  onChanges(_revision: number, changes: readonly Change[]): boolean {
    for (const { current } of changes) this.onVersion(current, this.subscribers.keys());
    return true;
  }

  /** Changes are lost, as after an image: everything is looked at again, and what is not seen is gone. */
  onCompacted(): void {
    this.watch();
    this.readings = [];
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
    if (key.startsWith(SERVICE_ROOT)) {
      for (const subscriber of subscribers)
        this.subscribers.get(subscriber)?.retry(key, () => subscriber.onSettings?.(version));
      return;
    }
    const before = this.known.get(key);
    // A watch that catches up tells what was read already.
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
      try {
        subscriber.onInstance(version, known);
      } catch (error) {
        // Otherwise it would go on serving the previous version.
        subscriber.onGone(key);
        throw error;
      }
    });
  }

  private forget(key: Key): void {
    if (!this.known.delete(key)) return;
    for (const [subscriber, boundary] of this.subscribers) boundary.retry(key, () => subscriber.onGone(key));
  }

  private complete(subscriber: InstanceSubscriber): void {
    this.subscribers.get(subscriber)?.retry('initial load', () => subscriber.onComplete?.());
  }

  private read(spans: readonly Span[], subscriber: InstanceSubscriber): void {
    this.begin(spans, [subscriber], () => this.complete(subscriber));
  }

  private begin(spans: readonly Span[], subscribers: readonly InstanceSubscriber[], done: () => void): void {
    const pages = new KeyPages(spans, currentRevision, page);
    this.readings.push({ pages, subscribers, done });
    if (this.reads) return;
    this.reads = true;
    this.defer(this.readOn);
  }

  private readonly readOn = (): void => this.boundary.retry('reading instances', () => this.readPage());

  private readPage(): void {
    const [reading] = this.readings;
    if (!reading || !this.watcher) {
      this.reads = false;
      this.readings = [];
      return;
    }
    // Asked for anew each time: installing an image replaces the machine.
    for (const version of reading.pages.next(this.replica.machine)) this.onVersion(version, reading.subscribers);
    if (reading.pages.done) {
      this.readings.splice(this.readings.indexOf(reading), 1);
      reading.done();
    }
    this.defer(this.readOn);
  }
}
