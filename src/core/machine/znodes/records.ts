/**
 * The metadata records of znodes. A record that changes many times in a batch, such as a lock's parent, is written
 * once.
 */

import type { Key } from '../../../base/ids.js';
import type { ZnodeRecord } from '../../model/znode.js';
import { type Acl, isRestrictive, OPEN_ACL } from '../../model/znode-acl.js';
import { memoryOfZnode } from '../footprint.js';
import type { Journal } from '../kv/journal.js';
import type { UsageTable } from '../quotas/usage-table.js';
import { LinkIndex } from './discovery/links.js';

export class ZnodeRecords {
  memoryBytes = 0;
  /** The number of znodes whose ACL restricts access. */
  restricted = 0;
  readonly links = new LinkIndex();
  private readonly records = new Map<Key, Readonly<ZnodeRecord>>();
  private changed = new Set<Key>();
  /** The number of ACL entries that refer to each id. */
  private readonly named = new Map<string, number>();

  constructor(
    private readonly journal: Journal,
    private readonly usage: UsageTable,
  ) {}

  get size(): number {
    return this.records.size;
  }

  get(path: Key): Readonly<ZnodeRecord> | undefined {
    return this.records.get(path);
  }

  paths(): Iterable<Key> {
    return this.records.keys();
  }

  /** Returns true if any ACL refers to this id. */
  hasAclId(id: string): boolean {
    return this.named.has(id);
  }

  set(path: Key, record: Readonly<ZnodeRecord>): void {
    this.load(path, record);
    this.changed.add(path);
  }

  load(path: Key, record: Readonly<ZnodeRecord>): void {
    const before = this.records.get(path);
    this.records.set(path, record);
    this.links.replace(path, before?.link, record.link);
    if (before?.acl === record.acl) return;
    if (before) this.count(path, before.acl, -1);
    this.count(path, record.acl, 1);
    this.usage.setAcl(path, record.acl);
  }

  delete(path: Key): void {
    const before = this.records.get(path);
    if (!before) return;
    this.links.replace(path, before.link, undefined);
    this.count(path, before.acl, -1);
    this.usage.setAcl(path, undefined);
    this.records.delete(path);
    this.changed.add(path);
  }

  /** Writes the changed records to the journal. */
  flush(onWritten: (path: Key, record: Readonly<ZnodeRecord> | undefined) => void): void {
    if (this.changed.size === 0) return;
    for (const path of this.changed) {
      const record = this.records.get(path);
      this.journal.write({ kind: 'znode', path, record });
      onWritten(path, record);
    }
    this.changed = new Set();
  }

  private count(path: Key, acl: Acl, sign: 1 | -1): void {
    this.memoryBytes += sign * memoryOfZnode(path, acl);
    if (acl === OPEN_ACL) return;
    if (isRestrictive(acl)) this.restricted += sign;
    for (const { id } of acl) {
      const count = (this.named.get(id) ?? 0) + sign;
      if (count === 0) this.named.delete(id);
      else this.named.set(id, count);
    }
  }
}
