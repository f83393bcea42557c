/** Finds what an operator changes in a protocol adapter's txn: a Nacos service, an instance, or a Consul node's maintenance. */

import { asBuffer } from '../../../base/bytes.js';
import type { Key } from '../../../base/ids.js';
import { keyOf } from '../../../base/ids.js';
import { isObject, type JsonObject, parseObject } from '../../../base/json/json-object.js';
import { prefixEnd } from '../../../base/ranges.js';
import { nodeMaintenance, nodeRoot, textOfKeyPart } from '../../model/agent-record.js';
import { NACOS_SERVICE_ROOT, parseInstanceKey } from '../../model/registry-keys.js';
import type { ResourceField, ResourceState } from '../changes/resource-entries.js';
import { type ChangeScope, scopes } from '../gate.js';
import { compareSucceeds } from '../kv/compare.js';
import { eachKey } from '../kv/range.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { DeleteRangeCommand, NodeFault, Operation, PutCommand, TxnCommand } from '../types.js';

type ServiceWrite = (PutCommand | DeleteRangeCommand) & { readonly key: `${typeof NACOS_SERVICE_ROOT}${string}` };

const none: readonly never[] = [];

/** A freeze stops what an operator does, but not what a client does in order to register. */
export function scopeOfTxn(parts: Parts, txn: TxnCommand): ChangeScope {
  if (!txn.ownsRecords) return scopes.noNamespace;
  const managed = txn.success.filter(isServiceWrite).filter((write) => isByOperator(parts, write));
  if (managed.length === 0 || parts.level < replaySince.fullTimeline) return scopes.instances;
  // Otherwise the txn writes nothing, and the adapter decides again.
  const succeeds = txn.compares.every((compare) => compareSucceeds(parts.keys, compare));
  return scopes.ordinary(succeeds ? managed.map(({ key }) => nameOf(key)) : []);
}

export function resourcesOfTxn(parts: Parts, { ownsRecords, success, registry }: TxnCommand): readonly ResourceState[] {
  if (!ownsRecords || registry?.instances.length) return none;
  return success.flatMap((operation) => {
    if (isServiceWrite(operation)) return nacosService(parts, operation.key);
    if (operation.kind !== 'put') return none;
    const fault = registry?.nodeFaults.length === 1 && registry.nodeFaults[0];
    return fault && operation.key.startsWith(nodeRoot)
      ? maintenance(parts, operation.key, fault)
      : editedInstance(parts, operation.key);
  });
}

function nacosService(parts: Parts, key: Key): ResourceState {
  const record = recordAt(parts, key);
  return {
    resource: { kind: 'nacos', name: '', ...nameOf(key) },
    fields: record && fieldsOf(record, 'protectThreshold'),
  };
}

/** Nacos and Eureka put an instance's record to change its weight or metadata. Registrations take another path. */
function editedInstance(parts: Parts, key: Key): readonly ResourceState[] {
  const name = parseInstanceKey(key);
  if (!name) return none;
  const { namespace, service, instance } = name;
  const { nacos, metadata } = recordAt(parts, key) ?? {};
  const weight = isObject(nacos) && ((isObject(nacos.update) ? nacos.update.weight : undefined) ?? nacos.weight);
  return [
    {
      resource: { kind: 'instance', namespace, service, instance, name: '' },
      fields: fieldsOf({ weight, metadata }, 'weight'),
    },
  ];
}

function fieldsOf(record: JsonObject, numeric: ResourceField): ResourceState['fields'] {
  const { [numeric]: number, metadata } = record;
  return {
    [numeric]: typeof number === 'number' ? number : undefined,
    metadata: Object.entries(isObject(metadata) ? metadata : {}).map(
      ([name, value]) => `${name}=${JSON.stringify(value)}`,
    ),
  };
}

/** Returns one state for each service on the node, so that its readers see why its instances fail. */
function maintenance(parts: Parts, node: Key, { index }: NodeFault): ResourceState[] {
  const { keys } = parts;
  const checks = recordAt(parts, node)?.checks;
  const enabled = Array.isArray(checks) && checks.some((check) => isObject(check) && check.id === nodeMaintenance);
  const states = new Map<string, ResourceState>();
  eachKey(keys, index, prefixEnd(index), (_key, entry) => {
    const instance = entry.live && parseInstanceKey(keyOf(asBuffer(keys.newest(entry).value)));
    if (!instance) return true;
    const { namespace, service } = instance;
    const resource = {
      kind: 'maintenance',
      namespace,
      service,
      name: textOfKeyPart(node.slice(nodeRoot.length)),
    } as const;
    states.set(`${namespace}/${service}`, { resource, fields: { enabled } });
    return true;
  });
  return [...states.values()];
}

function isServiceWrite(operation: Operation): operation is ServiceWrite {
  return (operation.kind === 'put' || operation.kind === 'deleteRange') && operation.key.startsWith(NACOS_SERVICE_ROOT);
}

function isByOperator(parts: Parts, write: ServiceWrite): boolean {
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
