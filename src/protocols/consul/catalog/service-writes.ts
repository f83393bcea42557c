/** Registers and deregisters Consul's services as instances of the registry, together with their index records. */

import { type Key, NO_LEASE } from '../../../base/ids.js';
import { faultOfChecks } from '../../../core/machine/registry/reported-health.js';
import type { AgentRecord } from '../../../core/model/agent-record.js';
import { type CheckRecord, consulWeightUnit, type NodeRecord, nodeKey } from '../../../core/model/agent-record.js';
import { instanceJson } from '../../../core/model/instance.js';
import { instanceKey } from '../../../core/model/registry-keys.js';
import { sanitizeName } from '../../../core/model/sanitize-name.js';
import type { ServiceDefinition } from '../../../foreign/consul/definitions.js';
import { checkGrowth } from '../../../foreign/consul/record-limits.js';
import { namedPortsOf } from '../../../foreign/consul/service-ports.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import { InstanceStatus } from '../../../wire/proto/gen/quorate/v1/InstanceStatus.js';
import { endAgentLease } from '../agent/agent-leases.js';
import { deregisterAndEndMaintenance } from '../agent/maintenance.js';
import { reconcileChecks, setChecks } from '../checks/check-writes.js';
import { checkKey, checksOf, instanceId, serviceKey, servicesOf } from '../names.js';
import { endSessionsOn } from '../sessions/sessions.js';
import {
  deleteIndex,
  indexedInstance,
  indexKeysOf,
  indexTarget,
  pointsTo,
  pointTo,
  ttlKeyOf,
} from './index-records.js';
import { ensureNode, nodeIn, type Registration, registrationAt, registrationOf, sized } from './registrations.js';

const maxWeight = 10_000;

export interface RegisterOptions {
  readonly namespace: string;
  /** The address of the service's node. */
  readonly address: string;
  /** If false, existing checks that the registration does not mention are kept. */
  readonly replacesChecks: boolean;
  readonly now: number;
  readonly maxBytes: number;
}

/** Registers a service, or replaces the one with the same ID on its node. Returns the key of its instance. */
export function registerService(
  txn: RecordTxn,
  definition: ServiceDefinition,
  checks: readonly CheckRecord[],
  { namespace, address, replacesChecks, now, maxBytes }: RegisterOptions,
): Key {
  const { agent, port, meta } = definition;
  const { node, id } = agent;
  const instance = {
    namespace,
    service: sanitizeName(agent.name),
    id: instanceId(node, id),
    address: agent.address ?? address,
    port,
    ports: namedPortsOf(agent.ports),
    weight: Math.min(maxWeight, consulWeightUnit * (agent.weights?.passing ?? 1)),
    metadata: meta,
    zone: '',
    version: '',
    status: InstanceStatus.UP,
    checks: [],
  };
  const key = instanceKey(namespace, instance.service, instance.id);
  const indexed = registrationOf(txn, node, id);
  const known = indexed ?? registrationAt(txn, key);
  const all = [...(known && !replacesChecks ? checksToKeep(txn, known, checks) : []), ...checks];
  checkGrowth('service', known && sized(known.json), { ...agent, checks: all, meta }, maxBytes);
  const nodeFault = faultOfChecks(ensureNode(txn, { name: node, address }).checks);
  if (known && known.key !== key) deregisterAndEndMaintenance(txn, known.key);
  txn.register(key, instanceJson(instance, now, { agent: { ...agent, checks: all, nodeFault } satisfies AgentRecord }));
  const before = { owner: known?.key ?? key, checks: known?.json.agent.checks ?? [] };
  reconcileChecks(txn, node, before, { owner: key, checks: all }, now);
  if (known && !indexed?.isValid) deleteStrayIndexes(txn, known, all);
  pointTo(txn, serviceKey(node, id), key);
  return key;
}

/**
 * Returns the existing checks that survive a re-registration. Invalid checks are dropped, as are checks that version
 * 0.2.0 left behind when another service took their ID.
 */
function checksToKeep(txn: RecordTxn, { key, json }: Registration, named: readonly CheckRecord[]): CheckRecord[] {
  const ids = new Set(named.map(({ id }) => id));
  return (json.agent.checks ?? []).filter(
    ({ id, problem }) => !ids.has(id) && problem === undefined && pointsTo(txn, checkKey(json.agent.node, id), key),
  );
}

/** Deletes a service with its checks and index records, and ends the sessions that depend on its checks. */
export function deregisterService(txn: RecordTxn, registration: Registration): void {
  const { key, json, isValid } = registration;
  const { node, id, checks = [] } = json.agent;
  deregisterAndEndMaintenance(txn, key);
  reconcileChecks(txn, node, { owner: key, checks }, { owner: key, checks: [] }, 0);
  // A service whose invalid ID was repaired by a later write is still indexed under the old one.
  if (isValid && pointsTo(txn, serviceKey(node, id), key)) txn.delete(serviceKey(node, id));
  else deleteStrayIndexes(txn, registration, []);
}

/** Deletes a service's index records under any ID, except those of the checks in `kept`. */
function deleteStrayIndexes(txn: RecordTxn, { key, json }: Registration, kept: readonly CheckRecord[]): void {
  const needed = new Set(kept.map(({ id }) => checkKey(json.agent.node, id)));
  for (const index of indexKeysOf(txn.machine, key))
    if (!needed.has(index) && pointsTo(txn, index, key)) deleteIndex(txn, index);
}

/**
 * Returns the keys of a node's instances. Only the node's service index is read through the txn, so check results that
 * are written concurrently cause no conflict.
 */
export function instancesOn(txn: RecordTxn, node: string): readonly Key[] {
  return txn.list(servicesOf(node)).flatMap((index) => {
    const key = indexTarget(index);
    const isNew = index.modRevision > txn.machine.revision;
    return key !== '' && (isNew || indexedInstance(txn.machine, index)) ? [key] : [];
  });
}

/** Propagates a node's new address to its services that have no address of their own. */
export function inheritAddress(txn: RecordTxn, { name, address }: NodeRecord, now: number): void {
  for (const key of instancesOn(txn, name)) {
    const json = registrationAt(txn, key)?.json;
    if (json && json.agent.address === undefined) txn.update(key, { ...json, address }, now);
  }
}

/** Deletes a node with its services, checks and sessions. */
export function deregisterNode(txn: RecordTxn, node: string): void {
  for (const key of instancesOn(txn, node)) deregisterAndEndMaintenance(txn, key);
  for (const { key } of txn.list(servicesOf(node))) txn.delete(key);
  for (const { key } of txn.list(checksOf(node))) {
    txn.delete(key);
    // Read outside the txn, because check results write the TTL record and would cause conflicts.
    txn.release(txn.machine.leaseOf(ttlKeyOf(key)) ?? NO_LEASE);
    txn.delete(ttlKeyOf(key));
  }
  txn.delete(nodeKey(node));
  txn.forgetNodeFault(node);
  // A live agent notices this and joins again.
  endAgentLease(txn, node);
  endSessionsOn(txn, node, 'all');
}

/** Deletes a node's own record and checks. Its services stay. */
export function removeNodeRecord(txn: RecordTxn, node: string, now: number): void {
  const nodeRecord = nodeIn(txn, node);
  if (nodeRecord) setChecks(txn, { node, nodeRecord }, [], now);
  txn.setNodeFault(node, { index: servicesOf(node).key, reason: '', atMs: now });
  txn.delete(nodeKey(node));
  endAgentLease(txn, node);
  for (const index of txn.list(checksOf(node))) if (indexTarget(index) === '') deleteIndex(txn, index.key);
}
