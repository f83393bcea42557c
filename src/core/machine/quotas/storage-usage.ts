/** The storage counters of a namespace or key prefix. */

import type { Key } from '../../../base/ids.js';
import { prefixEnd, upperBound } from '../../../base/ranges.js';
import type { Acl } from '../../model/znode-acl.js';
import { memoryOfKey } from '../footprint.js';
import type { KeyIndex } from '../kv/key-index.js';
import { type HistoryPart, type KeyKind, locationOf, partOf, rangesOf } from './key-location.js';

/** Charged for each stored version in addition to its key and value, so that empty keys are not free. */
const VERSION_OVERHEAD = 128;

export function bytesOfVersion(key: string, valueBytes: number): number {
  return VERSION_OVERHEAD + key.length + valueBytes;
}

/** A znode's ACL is stored outside the key space, and can be much larger than its key. The usual one is free. */
export function bytesOfAcl(acl: Acl | undefined): number {
  if (acl === undefined || (acl.length === 1 && acl[0]?.scheme === 'world')) return 0;
  return acl.reduce((sum, { scheme, id }) => sum + VERSION_OVERHEAD + scheme.length + id.length, 0);
}

/** The counters without the methods that change them. */
export type StorageUsageView = Readonly<
  Pick<
    StorageUsage,
    | 'liveBytes'
    | 'historyBytes'
    | 'compactableBytes'
    | 'keys'
    | 'documents'
    | 'instances'
    | 'memoryBytes'
    | 'bytes'
    | 'chargedBytes'
    | 'lastingBytes'
    | 'hasDocumentHistory'
    | 'compactableIn'
  >
>;

export class StorageUsage {
  liveBytes = 0;
  /** Document histories, plus `compactableBytes`. */
  historyBytes = 0;
  /** Overwritten and deleted versions, which a compaction removes. */
  compactableBytes = 0;
  /** Raw keys, including Consul KV entries and znodes. */
  keys = 0;
  documents = 0;
  instances = 0;
  /** The memory of the live keys (footprint.ts), for reports. */
  memoryBytes = 0;
  /** The share of `compactableBytes` that belongs to services. */
  #ofServices = 0;

  /** Everything that is stored. */
  get bytes(): number {
    return this.liveBytes + this.historyBytes;
  }

  /** The amount that a write must fit a byte quota with. The old revisions of services have their own allowance. */
  get chargedBytes(): number {
    return this.bytes - this.#ofServices;
  }

  /** The amount that would remain after a compaction. */
  get lastingBytes(): number {
    return this.bytes - this.compactableBytes;
  }

  /** True if a record in any document's history is live. */
  get hasDocumentHistory(): boolean {
    return this.historyBytes > this.compactableBytes;
  }

  compactableIn(part: HistoryPart): number {
    return part === 'services' ? this.#ofServices : this.compactableBytes - this.#ofServices;
  }

  /** Adds a change in the number of live keys, in the size of their newest versions, in the size of all others, and in memory. */
  count(kind: KeyKind, live: number, newestBytes: number, olderBytes: number, memoryBytes: number): void {
    this.memoryBytes += memoryBytes;
    if (kind === 'key') this.keys += live;
    else if (kind === 'document') this.documents += live;
    else if (kind === 'instance') this.instances += live;
    if (kind === 'version') this.historyBytes += newestBytes;
    else this.liveBytes += newestBytes;
    this.historyBytes += olderBytes;
    this.compactableBytes += olderBytes;
    if (partOf(kind) === 'services') this.#ofServices += olderBytes;
  }

  add(other: StorageUsage, sign: 1 | -1): void {
    this.liveBytes += sign * other.liveBytes;
    this.historyBytes += sign * other.historyBytes;
    this.compactableBytes += sign * other.compactableBytes;
    this.#ofServices += sign * other.#ofServices;
    this.keys += sign * other.keys;
    this.documents += sign * other.documents;
    this.instances += sign * other.instances;
    this.memoryBytes += sign * other.memoryBytes;
  }
}

/** Counts the keys of a namespace whose name starts with `prefix`. It scans the index and reads no values. */
export function scanUsage(index: KeyIndex, namespace: string, prefix: string): StorageUsage {
  const usage = new StorageUsage();
  for (const [root, start] of rangesOf(namespace, prefix)) {
    index.scan(start, upperBound(start, prefixEnd(start)), (key: Key, entry) => {
      const location = locationOf(key);
      if (location.root !== root || location.namespace !== namespace || !location.name.startsWith(prefix)) return true;
      const newest = bytesOfVersion(key, entry.valueBytes);
      let older = entry.live ? 0 : newest;
      entry.eachOlderSize((valueBytes) => {
        older += bytesOfVersion(key, valueBytes);
      });
      usage.count(location.kind, entry.live ? 1 : 0, entry.live ? newest : 0, older, entry.live ? memoryOfKey(key) : 0);
      return true;
    });
  }
  return usage;
}
