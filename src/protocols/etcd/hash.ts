/** Computes the checksum for `HashKV` over the key space at a revision. */
import { type Key, keyBytes, type Revision, revision as revisionOf } from '../../base/ids.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { RangeQuery } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { crc32c } from '../../storage/leveldb-files/crc32c.js';

const pageItems = 256;
const pageBytes = 256 * 1024;
const ZERO = revisionOf(0);

/**
 * A CRC-32C over all keys that exist at a revision, in key order, including their values, leases and revisions. Unlike
 * in etcd, overwritten versions do not count. The hash is therefore equal on all members, and unaffected by any
 * compaction that leaves the revision readable.
 */
export class KeySpaceHash {
  private crc = 0;
  private next = '\0' as Key;

  constructor(private readonly at: Revision) {}

  /**
   * Hashes the next page of keys. Returns true when done.
   * @throws QuorateError REVISION_COMPACTED if the revision has been compacted in the meantime
   */
  step(machine: StateMachine): boolean {
    const page = machine.range(allFrom(this.next, this.at), pageBytes, false);
    for (const version of page.items) this.add(version);
    const last = page.items.at(-1);
    if (!page.more || !last) return true;
    this.next = `${last.key}\0` as Key;
    return false;
  }

  get value(): number {
    return this.crc;
  }

  private add({ key, value, lease, createRevision, modRevision, version }: KeyVersion): void {
    this.addBytes(keyBytes(key));
    this.addBytes(Buffer.from(`\0${createRevision} ${modRevision} ${version} ${lease} ${value.byteLength}\0`));
    this.addBytes(value);
  }

  private addBytes(bytes: Uint8Array): void {
    this.crc = crc32c(bytes, 0, bytes.byteLength, this.crc);
  }
}

function allFrom(key: Key, at: Revision): RangeQuery {
  return {
    kind: 'range',
    key,
    end: '\0' as Key,
    limit: pageItems,
    revision: at,
    sortOrder: 'none',
    sortTarget: 'key',
    keysOnly: false,
    countOnly: false,
    minModRevision: ZERO,
    maxModRevision: ZERO,
    minCreateRevision: ZERO,
    maxCreateRevision: ZERO,
  };
}
