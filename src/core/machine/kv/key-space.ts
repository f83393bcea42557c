/** The MVCC key space: the index, the values, and the open revision, which collects changes until commit(). */

import { assert } from '../../../base/assert.js';
import { type Key, type LeaseId, NO_LEASE, type Revision, revision as revisionOf } from '../../../base/ids.js';
import type { KeyVersion } from '../../model/key-version.js';
import { SKIPPED_REVISIONS_RECORD } from '../../model/skipped-revisions.js';
import type { LeaseTable } from '../leases/leases.js';
import { HistoryFloors } from '../quotas/history-floors.js';
import { UsageTable } from '../quotas/usage-table.js';
import type { ServiceTable } from '../registry/services.js';
import { Surcharges } from '../surcharge.js';
import type { KeyChange, VersionReader, VersionRef } from '../types.js';
import type { Journal } from './journal.js';
import { type KeyEntry, KeyIndex } from './key-index.js';
import { PendingVersions } from './pending-versions.js';
import { EMPTY_VALUE, retainableVersion, ValueCache } from './values.js';

/** As in etcd, an empty store is at revision 1, so the first write creates revision 2. */
const FIRST_REVISION = revisionOf(1);

export class KeySpace {
  readonly index = new KeyIndex();
  readonly usage = new UsageTable(this.index);
  readonly pending = new PendingVersions();
  readonly surcharges = new Surcharges();
  readonly floors: HistoryFloors;
  revision = FIRST_REVISION;
  compactedRevision = revisionOf(0);
  /** Called for each change, after the index is updated. */
  observer: ((current: KeyVersion) => void) | undefined;
  /** Called with the changes of each revision once it is committed. It must not write keys. */
  onCommit: ((changes: readonly KeyChange[]) => void) | undefined;
  /** Called with the changes of the open revision just before it is committed. It may add more. */
  beforeCommit: ((changes: readonly KeyChange[]) => void) | undefined;
  private readonly values: ValueCache;
  /** The changes in the open revision. */
  private open: KeyChange[] = [];

  constructor(
    private readonly reader: VersionReader,
    cacheBytes: number,
    private readonly leases: LeaseTable,
    private readonly services: ServiceTable,
    private readonly journal: Journal,
  ) {
    this.values = new ValueCache(cacheBytes);
    this.floors = new HistoryFloors(journal);
  }

  /** Returns the oldest revision at which a range can be read, or 0 if nothing in it has been compacted. */
  compactedIn(key: Key, end?: Key): Revision {
    return Math.max(this.compactedRevision, this.floors.highestIn(key, end)) as Revision;
  }

  /** True if the open revision has changes. */
  get changed(): boolean {
    return this.open.length > 0;
  }

  /** The revision that the key space will have after commit(). */
  get latestRevision(): Revision {
    return this.changed ? revisionOf(this.revision + 1) : this.revision;
  }

  /**
   * Sets the key in the open revision, and returns the new version. The lease must exist.
   * @param versionFloor the key's new version is above this number
   */
  put(key: Key, value: Uint8Array, lease: LeaseId, versionFloor = 0): KeyVersion {
    const entry = this.index.get(key);
    const before = entry?.live ? entry : undefined;
    const modRevision = revisionOf(this.revision + 1);
    const current = {
      key,
      value,
      createRevision: before?.createRevision ?? modRevision,
      modRevision,
      sub: this.open.length,
      version: Math.max(before?.version ?? 0, versionFloor) + 1,
      lease,
      deleted: false,
    };
    this.change(entry, current);
    return current;
  }

  /** Deletes a live key in the open revision. */
  delete(key: Key, entry: KeyEntry): void {
    assert(entry.live, 'the key to delete must be live');
    this.change(entry, {
      key,
      value: EMPTY_VALUE,
      createRevision: revisionOf(0),
      modRevision: revisionOf(this.revision + 1),
      sub: this.open.length,
      version: 0,
      lease: NO_LEASE,
      deleted: true,
    });
  }

  deleteIfLive(key: Key): void {
    const entry = this.index.get(key);
    if (entry?.live) this.delete(key, entry);
  }

  private change(entry: KeyEntry | undefined, current: KeyVersion): void {
    const previous = entry?.live ? { revision: entry.modRevision, sub: entry.sub } : undefined;
    this.services.moved(entry?.live ? entry : undefined, current);
    this.leases.move(current.key, entry?.lease ?? NO_LEASE, current.lease);
    this.surcharges.update(current);
    const replacedBytes = entry?.live ? entry.valueBytes : undefined;
    const changed = this.index.add(current, entry);
    this.usage.added(current, replacedBytes);
    if (current.deleted) this.values.drop(changed);
    else this.values.replace(changed, current);
    this.pending.add(current);
    this.journal.write({ kind: 'version', version: current });
    // Most revisions have one change and are retained for watches. push() on an empty array would allocate 17 slots.
    if (this.open.length === 0) this.open = [{ current, previous }];
    else this.open.push({ current, previous });
    this.observer?.(current);
  }

  /** Commits the open revision. Does nothing if it has no changes. */
  commit(): void {
    if (this.changed) this.beforeCommit?.(this.open);
    if (!this.changed) return;
    this.revision = revisionOf(this.revision + 1);
    this.journal.changed(this.revision, this.open);
    this.onCommit?.(this.open);
    this.open = [];
  }

  /** Raises the revision to `target` if it is lower. The history before the gap stays readable. */
  skipTo(target: number): void {
    assert(!this.changed, 'revisions are skipped between commits');
    if (target <= this.revision) return;
    const before = Buffer.from(String(this.revision));
    this.revision = revisionOf(target - 1);
    this.put(SKIPPED_REVISIONS_RECORD, before, NO_LEASE);
    this.commit();
  }

  /** The newest version of a live key, with its value. */
  newest(entry: KeyEntry): KeyVersion {
    if (entry.cached !== undefined) {
      this.values.touch(entry);
      return entry.cached;
    }
    return this.values.add(entry, this.read({ revision: entry.modRevision, sub: entry.sub }));
  }

  /** The newest version of a live key, without its value. */
  header(key: Key, entry: KeyEntry): KeyVersion {
    return {
      key,
      value: EMPTY_VALUE,
      createRevision: entry.createRevision,
      modRevision: entry.modRevision,
      sub: entry.sub,
      version: entry.version,
      lease: entry.lease,
      deleted: false,
    };
  }

  /** Reads a version by its revision and sub-revision, from memory or from storage. */
  read(ref: VersionRef): KeyVersion {
    return this.pending.find(ref) ?? this.reader.read(ref);
  }

  /** Returns the key's version at `revision` (0 for the latest), or undefined if the key did not exist then. */
  at(entry: KeyEntry, revision: Revision): KeyVersion | undefined {
    if (revision === 0 || entry.modRevision <= revision) return entry.live ? this.newest(entry) : undefined;
    const ref = entry.liveAt(revision);
    return ref === undefined ? undefined : retainableVersion(this.read(ref));
  }

  /** Like at(), but omits the value of the newest version. Older versions can only be read in full. */
  headerAt(key: Key, entry: KeyEntry, revision: Revision): KeyVersion | undefined {
    if (revision === 0 || entry.modRevision <= revision) return entry.live ? this.header(key, entry) : undefined;
    return this.at(entry, revision);
  }

  /**
   * Restores a version from a snapshot, in revision order. The value is not cached, since most would be evicted at
   * once.
   */
  load(version: KeyVersion): void {
    const known = this.index.loaded(version.key);
    this.services.moved(known?.live ? known : undefined, version);
    this.leases.move(version.key, known?.lease ?? NO_LEASE, version.lease);
    this.surcharges.update(version);
    const replacedBytes = known?.live ? known.valueBytes : undefined;
    this.index.load(version, known);
    this.usage.added(version, replacedBytes);
  }
}
