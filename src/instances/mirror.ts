/**
 * The instances of all services, and their settings, as this member's applied state goes on: one watch and one reader for everybody who follows them. It keeps
 * which instances there are; what they are is kept by those who need it, as far as they need it.
 */
import type { Key, Revision } from '../base/ids.js';
import { prefixRange } from '../base/ranges.js';
import type { Machine } from '../machine/machine.js';
import type { Change } from '../machine/types.js';
import type { KeyVersion } from '../model/key-version.js';
import { registrySpan, SERVICE_ROOT } from '../model/registry-keys.js';
import type { Watcher, WatchHub, WatchSink } from '../watch/types.js';
import { KeyPages, type Span } from './key-pages.js';

/** Follows an instance until it is gone: who puts off its work for a version sees by this that there is a later one. */
export interface Newest {
  readonly revision: number;
}

/** Hears of each change, and first of everything that there is. May hear of the same thing again. */
export interface InstanceSubscriber {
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
  readonly tell: (version: KeyVersion) => void;
  readonly done: () => void;
}

export class InstanceMirror implements WatchSink {
  readonly isOwn = true;
  private watcher: Watcher | undefined;
  private readonly subscribers = new Set<InstanceSubscriber>();
  private readonly known = new Map<Key, Known>();
  private readings: Reading[] = [];
  private reads = false;
  private round = 0;

  /** @param defer runs the callback in a later turn of the event loop */
  constructor(
    private readonly replica: { readonly machine: Machine; readonly hub: WatchHub },
    private readonly defer: (callback: () => void) => void = setImmediate,
  ) {}

  /** All subscribers have heard of everything up to here. */
  get revision(): number {
    return this.readings.length > 0 ? 0 : (this.watcher?.deliveredRevision ?? 0);
  }

  /** It hears of everything over the next turns. Returns what ends that. */
  subscribe(subscriber: InstanceSubscriber): () => void {
    this.subscribers.add(subscriber);
    if (!this.watcher) this.watch();
    this.read([settings, registrySpan], subscriber);
    return () => {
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
    for (const { current } of changes) this.onVersion(current, this.subscribers);
    return true;
  }

  /** Changes are lost, as after an image: everything is looked at again, and what is not seen is gone. */
  onCompacted(): void {
    this.watch();
    this.readings = [];
    this.round++;
    const all = [...this.subscribers];
    this.begin([settings, registrySpan], all, () => {
      for (const [key, { round }] of this.known) if (round !== this.round) this.forget(key);
      for (const subscriber of all) subscriber.onComplete?.();
    });
  }

  private watch(): void {
    const { machine, hub } = this.replica;
    this.watcher = hub.watch([settings, registrySpan], machine.revision, this);
  }

  private onVersion(version: KeyVersion, subscribers: Iterable<InstanceSubscriber>): void {
    const { key, modRevision: revision, deleted } = version;
    if (key.startsWith(SERVICE_ROOT)) {
      for (const subscriber of subscribers) subscriber.onSettings?.(version);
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
    for (const subscriber of subscribers) subscriber.onInstance(version, known);
  }

  private forget(key: Key): void {
    if (this.known.delete(key)) for (const subscriber of this.subscribers) subscriber.onGone(key);
  }

  private read(spans: readonly Span[], subscriber: InstanceSubscriber): void {
    this.begin(spans, [subscriber], () => subscriber.onComplete?.());
  }

  private begin(spans: readonly Span[], subscribers: readonly InstanceSubscriber[], done: () => void): void {
    const pages = new KeyPages(spans, currentRevision, page);
    // One that is told may end another's subscription.
    const tell = (version: KeyVersion): void =>
      this.onVersion(
        version,
        subscribers.filter((subscriber) => this.subscribers.has(subscriber)),
      );
    this.readings.push({ pages, subscribers, tell, done });
    if (this.reads) return;
    this.reads = true;
    this.defer(this.readOn);
  }

  private readonly readOn = (): void => {
    const [reading] = this.readings;
    if (!reading || !this.watcher) {
      this.reads = false;
      this.readings = [];
      return;
    }
    // Asked for anew each time: installing an image replaces the machine.
    for (const version of reading.pages.next(this.replica.machine)) reading.tell(version);
    if (reading.pages.done) {
      this.readings.splice(this.readings.indexOf(reading), 1);
      reading.done();
    }
    this.defer(this.readOn);
  };
}
