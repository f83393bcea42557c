/**
 * Looks up Consul services, nodes and checks inside a txn. A Consul service is a registry instance without a lease,
 * found through index records keyed by node and ID.
 */

import type { Key } from '../../../base/ids.js';
import { type JsonObject, parseObject } from '../../../base/json/json-object.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { faultOfChecks } from '../../../core/machine/registry/reported-health.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import {
  type AgentRecord,
  type CheckRecord,
  type NodeRecord,
  nodeKey,
  nodeRecordOf,
} from '../../../core/model/agent-record.js';
import { readAgentInstance } from '../../../core/model/agent-record-reader.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { StoredFields } from '../../../core/model/stored-fields.js';
import type { Sized } from '../../../foreign/consul/record-limits.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import { checkKey, serviceKey, servicesOf } from '../names.js';
import { indexedAgents, indexTarget } from './index-records.js';

/** The stored JSON of an instance, including its Consul-specific `agent` record. */
type InstanceJson = JsonObject & { readonly agent: AgentRecord };

/** An instance that was registered through the Consul API. */
export interface Registration {
  readonly key: Key;
  /** The validated instance, with invalid fields converted or dropped. */
  readonly json: InstanceJson;
  /** False if validation found a problem. */
  readonly isValid: boolean;
}

/** A service or a node, as the owner of checks. */
export type Owner = { readonly node: string } & (
  | { readonly registration: Registration }
  | { readonly nodeRecord: NodeRecord }
);

/** A check and its owner. */
export type OwnedCheck = Owner & { readonly check: CheckRecord };

/** Returns the service registered with this ID on this node, or undefined if there is none. */
export function registrationOf(txn: RecordTxn, node: string, id: string): Registration | undefined {
  const index = txn.get(serviceKey(node, id));
  return index && registrationAt(txn, indexTarget(index));
}

/** Like registrationOf, but also finds a service that is indexed under another ID because its stored ID is invalid. */
export function findRegistration(txn: RecordTxn, node: string, id: string): Registration | undefined {
  const indexed = registrationOf(txn, node, id);
  if (indexed) return indexed;
  const found = indexedAgents(txn.machine, servicesOf(node)).find(([, agent]) => agent.id === id);
  return found && registrationAt(txn, found[0]);
}

/** Returns undefined if there is no such instance, or another protocol registered it. */
export function registrationAt(txn: RecordTxn, key: Key | ''): Registration | undefined {
  const version = key === '' ? undefined : txn.get(key);
  return version && parseRegistration(version);
}

export function parseRegistration(version: KeyVersion): Registration | undefined {
  const stored = parseObject(version.value);
  if (!stored) return undefined;
  const fields = new StoredFields(stored);
  const validated = readAgentInstance(fields);
  return validated && { key: version.key, json: { ...stored, ...validated }, isValid: fields.problems.length === 0 };
}

/**
 * Finds the owner of an invalid check, which may have no index record. Returns the key of an instance, or '' for the
 * node.
 */
export function ownerOfInvalidCheck(machine: StateMachine, node: string, id: string): Key | '' | undefined {
  const hasCheck = ({ checks = [] }: Pick<NodeRecord, 'checks'>) =>
    checks.some((check) => check.id === id && check.problem !== undefined);
  const version = currentVersion(machine, nodeKey(node));
  if (version && hasCheck(nodeRecordOf(version))) return '';
  return indexedAgents(machine, servicesOf(node)).find(([, agent]) => hasCheck(agent))?.[0];
}

/** Creates the registering host's node if it does not exist, or updates its address unless the node is external. */
export function ensureNode(txn: RecordTxn, { name, address }: Pick<NodeRecord, 'name' | 'address'>): NodeRecord {
  const known = nodeIn(txn, name);
  if (known && (known.external || known.address === address)) return known;
  const node: NodeRecord = { ...known, name, address, problem: undefined };
  txn.put(nodeKey(name), JSON.stringify(node));
  return node;
}

export function nodeIn(txn: RecordTxn, name: string): NodeRecord | undefined {
  const version = txn.get(nodeKey(name));
  return version && nodeRecordOf(version);
}

/** Writes a node record. A critical node check makes all services on the node unhealthy. */
export function putNode(txn: RecordTxn, record: NodeRecord, now: number): void {
  const { name, checks } = record;
  const hadChecks = nodeIn(txn, name)?.checks?.length;
  txn.put(nodeKey(name), JSON.stringify(record));
  if (hadChecks || checks?.length)
    txn.setNodeFault(name, { index: servicesOf(name).key, reason: faultOfChecks(checks) ?? '', atMs: now });
}

export function sized({ agent, metadata }: InstanceJson): Sized {
  return { ...agent, meta: metadata ?? {} };
}

/** Returns the service with this ID as an owner of checks, or the node itself if the ID is ''. */
export function ownerIn(txn: RecordTxn, node: string, serviceId: string): Owner | undefined {
  if (serviceId === '') {
    const nodeRecord = nodeIn(txn, node);
    return nodeRecord && { node, nodeRecord };
  }
  const registration = registrationOf(txn, node, serviceId);
  return registration && { node, registration };
}

/** Returns the value stored in the index records of the owner's checks. */
export function keyOfOwner(owner: Owner): Key | '' {
  return 'registration' in owner ? owner.registration.key : '';
}

export function checksOfOwner(owner: Owner): readonly CheckRecord[] {
  return ('registration' in owner ? owner.registration.json.agent : owner.nodeRecord).checks ?? [];
}

/** Returns the check with this ID on a node, together with its owner. */
export function findCheck(txn: RecordTxn, node: string, id: string): OwnedCheck | undefined {
  const index = txn.get(checkKey(node, id));
  return index && checkOfOwner(txn, node, id, indexTarget(index));
}

/** Returns the checks with these IDs on a node, reading each owner only once. */
export function checksWithIds(txn: RecordTxn, node: string, ids: readonly string[]): ReadonlyMap<string, CheckRecord> {
  const owners = new Map<Key | '', readonly CheckRecord[] | undefined>();
  const found = new Map<string, CheckRecord>();
  for (const id of ids) {
    const index = txn.get(checkKey(node, id));
    if (!index) continue;
    const owner = indexTarget(index);
    if (!owners.has(owner))
      owners.set(owner, (owner === '' ? nodeIn(txn, node) : registrationAt(txn, owner)?.json.agent)?.checks);
    const check = owners.get(owner)?.find((each) => each.id === id);
    if (check) found.set(id, check);
  }
  return found;
}

/** Like findCheck, but also finds an invalid check that has no index record, by reading all services on the node. */
export function findAnyCheck(txn: RecordTxn, node: string, id: string): OwnedCheck | undefined {
  const index = txn.get(checkKey(node, id));
  const owner = index ? indexTarget(index) : ownerOfInvalidCheck(txn.machine, node, id);
  return owner === undefined ? undefined : checkOfOwner(txn, node, id, owner);
}

function checkOfOwner(txn: RecordTxn, node: string, id: string, owner: Key | ''): OwnedCheck | undefined {
  const matches = (check: CheckRecord) => check.id === id;
  if (owner !== '') {
    const registration = registrationAt(txn, owner);
    const check = registration?.json.agent.checks?.find(matches);
    return registration && check && { node, check, registration };
  }
  const nodeRecord = nodeIn(txn, node);
  const check = nodeRecord?.checks?.find(matches);
  return nodeRecord && check && { node, check, nodeRecord };
}
