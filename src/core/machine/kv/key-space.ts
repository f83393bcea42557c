/** The revisioned key space: index, values and the revision that is being made. */
import { assert } from '../../../base/assert.js';
import { type Key, type LeaseId, NO_LEASE, type Revision, revision as revisionOf } from '../../../base/ids.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { LeaseTable } from '../leases/leases.js';
import type { ServiceTable } from '../registry/services.js';
import { Surcharges } from '../surcharge.js';
import type { Change, VersionReader, VersionRef } from '../types.js';
import type { Journal } from './journal.js';
import { type KeyEntry, KeyIndex } from './key-index.js';
import { PendingVersions } from './pending-versions.js';
import { EMPTY_VALUE, keepable, ValueCache } from './values.js';

/** An empty store has revision 1, so that the first change makes revision 2 (etcd). */
const FIRST_REVISION = revisionOf(1);

export class KeySpace {
  readonly index = new KeyIndex();
  readonly pending = new PendingVersions();
  readonly surcharges = new Surcharges();
  revision = FIRST_REVISION;
  compactedRevision = revisionOf(0);
  /** Hears of each change, once the index has it. */
  observer: ((current: KeyVersion) => void) | undefined;
  private readonly values: ValueCache;
  /** Changes of the revision that is being made. */
  private open: Change[] = [];

  constructor(
    private readonly reader: VersionReader,
    cacheBytes: number,
    private readonly leases: LeaseTable,
    private readonly services: ServiceTable,
    private readonly journal: Journal,
  ) {
    this.values = new ValueCache(cacheBytes);
  }

  /** Whether the revision that is being made has changes. */
  get changed(): boolean {
    return this.open.length > 0;
  }

  /** Sets the key in the revision that is being made. The lease must exist. */
  put(key: Key, value: Uint8Array, lease: LeaseId): void {
    const entry = this.index.get(key);
    const before = entry?.live ? entry : undefined;
    const modRevision = revisionOf(this.revision + 1);
    this.change(entry, {
      key,
      value,
      createRevision: before?.createRevision ?? modRevision,
      modRevision,
      sub: this.open.length,
      version: (before?.version ?? 0) + 1,
      lease,
      deleted: false,
    });
  }

  /** Deletes a key that exists, in the revision that is being made. */
  delete(key: Key, entry: KeyEntry): void {
    assert(entry.live, 'only a live key is deleted');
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
    const changed = this.index.add(current, entry);
    if (current.deleted) this.values.drop(changed);
    else this.values.replace(changed, current);
    this.pending.add(current);
    this.journal.write({ kind: 'version', version: current });
    // Most revisions have one change and are kept for watches; an empty array that grows takes room for seventeen.
    if (this.open.length === 0) this.open = [{ current, previous }];
    else this.open.push({ current, previous });
    this.observer?.(current);
  }

  /** Ends the revision that is being made; without changes there is none. */
  commit(): void {
    if (this.open.length === 0) return;
    this.revision = revisionOf(this.revision + 1);
    this.journal.changed(this.revision, this.open);
    this.open = [];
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

  /** A version by name, from memory or from storage. */
  read(ref: VersionRef): KeyVersion {
    return this.pending.find(ref) ?? this.reader.read(ref);
  }

  /** The version of the key that was live at `revision` (0: that is live now); undefined when it did not exist then. */
  at(entry: KeyEntry, revision: Revision): KeyVersion | undefined {
    if (revision === 0 || entry.modRevision <= revision) return entry.live ? this.newest(entry) : undefined;
    const ref = entry.liveAt(revision);
    return ref === undefined ? undefined : keepable(this.read(ref));
  }

  /** The same without the value, unless the version is an old one: that can only be read as a whole. */
  headerAt(key: Key, entry: KeyEntry, revision: Revision): KeyVersion | undefined {
    if (revision === 0 || entry.modRevision <= revision) return entry.live ? this.header(key, entry) : undefined;
    return this.at(entry, revision);
  }

  /** Puts back a version of an image; they come in revision order. Its value is read when somebody asks for it: most would be evicted at once. */
  load(version: KeyVersion): void {
    const known = this.index.loaded(version.key);
    this.services.moved(known?.live ? known : undefined, version);
    this.leases.move(version.key, known?.lease ?? NO_LEASE, version.lease);
    this.surcharges.update(version);
    this.index.load(version, known);
  }
}
