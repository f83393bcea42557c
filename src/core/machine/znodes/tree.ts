/**
 * Presents the key space as a ZooKeeper tree. A znode is either a key that is a valid path, or an implied parent, which
 * has no key and exists while it has descendants. A znode gets a metadata record once a ZooKeeper client writes it or a
 * child. A derived znode has only a record, and shows a service instance (see discovery/discovery.ts).
 *
 * The tree is not built until the cluster's first ZooKeeper session or base path, and costs nothing before then.
 */
import { present } from '../../../base/assert.js';
import { clusterTime, type Key, type LeaseId, NO_LEASE } from '../../../base/ids.js';
import { parseObject } from '../../../base/json/json-object.js';
import { prefixEnd } from '../../../base/ranges.js';
import type { KeyVersion } from '../../model/key-version.js';
import {
  copyOfRecord,
  type DerivedLink,
  EventType,
  newRecord,
  type RegisteredLink,
  type Znode,
  type ZnodeEvent,
  type ZnodeRecord,
} from '../../model/znode.js';
import { type Acl, OPEN_ACL, READ_ONLY_ACL } from '../../model/znode-acl.js';
import { isZnode, parentOf, ROOT, systemPaths } from '../../model/znode-path.js';
import { CHILD_BYTES, PARENT_BYTES } from '../footprint.js';
import type { Journal } from '../kv/journal.js';
import type { KeyEntry } from '../kv/key-index.js';
import type { KeySpace } from '../kv/key-space.js';
import { EMPTY_VALUE } from '../kv/values.js';
import { DeadlineHeap, type HasDeadline } from '../leases/deadlines.js';
import { TtlCounts } from '../leases/ttl-counts.js';
import { ChildIndex } from './children.js';
import { derivedData } from './discovery/derived-data.js';
import { IndexSize } from './index-size.js';
import { ZnodeRecords } from './records.js';
import { type EntryClocks, stampChildCreated, stampChildDeleted, stampData } from './stamps.js';

const noEvents: readonly ZnodeEvent[] = [];
const systemRecord: ZnodeRecord = { ...newRecord(0, 0), acl: READ_ONLY_ACL };
/** Derived znodes are ephemeral, like those that clients register, but belong to no session. */
const DERIVED_OWNER = '1' as LeaseId;
/** Leaves room in the ten digits of a sequence number. */
const MAX_FIRST_SEQUENCE = 1_000_000_000;

export class ZnodeTree {
  readonly records: ZnodeRecords;
  readonly children = new ChildIndex();
  /** True once the tree has been built. Read-only outside this class. */
  isActive = false;
  private readonly indexSize: IndexSize;
  private events: ZnodeEvent[] = [];
  /** Container and TTL znodes that have no children and will therefore expire. */
  private readonly expiring = new Map<Key, HasDeadline<Key> & { readonly ttlMs: number }>();
  private readonly deadlines = new DeadlineHeap<HasDeadline<Key>>();
  private readonly ttls = new TtlCounts();

  constructor(
    private readonly keys: KeySpace,
    journal: Journal,
    private readonly clocks: () => EntryClocks,
  ) {
    this.records = new ZnodeRecords(journal, keys.usage);
    this.indexSize = new IndexSize(keys);
  }

  get memoryBytes(): number {
    return this.records.memoryBytes + this.records.links.memoryBytes + this.children.memoryBytes;
  }

  /** The memory that building the znode tree would take, or 0 if it is already built. */
  get bytesToActivate(): number {
    return this.isActive ? 0 : this.indexSize.bytes;
  }

  /** The memory that the child index would take for a new key and the parents that it implies. */
  bytesToIndex(key: Key): number {
    if (!this.isActive || key === ROOT || !isZnode(key)) return 0;
    let bytes = CHILD_BYTES;
    for (let path = parentOf(key); path !== ROOT && this.children.of(path).size === 0; path = parentOf(path))
      bytes += CHILD_BYTES + PARENT_BYTES + path.length;
    return bytes;
  }

  /** The shortest TTL of a znode that will expire, or Infinity. A container has none. */
  get shortestTtlMs(): number {
    return this.ttls.shortestMs;
  }

  /** The znode with the earliest deadline. */
  get next(): HasDeadline<Key> | undefined {
    return this.deadlines.first;
  }

  get(path: Key): Znode | undefined {
    const entry = this.keys.index.get(path);
    const children = this.children.of(path).size;
    const record = this.records.get(path) ?? syntheticRecord(path, entry, children);
    if (record?.link?.kind === 'derived') return { record, owner: DERIVED_OWNER, children };
    return record && { record, owner: (record !== systemRecord && entry?.lease) || NO_LEASE, children };
  }

  /**
   * Like get(), but without hidden znodes.
   * @param session a session whose own hidden znodes are found
   */
  read(path: Key, session?: LeaseId): Znode | undefined {
    const node = this.get(path);
    if (!node || (node.record.link?.kind === 'hidden' && node.owner !== session)) return undefined;
    const hidden = this.records.links.hidden.get(path);
    return hidden ? { ...node, children: node.children - hidden } : node;
  }

  dataOf(path: Key, { record }: Znode): Uint8Array | null {
    if (record.isNull) return null;
    if (record.link?.kind === 'derived') {
      const instance = present(this.keys.index.get(record.link.instance), 'a derived znode must have an instance');
      return derivedData(path, record.link.format, parseObject(this.keys.newest(instance).value) ?? {});
    }
    const entry = this.keys.index.get(path);
    return entry?.live && record !== systemRecord ? this.keys.newest(entry).value : EMPTY_VALUE;
  }

  /** Builds the tree if necessary. Called when a session starts, and before service discovery changes znodes. */
  activate(): void {
    if (this.isActive) return;
    this.build();
    this.records.set(ROOT, { ...newRecord(0, 0), childrenEver: this.children.of(ROOT).size - 1 });
  }

  finishLoad(): void {
    if (this.records.size === 0) return;
    this.build();
    // Repair links without an instance, a missing root record, and records without a znode. All of these occur only in
    // a store salvaged after corruption.
    for (const path of this.records.paths()) {
      const record = this.records.get(path);
      if (!record?.link) continue;
      if (!this.keys.index.get(record.link.instance)?.live) this.records.set(path, { ...record, link: undefined });
      else if (record.link.kind === 'derived') this.index(path);
    }
    if (!this.records.get(ROOT)) this.records.set(ROOT, newRecord(0, 0));
    for (const path of this.records.paths()) {
      if (this.exists(path)) this.schedule(path, this.records.get(path));
      else this.records.delete(path);
    }
  }

  private build(): void {
    this.isActive = true;
    this.keys.observer = this.onKeyChanged;
    for (const path of systemPaths) this.children.add(path);
    this.keys.index.scan(ROOT, prefixEnd(ROOT), (key, entry) => {
      if (entry.live && isZnode(key)) this.index(key);
      return true;
    });
  }

  private index(key: Key): void {
    for (let path = key; path !== ROOT && this.children.add(path); ) path = parentOf(path);
  }

  /**
   * Runs `changeKeys` without updating the znode tree. A Transaction uses this because it updates records, children and
   * events itself.
   */
  unobserved(changeKeys: () => void): void {
    this.keys.observer = undefined;
    changeKeys();
    this.keys.observer = this.onKeyChanged;
  }

  emit(event: ZnodeEvent): void {
    this.events.push(event);
  }

  /** Removes a znode that no longer has a key or children, along with any implied parents that become empty. */
  prune(from: Key, zxid: number): void {
    for (let path = from; !this.exists(path); path = parentOf(path)) this.remove(path, zxid);
  }

  private remove(path: Key, zxid: number, impliedBy?: Key): void {
    this.emitOf(EventType.deleted, path, impliedBy);
    this.records.delete(path);
    this.children.delete(path);
    this.stamp(parentOf(path), stampChildDeleted, zxid);
  }

  /** Creates or updates a derived znode in the open revision, unless another znode has its path. */
  putDerived(path: Key, link: DerivedLink): void {
    const zxid = this.keys.latestRevision;
    // While a sweep is moving a base path to another namespace, the old namespace's znode may still be here.
    const old = this.records.get(path)?.link;
    if (old?.kind === 'derived' && old.instance !== link.instance) this.removeDerived(path);
    const before = this.records.get(path);
    if (before?.link?.kind === 'derived') {
      if (before.link.digest === link.digest && before.link.format === link.format) return;
      this.records.set(path, { ...before, link });
      this.stamp(path, stampData, zxid);
      this.emitOf(EventType.dataChanged, path);
    } else if (!this.exists(path)) {
      const service = parentOf(path);
      this.prepareParent(parentOf(service), zxid);
      this.prepareParent(service, zxid, link.instance);
      this.records.set(path, { ...newRecord(zxid, this.clocks().wallMs), link });
      this.add(path, zxid);
    }
  }

  /**
   * Makes sure that an ancestor of a derived znode exists and has a record. After a reconnect, Curator's caches list
   * children again only if cversion has changed, so a new parent's counter starts at the zxid rather than at 0.
   */
  private prepareParent(path: Key, zxid: number, impliedBy?: Key): void {
    this.displaceDerived(path);
    if (this.exists(path)) {
      if (!this.records.get(path)) this.records.set(path, this.recordOf(path));
      return;
    }
    this.records.set(path, { ...newRecord(zxid, 0), childrenEver: zxid % MAX_FIRST_SEQUENCE });
    if (impliedBy) this.add(path, zxid, impliedBy);
    else this.addWithParents(path, zxid);
  }

  /** Removes a derived znode in the open revision, along with any implied parents that become empty. */
  removeDerived(path: Key): void {
    const zxid = this.keys.latestRevision;
    const instance = this.records.get(path)?.link?.instance;
    const service = parentOf(path);
    this.remove(path, zxid);
    if (!this.exists(service)) this.remove(service, zxid, instance);
    this.prune(parentOf(service), zxid);
  }

  /** Sets or clears the link of an existing znode. To watchers, hiding it is a deletion and showing it a creation. */
  setLink(path: Key, link: RegisteredLink | undefined): void {
    const before = this.records.get(path)?.link;
    if (before?.kind === link?.kind && before?.instance === link?.instance) return;
    const [wasHidden, isHidden] = [before?.kind === 'hidden', link?.kind === 'hidden'];
    if (isHidden) this.emitOf(EventType.deleted, path);
    this.records.set(path, { ...this.recordOf(path), link });
    if (wasHidden === isHidden) return;
    this.stamp(parentOf(path), isHidden ? stampChildDeleted : stampChildCreated, this.keys.latestRevision);
    if (wasHidden) this.emitOf(EventType.created, path);
  }

  private recordOf(path: Key): Readonly<ZnodeRecord> {
    return present(this.get(path), 'the znode must exist').record;
  }

  /** Deletes up to `maxExpiries` expired znodes and flushes the records. Returns the batch's znode events. */
  endBatch(maxExpiries: number): readonly ZnodeEvent[] {
    if (!this.isActive) return noEvents;
    const { keys } = this;
    this.records.flush(this.schedule);
    for (let left = maxExpiries; left > 0 && this.next && this.next.deadline <= this.clocks().clock; left--) {
      keys.delete(this.next.id, present(keys.index.get(this.next.id), 'a znode without children must have a key'));
      keys.commit();
      this.records.flush(this.schedule);
    }
    const { events } = this;
    this.events = [];
    return events;
  }

  /** Updates the tree after a key is changed through another protocol or deleted because its session ended. */
  private readonly onKeyChanged = ({ key, deleted, version, modRevision }: KeyVersion): void => {
    if (!isZnode(key)) return;
    if (version > 1 || key === ROOT || this.children.of(key).size > 0) {
      this.stamp(key, stampData, modRevision);
      this.emitOf(EventType.dataChanged, key);
    } else if (deleted) this.prune(key, modRevision);
    else this.addWithParents(key, modRevision);
  };

  private addWithParents(path: Key, zxid: number): void {
    const parent = parentOf(path);
    this.displaceDerived(path);
    this.displaceDerived(parent);
    if (!this.exists(parent)) this.addWithParents(parent, zxid);
    this.add(path, zxid);
  }

  private add(path: Key, zxid: number, impliedBy?: Key): void {
    this.children.add(path);
    this.stamp(parentOf(path), stampChildCreated, zxid);
    this.emitOf(EventType.created, path, impliedBy);
  }

  /** Drops a derived znode that is in the way of a new znode at or below its path. The caller then adds the path again. */
  private displaceDerived(path: Key): void {
    if (this.records.get(path)?.link?.kind !== 'derived') return;
    this.emitOf(EventType.deleted, path);
    this.records.delete(path);
  }

  private exists(path: Key): boolean {
    if (this.children.of(path).size > 0 || this.keys.index.get(path)?.live) return true;
    return this.records.get(path)?.link?.kind === 'derived';
  }

  private stamp(path: Key, change: typeof stampData, zxid: number): void {
    const before = this.records.get(path);
    if (!before) return;
    const record = copyOfRecord(before);
    change(record, zxid, this.clocks());
    this.records.set(path, record);
  }

  private emitOf(type: EventType, path: Key, impliedBy?: Key): void {
    const link = this.records.get(path)?.link;
    if (link?.kind === 'hidden') return;
    const derivedFrom = link?.kind === 'derived' ? link.instance : undefined;
    const parentAcl = type === EventType.dataChanged ? undefined : this.aclOf(parentOf(path));
    this.emit({ type, path, acl: this.aclOf(path), parentAcl, derivedFrom, impliedBy });
  }

  private aclOf(path: Key): Acl {
    return this.records.get(path)?.acl ?? OPEN_ACL;
  }

  private readonly schedule = (path: Key, record: Readonly<ZnodeRecord> | undefined): void => {
    const before = this.expiring.get(path);
    if (before) {
      this.deadlines.remove(before);
      this.expiring.delete(path);
      if (before.ttlMs > 0) this.ttls.remove(before.ttlMs);
    }
    if (!record?.deadline || this.children.of(path).size > 0) return;
    const timed = { id: path, deadline: clusterTime(record.deadline), slot: 0, ttlMs: record.ttlMs };
    this.expiring.set(path, timed);
    this.deadlines.add(timed);
    if (timed.ttlMs > 0) this.ttls.add(timed.ttlMs);
  };
}

/**
 * Synthesizes a record for a znode that only other protocols have written. Returns undefined if the znode does not
 * exist.
 */
function syntheticRecord(path: Key, entry: KeyEntry | undefined, children: number): ZnodeRecord | undefined {
  if (systemPaths.includes(path)) return systemRecord;
  if (children === 0 && !(entry?.live && isZnode(path))) return undefined;
  const record = newRecord(entry?.createRevision ?? 0, 0);
  record.mzxid = entry?.modRevision ?? 0;
  record.version = entry?.live ? (entry.version - 1) | 0 : 0;
  record.childrenEver = children;
  return record;
}
