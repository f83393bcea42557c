/** The records of Nacos services, which the adapter writes in txns. They are settings, unlike its other records. */

import type { Key } from '../../../base/ids.js';
import { parseObject } from '../../../base/json/json-object.js';
import { since } from '../../../base/levels.js';
import { NACOS_SERVICE_ROOT } from '../../model/registry-keys.js';
import type { ResourceState } from '../changes/resource-entries.js';
import { type Scope, scopes } from '../gate.js';
import { holds } from '../kv/compare.js';
import type { Parts } from '../parts.js';
import type { DeleteRangeCommand, Operation, PutCommand, TxnCommand } from '../types.js';

type RecordWrite = PutCommand | DeleteRangeCommand;

const none: readonly never[] = [];

/** A freeze stops what an operator does, but not what a client does in order to register. */
export function scopeOfTxn(parts: Parts, txn: TxnCommand): Scope {
  if (!txn.ownsRecords) return scopes.noNamespace;
  const managed = txn.success.filter(isRecordWrite).filter((write) => isByOperator(parts, write));
  if (managed.length === 0 || parts.level < since.fullTimeline) return scopes.instances;
  // Otherwise the txn writes nothing, and the adapter decides again.
  const succeeds = txn.compares.every((compare) => holds(parts.keys, compare));
  return scopes.ordinary(succeeds ? managed.map(({ key }) => nameOf(key)) : []);
}

export function resourcesOfTxn(parts: Parts, { ownsRecords, success }: TxnCommand): readonly ResourceState[] {
  if (!ownsRecords) return none;
  return success.filter(isRecordWrite).map(({ key }) => {
    const record = recordAt(parts, key);
    const metadata = Object.entries(record?.metadata ?? {}).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
    return {
      resource: { kind: 'nacos', name: '', ...nameOf(key) },
      fields: record && {
        protectThreshold: typeof record.protectThreshold === 'number' ? record.protectThreshold : 0,
        metadata,
      },
    };
  });
}

function isRecordWrite(operation: Operation): operation is RecordWrite {
  return (operation.kind === 'put' || operation.kind === 'deleteRange') && operation.key.startsWith(NACOS_SERVICE_ROOT);
}

function isByOperator(parts: Parts, write: RecordWrite): boolean {
  if (write.kind === 'deleteRange') return true;
  return (parseObject(write.value)?.protectThreshold ?? 0) !== (recordAt(parts, write.key)?.protectThreshold ?? 0);
}

function recordAt({ keys }: Parts, key: Key) {
  const entry = keys.index.get(key);
  return entry?.live ? parseObject(keys.newest(entry).value) : undefined;
}

function nameOf(key: Key) {
  const [namespace = '', service = ''] = key.slice(NACOS_SERVICE_ROOT.length).split('/');
  return { namespace, service };
}
