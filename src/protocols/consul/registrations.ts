/**
 * Services and checks that agents register. Each service is an instance of Quorate: everybody sees it, and its health follows from its checks. A node and an id
 * lead to it by records of their own. A registration has no end, so it hangs on no lease.
 */

import { isDeepStrictEqual } from 'node:util';
import { asBuffer } from '../../base/bytes.js';
import type { Key, LeaseId } from '../../base/ids.js';
import { wellFormed } from '../../base/well-formed.js';
import { current } from '../../instances/range-query.js';
import { takenName } from '../../instances/taken-name.js';
import { parseMark, registeredStatus } from '../../machine/instance-status-json.js';
import { type JsonObject, parseObject } from '../../machine/json-object.js';
import type { Machine } from '../../machine/machine.js';
import {
  type AgentRecord,
  type CheckRecord,
  type NodeRecord,
  nodeKey,
  nodeRecordOf,
} from '../../model/agent-record.js';
import { problemOutput, readAgentInstance } from '../../model/agent-record-reader.js';
import type { KeyVersion } from '../../model/key-version.js';
import { instanceKey, markKey } from '../../model/registry-keys.js';
import { StoredFields } from '../../model/stored-fields.js';
import type { RecordTxn } from '../../server/record-txn.js';
import type { ServiceDefinition } from './definitions.js';
import { deleteIndex, indexedAgents, indexKeysOf, indexTarget, recordsIn } from './index-records.js';
import { checkKey, checksOf, instanceId, serviceKey, servicesOf, ttlKey } from './names.js';
import { checkGrowth, type Sized } from './record-limits.js';

/** The JSON of an instance with what its agent says of it. */
type InstanceJson = JsonObject & { readonly agent: AgentRecord };

/** An instance that an agent has registered. */
export interface Registration {
  readonly key: Key;
  /** Validated: invalid fields are converted or dropped. */
  readonly json: InstanceJson;
  /** False if validation found a problem. */
  readonly isValid: boolean;
}

/** Weight of an instance of which nobody says any, by this protocol's measure. */
const weightUnit = 100;
const mostWeight = 10_000;
const reasonLength = 256;

/** What was registered as this id of this node; undefined: nothing. */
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

/** The owner of an invalid check, which may have no index record: the key of an instance, or '' for the node. */
export function ownerOfInvalidCheck(machine: Machine, node: string, id: string): Key | '' | undefined {
  const hasIt = ({ checks = [] }: Pick<NodeRecord, 'checks'>) =>
    checks.some((check) => check.id === id && check.problem !== undefined);
  const version = current(machine, nodeKey(node));
  if (version && hasIt(nodeRecordOf(version))) return '';
  return indexedAgents(machine, servicesOf(node)).find(([, agent]) => hasIt(agent))?.[0];
}

/** The node of who registers something, as far as it is not known yet. */
export function ensureNode(txn: RecordTxn, { name, address }: Pick<NodeRecord, 'name' | 'address'>): NodeRecord {
  const known = nodeIn(txn, name);
  if (known && (known.external || known.address === address)) return known;
  const node = { ...known, name, address, problem: undefined };
  txn.put(nodeKey(name), JSON.stringify(node));
  return node;
}

export function nodeIn(txn: RecordTxn, name: string): NodeRecord | undefined {
  const version = txn.get(nodeKey(name));
  return version && nodeRecordOf(version);
}

/**
 * Registers a service, or replaces that of the same id.
 * @param checks that come with it; those of the old one keep what is known of them, and stay if they are not named again
 * @param ttlLease of a check that must be told in time; it was granted for that time
 */
export function registerService(
  txn: RecordTxn,
  namespace: string,
  address: string,
  definition: ServiceDefinition,
  checks: readonly CheckRecord[],
  options: {
    readonly replacesChecks: boolean;
    /** What the checks say counts, and not what is known of them. */
    readonly takesStatus?: true;
    readonly now: number;
    readonly maxBytes: number;
    readonly ttlLease: (check: CheckRecord) => LeaseId;
  },
): void {
  const { agent, port, meta } = definition;
  const { node, id } = agent;
  const service = takenName(agent.name);
  const key = instanceKey(namespace, service, instanceId(node, id));
  const indexed = registrationOf(txn, node, id);
  const known = indexed ?? registrationAt(txn, key);
  // Registering again drops the checks that cannot be run.
  const before = (known?.json.agent.checks ?? []).filter(({ problem }) => problem === undefined);
  const previous = new Map(before.map((check) => [check.id, check]));
  const merged = checks.map((check) => {
    const same = previous.get(check.id);
    if (!same || options.takesStatus) return check;
    const { status, output, changedAtMs } = same;
    return { ...check, status, ...(output !== undefined && { output }), changedAtMs };
  });
  const unnamed = before.filter((check) => !checks.some((other) => other.id === check.id));
  const all = [...(options.replacesChecks ? [] : unnamed), ...merged];
  checkGrowth('service', known && sized(known.json), { ...agent, checks: all, meta }, options.maxBytes);
  if (known && options.replacesChecks) for (const check of unnamed) forgetCheck(txn, node, check, known.key);
  if (known && !indexed?.isValid) deleteStrayIndexes(txn, known, all);
  if (known && known.key !== key) txn.delete(known.key);
  for (const check of all) {
    point(txn, checkKey(node, check.id), key);
    const ttlMs = check.definition?.ttlMs;
    if (ttlMs === undefined || check.status === 'critical') continue;
    // A TTL record left by an earlier check with this ID is attached to a lease of that check's length.
    if (ttlMs !== previous.get(check.id)?.definition?.ttlMs || !txn.get(ttlKey(node, check.id)))
      txn.put(ttlKey(node, check.id), '', options.ttlLease(check));
  }
  point(txn, serviceKey(node, id), key);
  const weight = Math.min(mostWeight, weightUnit * (agent.weights?.passing ?? 1));
  const json = {
    namespace,
    service,
    id: instanceId(node, id),
    address: agent.address ?? address,
    ...(port > 0 && { port }),
    weight,
    ...(Object.keys(meta).length > 0 && { metadata: meta }),
    registeredAtMs: String(options.now),
  };
  const mark = txn.get(markKey(key));
  const status = registeredStatus({ ...json, status: 'UP' }, known?.json, mark && parseMark(mark.value));
  const nodeFault = faultIn(ensureNode(txn, { name: node, address }).checks);
  // Who registers the same again changes nothing, and wakes nobody.
  const registeredAtMs =
    known && isSameRegistration(known.json, json) ? known.json.registeredAtMs : json.registeredAtMs;
  const registered = { ...agent, checks: all, ...(nodeFault !== undefined && { nodeFault }) };
  putInstance(txn, key, { ...json, registeredAtMs, ...status, agent: registered }, known?.json, options.now);
}

function sized({ agent, metadata }: InstanceJson): Sized {
  return { ...agent, meta: metadata ?? {} };
}

/** Deletes the index records of a service, whatever IDs they are under, except those of the checks that it keeps. */
function deleteStrayIndexes(txn: RecordTxn, { key, json }: Registration, kept: readonly CheckRecord[]): void {
  const needed = new Set(kept.map(({ id }) => checkKey(json.agent.node, id)));
  for (const index of indexKeysOf(txn.machine, key))
    if (!needed.has(index) && pointsTo(txn, index, key)) deleteIndex(txn, index);
}

/** Writes an instance with the health that its checks say. */
function putInstance(
  txn: RecordTxn,
  key: Key,
  json: JsonObject & { agent: AgentRecord },
  known: JsonObject | undefined,
  now: number,
): void {
  const { agent, health: _, healthReason: _reason, healthChangedAtMs: _at, ...rest } = json;
  const fault = (agent.problem && problemOutput(agent.problem)) || (faultIn(agent.checks) ?? agent.nodeFault);
  const health = fault === undefined ? 'PASSING' : 'FAILING';
  const told = {
    health,
    ...(fault !== undefined && { healthReason: oneLine(fault) }),
    healthChangedAtMs: known?.health === health ? known.healthChangedAtMs : String(now),
  };
  const text = JSON.stringify({ ...rest, ...told, agent });
  const before = txn.get(key);
  if (!before || !isSameJson(before.value, text)) txn.put(key, text);
}

/** Ignores the order of fields, which validation may have changed. */
function isSameJson(stored: Uint8Array, text: string): boolean {
  if (stored.length !== Buffer.byteLength(text)) return false;
  return asBuffer(stored).toString() === text || isDeepStrictEqual(parseObject(stored), JSON.parse(text));
}

/** What the first critical check says; undefined: there is none. */
function faultIn(checks: readonly CheckRecord[] = []): string | undefined {
  const critical = checks.find(({ status }) => status === 'critical');
  return critical && oneLine(`${critical.name}: ${critical.output || critical.notes || 'critical'}`);
}

/** Lets a record lead to an instance, unless it does. */
function point(txn: RecordTxn, from: Key, to: Key): void {
  if (!pointsTo(txn, from, to)) txn.put(from, to);
}

export function pointsTo(txn: RecordTxn, index: Key, owner: Key | ''): boolean {
  const version = txn.get(index);
  return version !== undefined && indexTarget(version) === owner;
}

function isSameRegistration(known: JsonObject, now: JsonObject): boolean {
  return ['address', 'port', 'weight', 'metadata'].every(
    (field) => JSON.stringify(known[field]) === JSON.stringify(now[field]),
  );
}

function oneLine(text: string): string {
  // The cut may split a surrogate pair.
  return wellFormed(text.replace(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ').slice(0, reasonLength));
}

/**
 * Replaces the checks of a service.
 * @param maxBytes undefined for results and removals, which are never rejected
 */
export function putChecks(
  txn: RecordTxn,
  registration: Registration,
  checks: readonly CheckRecord[],
  now: number,
  maxBytes?: number,
): void {
  const { key, json } = registration;
  const changed = { ...json, agent: { ...json.agent, checks } };
  if (maxBytes !== undefined) checkGrowth('service', sized(json), sized(changed), maxBytes);
  putInstance(txn, key, changed, json, now);
}

/** Deletes the index and TTL records of a check, unless another service has taken its ID since. */
export function forgetCheck(txn: RecordTxn, node: string, { id, problem }: CheckRecord, owner: Key | ''): void {
  if (pointsTo(txn, checkKey(node, id), owner)) deleteIndex(txn, checkKey(node, id));
  if (problem === undefined) return;
  // A check with an invalid ID is indexed under another one.
  const checks = owner === '' ? nodeIn(txn, node)?.checks : registrationAt(txn, owner)?.json.agent.checks;
  const needed = new Set(checks?.map((check) => checkKey(node, check.id)));
  for (const { key } of recordsIn(txn.machine, checksOf(node)))
    if (!needed.has(key) && pointsTo(txn, key, owner)) deleteIndex(txn, key);
}

/**
 * Writes a node. Its checks count for all its services.
 * @param maxBytes undefined for results and removals, which are never rejected
 */
export function putNode(txn: RecordTxn, record: NodeRecord, now: number, maxBytes?: number): void {
  if (maxBytes !== undefined) checkGrowth('node', nodeIn(txn, record.name), record, maxBytes);
  txn.put(nodeKey(record.name), JSON.stringify(record));
  const nodeFault = faultIn(record.checks);
  for (const { key, json } of registrationsOf(txn, record.name)) {
    const { nodeFault: before, ...agent } = json.agent;
    if (before === nodeFault) continue;
    putInstance(txn, key, { ...json, agent: { ...agent, ...(nodeFault !== undefined && { nodeFault }) } }, json, now);
  }
}

/** All services of a node that agents have registered. */
export function registrationsOf(txn: RecordTxn, node: string): readonly Registration[] {
  const range = servicesOf(node);
  txn.unchanged(range);
  return recordsIn(txn.machine, range).flatMap((index) => registrationAt(txn, indexTarget(index)) ?? []);
}

/** Deletes a service with its checks and index records. */
export function removeService(txn: RecordTxn, registration: Registration): void {
  const { key, json, isValid } = registration;
  const { node, id, checks = [] } = json.agent;
  txn.delete(key);
  if (!isValid) {
    deleteStrayIndexes(txn, registration, []);
    return;
  }
  // A service whose invalid ID was repaired by a later write is still indexed under the old one.
  if (pointsTo(txn, serviceKey(node, id), key)) txn.delete(serviceKey(node, id));
  else deleteStrayIndexes(txn, registration, []);
  for (const check of checks) forgetCheck(txn, node, check, key);
}

/** Deletes a node's own record and checks. Its services stay. */
export function removeNodeRecord(txn: RecordTxn, name: string, now: number): void {
  putNode(txn, { name, address: '' }, now);
  txn.delete(nodeKey(name));
  for (const index of recordsIn(txn.machine, checksOf(name)))
    if (indexTarget(index) === '' && pointsTo(txn, index.key, '')) deleteIndex(txn, index.key);
}
