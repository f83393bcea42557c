/**
 * Storage usage by namespace and by key prefix. The counters are not stored. They are a function of the retained key
 * versions and znode ACLs, so all members have the same values at the same log index, however they got there.
 */

import type { Key } from '../../../base/ids.js';
import { prefixRange, upperBound } from '../../../base/ranges.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { Acl } from '../../model/znode-acl.js';
import { memoryOfKey } from '../footprint.js';
import type { KeyIndex } from '../kv/key-index.js';
import { isReserved } from '../kv/reserved.js';
import { SortedMap } from '../kv/sorted-map.js';
import { type KeyKind, locationOf, RAW_KEYS } from './key-location.js';
import { SegmentUsage } from './segment-usage.js';
import { bytesOfAcl, bytesOfVersion, StorageUsage, scanUsage } from './storage-usage.js';

/** The prefixes of one namespace that have a quota. A lookup costs one probe per distinct prefix length. */
interface Tracked {
  readonly byPrefix: Map<string, StorageUsage>;
  /** In ascending order. */
  lengths: readonly number[];
}

const unused: Readonly<StorageUsage> = new StorageUsage();

export class UsageTable {
  /** Every namespace that has a retained record. */
  readonly namespaces = new Map<string, StorageUsage>();
  readonly segments = new SegmentUsage((segment) => this.scan(RAW_KEYS, segment));
  /** The total size of the live raw keys that start with a slash, and of their values: roughly that of the znodes. */
  pathBytes = 0;
  /** The size of all retained versions, whoever owns them. */
  totalBytes = 0;
  private readonly tracked = new Map<string, Tracked>();
  /** The size of each znode's ACL, unless it is 0. */
  private readonly aclBytes = new SortedMap<Key, number>();

  constructor(private readonly index: KeyIndex) {}

  /**
   * Counts a version that was just added to the index.
   * @param replacedBytes the value size of the live version that it replaces, if any
   */
  added({ key, value, deleted }: KeyVersion, replacedBytes: number | undefined): void {
    const bytes = bytesOfVersion(key, value.length);
    const replaced = replacedBytes === undefined ? 0 : bytesOfVersion(key, replacedBytes);
    const wasLive = replacedBytes === undefined ? 0 : 1;
    if (key.startsWith('/') && !isReserved(key))
      this.pathBytes += (deleted ? 0 : key.length + value.length) - wasLive * (key.length + (replacedBytes ?? 0));
    if (deleted) this.count(key, -wasLive, -replaced, replaced + bytes);
    else this.count(key, 1 - wasLive, bytes - replaced, replaced);
  }

  /** Counts a version that a compaction removed. */
  dropped(key: Key, valueBytes: number): void {
    this.count(key, 0, 0, -bytesOfVersion(key, valueBytes));
  }

  /** Counts the ACL of a znode, or undefined if the znode was deleted. */
  setAcl(path: Key, acl: Acl | undefined): void {
    const bytes = bytesOfAcl(acl);
    const added = bytes - (this.aclBytes.get(path) ?? 0);
    if (added === 0) return;
    if (bytes === 0) this.aclBytes.delete(path);
    else this.aclBytes.set(path, bytes);
    this.count(path, 0, added, 0);
  }

  /** Returns the usage of a whole namespace, or of a tracked prefix. */
  of(namespace: string, prefix: string): Readonly<StorageUsage> {
    const isWhole = namespace !== RAW_KEYS && prefix === '';
    return (isWhole ? this.namespaces.get(namespace) : this.tracked.get(namespace)?.byPrefix.get(prefix)) ?? unused;
  }

  /** Starts or stops counting a prefix. Existing keys and their history are included. */
  track(namespace: string, prefix: string, isTracked: boolean): void {
    const known = this.tracked.get(namespace);
    const byPrefix = known?.byPrefix ?? new Map<string, StorageUsage>();
    if (byPrefix.has(prefix) === isTracked) return;
    if (isTracked) byPrefix.set(prefix, this.scan(namespace, prefix));
    else byPrefix.delete(prefix);
    // A start adds every quota, so an addition must not visit all the others.
    if (isTracked && known?.lengths.includes(prefix.length)) return;
    const lengths = [...new Set([...byPrefix.keys()].map(({ length }) => length))].sort((a, b) => a - b);
    if (byPrefix.size > 0) this.tracked.set(namespace, { byPrefix, lengths });
    else this.tracked.delete(namespace);
  }

  /** Visits the tracked prefixes of a name, shortest first. */
  eachTracked(namespace: string, name: string, visit: (prefix: string, usage: StorageUsage) => void): void {
    const tracked = this.tracked.get(namespace);
    if (tracked === undefined) return;
    for (const length of tracked.lengths) {
      if (length > name.length) return;
      const prefix = name.slice(0, length);
      const usage = tracked.byPrefix.get(prefix);
      if (usage !== undefined) visit(prefix, usage);
    }
  }

  private scan(namespace: string, prefix: string): StorageUsage {
    const usage = scanUsage(this.index, namespace, prefix);
    if (namespace !== RAW_KEYS) return usage;
    const { key, end } = prefixRange(prefix as Key);
    this.aclBytes.scan(key, upperBound(key, end), (_path, bytes) => {
      usage.liveBytes += bytes;
      return true;
    });
    return usage;
  }

  private count(key: Key, live: number, newest: number, older: number): void {
    this.totalBytes += newest + older;
    const memory = live === 0 ? 0 : live * memoryOfKey(key);
    if (this.tracked.size === 0 && !isReserved(key)) {
      this.segments.count(key, 'key', live, newest, older, memory);
      return;
    }
    this.countByLocation(key, live, newest, older, memory);
  }

  private countByLocation(key: Key, live: number, newest: number, older: number, memory: number): void {
    const { namespace, name, kind } = locationOf(key);
    if (namespace === RAW_KEYS) this.segments.count(name, kind, live, newest, older, memory);
    else this.countInNamespace(namespace, kind, live, newest, older, memory);
    this.eachTracked(namespace, name, (_prefix, usage) => usage.count(kind, live, newest, older, memory));
  }

  private countInNamespace(
    namespace: string,
    kind: KeyKind,
    live: number,
    newest: number,
    older: number,
    memory: number,
  ): void {
    let usage = this.namespaces.get(namespace);
    if (usage === undefined) {
      usage = new StorageUsage();
      this.namespaces.set(namespace, usage);
    }
    usage.count(kind, live, newest, older, memory);
    if (usage.bytes === 0) this.namespaces.delete(namespace);
  }
}
