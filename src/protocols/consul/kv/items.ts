/**
 * Consul KV entries, which are the keys in the shared key space that do not start with a slash. The Consul-specific
 * flags and lock index are stored in a companion record while either is nonzero. The lock holder is stored in a record
 * attached to the session's lease.
 */

import { asBuffer } from '../../../base/bytes.js';
import { type Key, keyBytes, type LeaseId, NO_LEASE } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import { currentVersion, rangeQuery } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { companionOf, type ItemRecord, parseItemRecord } from '../../../core/model/consul-item.js';
import { companionRoots, delayRoot, itemRoot, lockRoot } from '../../../core/model/consul-keys.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import type { KeyRange } from '../../../replica/watch/types.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import { companionKey, keyNamed, keysBelow, lastLockKey } from '../names.js';
import type { SessionRecord } from '../sessions/sessions.js';

export interface Item {
  readonly key: Key;
  readonly value: Uint8Array;
  /** A uint64 in decimal, because it may not fit in a JavaScript number. */
  readonly flags: string;
  readonly lockIndex: number;
  readonly session: string | undefined;
  readonly createIndex: number;
  readonly modifyIndex: number;
  /** The lease attached to the key. */
  readonly lease: LeaseId;
}

const plain: ItemRecord = { flags: '0', lockIndex: 0 };

type Get = (key: Key) => KeyVersion | undefined;

export function itemOf(machine: StateMachine, version: KeyVersion): Item {
  return assembled(machine, version, (key) => currentVersion(machine, key));
}

/** Like itemOf, for a key that is known to have no companion records. */
export function plainItemOf(machine: StateMachine, version: KeyVersion): Item {
  const { key, value, createRevision: createIndex, modRevision, lease } = version;
  const modifyIndex = Math.max(modRevision, machine.graveyard.lastRelease(key));
  const { flags, lockIndex } = plain;
  return { key, value, flags, lockIndex, session: undefined, createIndex, modifyIndex, lease };
}

function assembled(machine: StateMachine, version: KeyVersion, get: Get): Item {
  const { key, value, createRevision, modRevision, lease } = version;
  const record = companionOf(version, get(companionKey(itemRoot, key)));
  const lock = companionOf(version, get(companionKey(lockRoot, key)));
  const { flags, lockIndex } = record ? parseItemRecord(record) : plain;
  return {
    key,
    value,
    flags,
    lockIndex,
    session: lock && textOf(lock),
    createIndex: createRevision,
    // Ending a session releases the lock without writing the key, so the lock record's last change counts too.
    modifyIndex: Math.max(
      modRevision,
      machine.lastChange({ key: companionKey(lockRoot, key), end: undefined }),
      machine.graveyard.lastRelease(key),
    ),
    lease,
  };
}

function textOf({ value }: KeyVersion): string {
  return asBuffer(value).toString();
}

/** Serializes a KV entry in Consul's response format. */
export function itemJson(item: Item, hasValue = true): string {
  const { key, value, flags, lockIndex, session, createIndex, modifyIndex } = item;
  const shown = value.length > 0 && hasValue ? `"${asBuffer(value).toString('base64')}"` : 'null';
  const holder = session === undefined ? '' : `"Session":${JSON.stringify(session)},`;
  return `{"LockIndex":${lockIndex},"Key":${JSON.stringify(keyBytes(key).toString())},"Flags":${flags},"Value":${shown},${holder}"CreateIndex":${createIndex},"ModifyIndex":${modifyIndex}}`;
}

/** Returns the key ranges whose changes can affect the KV entries under a prefix. */
export function rangesUnder(prefix: string): readonly KeyRange[] {
  return [...keysBelow(prefix), prefixRange(companionKey(lockRoot, keyNamed(prefix)))];
}

export function rangesOf(key: Key): readonly KeyRange[] {
  return [
    { key, end: undefined },
    { key: companionKey(lockRoot, key), end: undefined },
  ];
}

function isSame(known: Item, value: Uint8Array, flags = '0'): boolean {
  return known.flags === flags && Buffer.compare(known.value, value) === 0;
}

/** A txn's view of the KV store, including the txn's own earlier writes. */
export class Items {
  private readonly changed = new Map<Key, Item | undefined>();

  constructor(private readonly txn: RecordTxn) {}

  get(key: Key): Item | undefined {
    if (this.changed.has(key)) return this.changed.get(key);
    const version = this.txn.get(key);
    return version && assembled(this.txn.machine, version, (other) => this.txn.get(other));
  }

  /** Yields all entries under a prefix, sorted by key. Their values are read one at a time. */
  *list(prefix: string): Generator<Item> {
    const { machine } = this.txn;
    const everything = { revision: machine.revision, limit: 0, keysOnly: true };
    const keys = new Set<Key>();
    for (const range of keysBelow(prefix)) {
      this.txn.unchanged(range);
      const { items } = machine.range(rangeQuery(range.key, range.end ?? range.key, everything));
      for (const { key } of items) keys.add(key);
    }
    // Add the keys written by this txn, which are not in the state machine yet.
    const start = prefix === '' ? '' : keyNamed(prefix);
    for (const key of this.changed.keys()) if (key.startsWith(start)) keys.add(key);
    for (const key of [...keys].sort()) {
      const item = this.get(key);
      if (item) yield item;
    }
  }

  /** @param change the fields to update */
  set(key: Key, change: Partial<Pick<Item, 'value' | 'flags'>>): void {
    const known = this.get(key);
    const { value = known?.value ?? new Uint8Array(0), flags = known?.flags ?? '0' } = change;
    // Skip a write that changes nothing, so that it does not wake blocking queries.
    if (known && isSame(known, value, flags)) return;
    this.write(key, { ...known, value, flags }, known?.session === undefined ? NO_LEASE : known.lease);
  }

  /** Acquires the lock on a key. Returns false if another session holds it or its lock delay is still active. */
  lock(key: Key, value: Uint8Array, flags: string | undefined, session: SessionRecord): boolean {
    const known = this.get(key);
    const holder = known?.session;
    if (holder !== undefined && holder !== session.id) return false;
    if (holder === undefined && this.txn.get(companionKey(delayRoot, key))) return false;
    if (known && holder !== undefined && isSame(known, value, flags)) return true;
    const lockIndex = (known?.lockIndex ?? 0) + (holder === undefined ? 1 : 0);
    const lease = session.behavior === 'delete' ? session.lease : NO_LEASE;
    this.write(key, { ...known, value, flags: flags ?? '0', lockIndex, session: session.id }, lease);
    if (holder === undefined) {
      this.txn.put(companionKey(lockRoot, key), session.id, session.lease);
      this.txn.put(lastLockKey(session.id), '', session.lease);
      if (session.delayLease !== NO_LEASE) this.txn.put(companionKey(delayRoot, key), session.id, session.delayLease);
    }
    return true;
  }

  /** Releases the lock on a key. Returns false if this session does not hold it. */
  unlock(key: Key, value: Uint8Array, flags: string | undefined, session: string): boolean {
    const known = this.get(key);
    if (!known || known.session !== session) return false;
    this.write(key, { ...known, value, flags: flags ?? '0', session: undefined }, NO_LEASE);
    this.free(key);
    return true;
  }

  delete(key: Key): void {
    const known = this.get(key);
    if (!known) return;
    this.changed.set(key, undefined);
    this.txn.delete(key);
    this.txn.delete(companionKey(itemRoot, key));
    this.free(key);
  }

  /** Deletes all entries under a prefix. */
  deleteTree(prefix: string): void {
    for (const range of keysBelow(prefix)) this.txn.deleteRange(range);
    for (const root of companionRoots) this.txn.deleteRange(prefixRange(companionKey(root, keyNamed(prefix))));
  }

  private free(key: Key): void {
    this.txn.delete(companionKey(lockRoot, key));
    this.txn.delete(companionKey(delayRoot, key));
  }

  private write(key: Key, item: Partial<Item> & Pick<Item, 'value' | 'flags'>, lease: LeaseId): void {
    const { value, flags, lockIndex = 0, session } = item;
    // Use 0 as a placeholder, because new create and modify indexes are assigned only when the txn is applied.
    // A txn writes each key once, so a key that it deletes and sets again keeps its create index.
    const [createIndex, modifyIndex] = [
      item.createIndex ?? currentVersion(this.txn.machine, key)?.createRevision ?? 0,
      0,
    ];
    this.changed.set(key, { key, value, flags, lockIndex, session, lease, createIndex, modifyIndex });
    this.txn.put(key, value, lease);
    const record = companionKey(itemRoot, key);
    // The record expires with its key.
    if (flags !== '0' || lockIndex > 0)
      this.txn.put(record, JSON.stringify({ flags, lockIndex } satisfies ItemRecord), lease);
    else this.txn.delete(record);
  }
}
