/** Adds Eureka's fields to the rows of one namespace of the service index, and keeps their recent changes. */
import { isDeepStrictEqual } from 'node:util';
import { RecentMap } from '../../base/collections/recent-map.js';
import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { isInService } from '../../base/registry/condition.js';
import { omitWithheld } from '../../base/registry/withheld.js';
import { retainableVersion } from '../../core/machine/kv/values.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { namespacePrefix } from '../../core/model/registry-keys.js';
import type { IndexedService } from '../../server/registry/indexed-service.js';
import type { InstanceRow } from '../../server/registry/instance-row.js';
import type { IndexFeed, IndexListener, ServiceIndex } from '../../server/registry/service-index.js';
import { readInstance } from '../../server/registry/stored-instance.js';
import { type Entry, entryOf } from './entry.js';
import type { ActionType } from './instance-info.js';
import { type GroupKind, ListingGroups } from './listing-groups.js';
import { unauthorizedVips, type VipPolicy } from './vip-policy.js';

/** An instance and its most recent action. */
export interface Listing extends Entry {
  readonly actionType: ActionType;
  /** The time of the action, from performance.now(). */
  readonly atMs: number;
}

/**
 * The maximum metadata length kept for a removed instance; longer metadata is dropped. Eureka's delta can hold
 * thousands of removed instances outside the memory quota, and clients need only their names.
 */
const maxRemovedMetadataLength = 2_048;

/**
 * An instance larger than this keeps its metadata in stored form, outside the V8 heap. The metadata is parsed only when
 * the instance is encoded.
 */
const maxParsedBytes = 2_048;

export class Directory implements IndexListener {
  readonly task = 'eureka-registry';
  /** Incremented whenever the full registry or the delta may have changed. */
  generation = 0;
  readonly listeners = new Set<(now: Listing, before: Listing | undefined) => void>();
  readonly prefix: Key;
  readonly groups = new ListingGroups();
  private readonly listings = new Map<Key, Listing>();
  /**
   * Recent changes and removals, oldest first. Instances loaded at startup count as changed, so a client that fails
   * over from another member has them all after one delta. Any removal that the client missed then shows up as a hash
   * code mismatch.
   */
  private readonly changed = new Map<Key, Listing>();
  private readonly removed = new RecentMap<Key, Listing>(limits.eurekaDeltaRemovals);
  /**
   * The instances whose VIP addresses may be hidden from listings for lack of permission, as stored and with nothing
   * hidden.
   */
  private readonly unfiltered = new Map<Key, Entry>();
  private filteredAt = '';
  /** The instances that clients do not get because of a traffic split. The delta shows them as deleted. */
  private readonly withheld = new Set<Key>();
  /** The services whose entries in `withheld` may be outdated, by name. */
  private readonly unsettled = new Map<string, IndexedService>();
  readonly feed: IndexFeed;

  constructor(
    index: ServiceIndex,
    private readonly namespace: string,
    private readonly vips: VipPolicy,
  ) {
    this.feed = index.feed(this);
    this.prefix = namespacePrefix(namespace);
  }

  get all(): readonly Listing[] {
    return [...this.listings.values()];
  }

  get delta(): readonly Listing[] {
    return [...this.removed.values(), ...this.changed.values()];
  }

  /** Returns the instances of an application, or those with a VIP address. */
  group(kind: GroupKind, name: string): readonly Listing[] {
    return this.groups.keysOf(kind, name).flatMap((key) => this.listings.get(key) ?? []);
  }

  get(key: Key): Listing | undefined {
    return this.listings.get(key);
  }

  isWithheld({ key }: Listing): boolean {
    return this.withheld.has(key);
  }

  /** Returns the last state of a recently removed instance. */
  removedAt(key: Key): Listing | undefined {
    return this.removed.get(key);
  }

  /** Expires old changes, and reapplies traffic splits and the VIP policy. Call this before reading the listings. */
  refresh(): void {
    this.expireOldChanges();
    for (const service of this.unsettled.values()) this.applySplit(service);
    this.unsettled.clear();
    if (this.unfiltered.size > 0 && this.filteredAt !== this.filterVersion) this.refilter();
  }

  /** The listeners are not notified, because Eureka peers get every instance. */
  private applySplit(service: IndexedService): void {
    if (!service.settings && this.withheld.size === 0) return;
    const listings = [...service.instances.keys()].flatMap((key) => this.listings.get(key) ?? []);
    const shown = new Set(omitWithheld(listings, ({ instance }) => service.withholds(instance.version), isUsable));
    for (const listing of listings) {
      if (shown.has(listing) !== this.isWithheld(listing)) continue;
      if (!this.withheld.delete(listing.key)) this.withheld.add(listing.key);
      this.addToDelta(this.changed, { ...listing, actionType: 'ADDED', atMs: performance.now() });
    }
  }

  private unsettle(service: IndexedService): void {
    const { namespace, service: name } = service.name;
    if (namespace !== this.namespace) return;
    if (service.instances.size > 0) this.unsettled.set(name, service);
    else this.unsettled.delete(name);
  }

  private get filterVersion(): string {
    return `${this.generation} ${this.vips.version}`;
  }

  /**
   * Reapplies the VIP policy. A VIP address that appears or disappears counts as a change, so that clients polling for
   * deltas see it.
   */
  private refilter(): void {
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

  private expireOldChanges(): void {
    const oldestMs = performance.now() - limits.eurekaDeltaMs;
    for (const changes of [this.changed, this.removed])
      for (const { key, atMs } of changes.values()) {
        if (atMs > oldestMs) break;
        changes.delete(key);
        this.generation++;
      }
  }

  onSettings(service: IndexedService): void {
    this.unsettle(service);
  }

  onInstance(service: IndexedService, row: InstanceRow, version: KeyVersion): void {
    this.unsettle(service);
    const { key } = version;
    const before = this.listings.get(key);
    if (!key.startsWith(this.prefix) || before?.instance.revision === version.modRevision) return;
    const entry = compactEntryOf(version, row);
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

  onGone(service: IndexedService, key: Key): void {
    this.unsettle(service);
    const before = this.listings.get(key);
    if (!before) return;
    this.listings.delete(key);
    this.withheld.delete(key);
    this.unfiltered.delete(key);
    this.vips.countInstance(before.instance.service, -1);
    this.note(
      this.removed,
      { ...withoutLargeMetadata(before), actionType: 'DELETED', atMs: performance.now() },
      before,
    );
  }

  private note(changes: Map<Key, Listing>, now: Listing, before: Listing | undefined): void {
    this.addToDelta(changes, now);
    for (const listener of this.listeners) listener(now, before);
  }

  private addToDelta(changes: Map<Key, Listing>, now: Listing): void {
    this.changed.delete(now.key);
    this.removed.delete(now.key);
    changes.set(now.key, this.isWithheld(now) ? { ...now, actionType: 'DELETED' } : now);
    if (this.listings.has(now.key)) this.groups.set(now, this.isWithheld(now));
    else this.groups.delete(now.key);
    this.generation++;
  }
}

export function isUsable({ instance }: Listing): boolean {
  return isInService(instance.condition);
}

function compactEntryOf(version: KeyVersion, row: InstanceRow): Entry {
  const entry = entryOf(version, row);
  if (version.value.length <= maxParsedBytes) return entry;
  const stored = retainableVersion(version);
  return {
    ...entry,
    stored: {
      get metadata() {
        return readInstance(stored).metadata;
      },
    },
  };
}

function withoutLargeMetadata(entry: Entry): Entry {
  const { stored, details } = entry;
  const { name, metadata } = details.dataCenterInfo;
  if (JSON.stringify([stored.metadata, metadata]).length <= maxRemovedMetadataLength) return entry;
  return { ...entry, stored: { metadata: {} }, details: { ...details, dataCenterInfo: { name } } };
}
