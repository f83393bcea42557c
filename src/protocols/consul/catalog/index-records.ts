/**
 * Index records map a node and a service ID or check ID to the key of an instance. The value is empty for a node check.
 * An index record can outlive its instance, because other protocols can delete or replace the instance.
 */
import { asBuffer } from '../../../base/bytes.js';
import type { Key } from '../../../base/ids.js';
import { currentVersion, rangeQuery } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { type AgentRecord, agentOfVersion, mayHaveAgent } from '../../../core/model/agent-record.js';
import { checkRoot, ttlRoot } from '../../../core/model/consul-keys.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import { allChecks, allServices } from '../names.js';

interface Range {
  readonly key: Key;
  readonly end: Key;
}

export function indexTarget({ value }: KeyVersion): Key | '' {
  return asBuffer(value).toString('latin1') as Key;
}

export function recordsIn(machine: StateMachine, { key, end }: Range): readonly KeyVersion[] {
  return machine.range(rangeQuery(key, end, { revision: machine.revision, limit: 0, keysOnly: false })).items;
}

/**
 * Returns the instance that an index record points to, or undefined if the record is stale or belongs to a node check.
 */
export function indexedInstance(machine: StateMachine, index: KeyVersion): KeyVersion | undefined {
  const key = indexTarget(index);
  const version = key === '' ? undefined : currentVersion(machine, key);
  return version && mayHaveAgent(version) ? version : undefined;
}

/** Returns the services that a range of index records points to. */
export function indexedAgents(machine: StateMachine, range: Range): readonly (readonly [Key, AgentRecord])[] {
  return recordsIn(machine, range).flatMap((index) => {
    const version = indexedInstance(machine, index);
    const agent = version && agentOfVersion(version);
    return agent ? [[version.key, agent] as const] : [];
  });
}

/** Finds an instance's index records without relying on its stored IDs. This scans the entire index. */
export function indexKeysOf(machine: StateMachine, instance: Key): readonly Key[] {
  return [allServices, allChecks]
    .flatMap((range) => recordsIn(machine, range))
    .flatMap((index) => (indexTarget(index) === instance ? [index.key] : []));
}

/** Deletes an index record and, for a check, its TTL record. */
export function deleteIndex(txn: RecordTxn, key: Key): void {
  txn.delete(key);
  if (key.startsWith(checkRoot)) deleteTtl(txn, ttlKeyOf(key));
}

/** Returns the key of the TTL record for a check's index record. */
export function ttlKeyOf(index: Key): Key {
  return `${ttlRoot}${index.slice(checkRoot.length)}` as Key;
}

/** Deletes a TTL record and its lease. */
export function deleteTtl(txn: RecordTxn, key: Key): void {
  const version = txn.get(key);
  if (!version) return;
  txn.delete(key);
  txn.release(version.lease);
}

export function pointsTo(txn: RecordTxn, index: Key, owner: Key | ''): boolean {
  const version = txn.get(index);
  return version !== undefined && indexTarget(version) === owner;
}

export function pointTo(txn: RecordTxn, index: Key, owner: Key | ''): void {
  if (!pointsTo(txn, index, owner)) txn.put(index, owner);
}
