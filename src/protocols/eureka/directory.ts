/** The instances of the namespace, and what has changed of late. A member keeps it from the first time that it is needed. */
import { isDeepStrictEqual } from 'node:util';
import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { RecentMap } from '../../base/recent-map.js';
import { keepable } from '../../core/machine/kv/values.js';
import { instanceFromVersion } from '../../core/model/instance.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { namespacePrefix } from '../../core/model/registry-keys.js';
import type { InstanceMirror, InstanceSubscriber } from '../../server/registry/mirror.js';
import { type Entry, entryOf } from './entry.js';
import type { ActionType } from './instance-info.js';
import { unauthorizedVips, type VipPolicy } from './vip-policy.js';

/** An instance with the last thing that happened to it. */
export interface Listing extends Entry {
  readonly actionType: ActionType;
  /** By performance.now(). */
  readonly atMs: number;
}

/** Thousands of removed instances stay in the delta, outside the quota. Clients need only their names, so metadata longer than this is dropped. */
const maxRemovedMetadataLength = 2_048;

/** The metadata of a larger instance stays in its stored form, outside V8's heap. It is read only when the instance is encoded. */
const maxParsedBytes = 2_048;

export class Directory implements InstanceSubscriber {
  readonly task = 'eureka-registry';
  /** Another one whenever a list or the delta may be another. */
  generation = 0;
  readonly listeners = new Set<(now: Listing, before: Listing | undefined) => void>();
  readonly prefix: Key;
  private readonly listings = new Map<Key, Listing>();
  /**
   * Both with the oldest first. What is read at the start counts as changed: a client that comes from another member then lacks nothing after a delta. So a
   * removal that it has missed, here or there, always shows in the hash.
   */
  private readonly changed = new Map<Key, Listing>();
  private readonly removed = new RecentMap<Key, Listing>(limits.eurekaDeltaRemovals);
  /** The instances, as stored, whose VIP addresses the policy may hide. */
  private readonly unfiltered = new Map<Key, Entry>();
  private filteredAt = '';
  private unsubscribe: (() => void) | undefined;

  constructor(
    private readonly mirror: InstanceMirror,
    namespace: string,
    private readonly vips: VipPolicy,
  ) {
    this.prefix = namespacePrefix(namespace);
  }

  start(): void {
    this.unsubscribe ??= this.mirror.subscribe(this);
  }

  stop(): void {
    this.unsubscribe?.();
  }

  /** It has all that this member has applied. */
  get isCurrent(): boolean {
    return this.unsubscribe !== undefined && this.mirror.isCurrent(this);
  }

  get all(): readonly Listing[] {
    return [...this.listings.values()];
  }

  get delta(): readonly Listing[] {
    return [...this.removed.values(), ...this.changed.values()];
  }

  get(key: Key): Listing | undefined {
    return this.listings.get(key);
  }

  /** As it was, if it has gone of late. */
  removedAt(key: Key): Listing | undefined {
    return this.removed.get(key);
  }

  /** Brings up to date what depends on more than the instances. Call it before reading the listings. */
  refresh(): void {
    this.forgetOldChanges();
    if (this.unfiltered.size > 0 && this.filteredAt !== this.filterVersion) this.filterAgain();
  }

  private get filterVersion(): string {
    return `${this.generation} ${this.vips.version}`;
  }

  /** A VIP address that appears or disappears is a change, so that clients which poll for deltas follow. */
  private filterAgain(): void {
    for (const [key, entry] of this.unfiltered) {
      const before = this.listings.get(key);
      const { details } = this.vips.filter(entry);
      if (!before || details === before.details || isDeepStrictEqual(details.verbatim, before.details.verbatim))
        continue;
      const now: Listing = { ...before, details, actionType: 'MODIFIED', atMs: performance.now() };
      this.listings.set(key, now);
      this.note(this.changed, now, before);
    }
    this.filteredAt = this.filterVersion;
  }

  private forgetOldChanges(): void {
    const oldestMs = performance.now() - limits.eurekaDeltaMs;
    for (const changes of [this.changed, this.removed])
      for (const { key, atMs } of changes.values()) {
        if (atMs > oldestMs) break;
        changes.delete(key);
        this.generation++;
      }
  }

  onInstance(version: KeyVersion): void {
    const { key } = version;
    const before = this.listings.get(key);
    if (!key.startsWith(this.prefix) || before?.instance.revision === version.modRevision) return;
    const entry = compactEntryOf(version);
    if (!before) this.vips.countInstance(entry.instance.service, 1);
    if (unauthorizedVips(entry).length > 0) this.unfiltered.set(key, entry);
    else this.unfiltered.delete(key);
    const now: Listing = {
      ...this.vips.filter(entry),
      actionType: before ? 'MODIFIED' : 'ADDED',
      atMs: performance.now(),
    };
    this.listings.set(key, now);
    this.note(this.changed, now, before);
  }

  onGone(key: Key): void {
    const before = this.listings.get(key);
    if (!before) return;
    this.listings.delete(key);
    this.unfiltered.delete(key);
    this.vips.countInstance(before.instance.service, -1);
    this.note(
      this.removed,
      { ...withoutLargeMetadata(before), actionType: 'DELETED', atMs: performance.now() },
      before,
    );
  }

  private note(changes: Map<Key, Listing>, now: Listing, before: Listing | undefined): void {
    this.changed.delete(now.key);
    this.removed.delete(now.key);
    changes.set(now.key, now);
    this.generation++;
    for (const listener of this.listeners) listener(now, before);
  }
}

function compactEntryOf(version: KeyVersion): Entry {
  const entry = entryOf(version);
  if (version.value.length <= maxParsedBytes) return entry;
  const stored = keepable(version);
  return {
    ...entry,
    instance: {
      ...entry.instance,
      get metadata() {
        return instanceFromVersion(stored).metadata;
      },
    },
  };
}

function withoutLargeMetadata(entry: Entry): Entry {
  const { instance, details } = entry;
  const { name, metadata } = details.dataCenterInfo;
  if (JSON.stringify([instance.metadata, metadata]).length <= maxRemovedMetadataLength) return entry;
  return { ...entry, instance: { ...instance, metadata: {} }, details: { ...details, dataCenterInfo: { name } } };
}
