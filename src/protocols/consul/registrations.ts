/**
 * Services and checks that agents register. Each service is an instance of Quorate: everybody sees it, and its health follows from its checks. A node and an id
 * lead to it by records of their own. A registration has no end, so it hangs on no lease.
 */
import { asBuffer } from '../../base/bytes.js';
import type { Key, LeaseId, Revision } from '../../base/ids.js';
import { rangeQuery } from '../../instances/range-query.js';
import { takenName } from '../../instances/taken-name.js';
import { parseMark, registeredStatus } from '../../machine/instance-status-json.js';
import { type JsonObject, parseObject } from '../../machine/json-object.js';
import { type AgentRecord, type CheckRecord, type NodeRecord, nodeKey } from '../../model/agent-record.js';
import { instanceKey, markKey } from '../../model/registry-keys.js';
import type { RecordTxn } from '../../server/record-txn.js';
import type { ServiceDefinition } from './definitions.js';
import { checkKey, instanceId, serviceKey, servicesOf, ttlKey } from './names.js';

/** The JSON of an instance with what its agent says of it. */
type InstanceJson = JsonObject & { readonly agent: AgentRecord };

/** An instance that an agent has registered. */
export interface Registration {
  readonly key: Key;
  readonly json: InstanceJson;
}

/** Weight of an instance of which nobody says any, by this protocol's measure. */
const weightUnit = 100;
const mostWeight = 10_000;
const reasonLength = 256;
const everything = { revision: 0 as Revision, limit: 0, keysOnly: false };

/** What was registered as this id of this node; undefined: nothing. */
export function registrationOf(txn: RecordTxn, node: string, id: string): Registration | undefined {
  const pointer = txn.get(serviceKey(node, id));
  return pointer && registrationAt(txn, textOf(pointer.value) as Key);
}

/** Undefined: there is none, or another agent's. */
export function registrationAt(txn: RecordTxn, key: Key): Registration | undefined {
  const version = txn.get(key);
  const json = version && parseObject(version.value);
  return json?.agent === undefined ? undefined : { key, json: json as InstanceJson };
}

function textOf(value: Uint8Array): string {
  return asBuffer(value).toString();
}

/** The node of who registers something, as far as it is not known yet. */
export function ensureNode(txn: RecordTxn, { name, address }: Pick<NodeRecord, 'name' | 'address'>): NodeRecord {
  const known = nodeIn(txn, name);
  if (known && (known.external || known.address === address)) return known;
  const node = { ...known, name, address };
  txn.put(nodeKey(name), JSON.stringify(node));
  return node;
}

export function nodeIn(txn: RecordTxn, name: string): NodeRecord | undefined {
  const version = txn.get(nodeKey(name));
  return version && (JSON.parse(textOf(version.value)) as NodeRecord);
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
    readonly ttlLease: (check: CheckRecord) => LeaseId;
  },
): void {
  const { agent, port, meta } = definition;
  const { node, id } = agent;
  const known = registrationOf(txn, node, id);
  const service = takenName(agent.name);
  const key = instanceKey(namespace, service, instanceId(node, id));
  const before = known?.json.agent.checks ?? [];
  const merged = checks.map((check) => {
    const same = before.find((other) => other.id === check.id);
    if (!same || options.takesStatus) return check;
    const { status, output, changedAtMs } = same;
    return { ...check, status, ...(output !== undefined && { output }), changedAtMs };
  });
  const kept = options.replacesChecks ? [] : before.filter((check) => !checks.some((other) => other.id === check.id));
  for (const check of before)
    if (![...kept, ...merged].some((other) => other.id === check.id)) forgetCheck(txn, node, check);
  if (known && known.key !== key) txn.delete(known.key);
  const all = [...kept, ...merged];
  for (const check of all) {
    point(txn, checkKey(node, check.id), key);
    if (check.definition?.ttlMs !== undefined && check.status !== 'critical' && !txn.get(ttlKey(node, check.id)))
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

/** Writes an instance with the health that its checks say. */
function putInstance(
  txn: RecordTxn,
  key: Key,
  json: JsonObject & { agent: AgentRecord },
  known: JsonObject | undefined,
  now: number,
): void {
  const { agent, health: _, healthReason: _reason, healthChangedAtMs: _at, ...rest } = json;
  const fault = faultIn(agent.checks) ?? agent.nodeFault;
  const health = fault === undefined ? 'PASSING' : 'FAILING';
  const told = {
    health,
    ...(fault !== undefined && { healthReason: oneLine(fault) }),
    healthChangedAtMs: known?.health === health ? known.healthChangedAtMs : String(now),
  };
  const text = JSON.stringify({ ...rest, ...told, agent });
  const before = txn.get(key);
  if (!before || textOf(before.value) !== text) txn.put(key, text);
}

/** What the first critical check says; undefined: there is none. */
function faultIn(checks: readonly CheckRecord[] = []): string | undefined {
  const critical = checks.find(({ status }) => status === 'critical');
  return critical && `${critical.name}: ${critical.output || critical.notes || 'critical'}`;
}

/** Lets a record lead to an instance, unless it does. */
function point(txn: RecordTxn, from: Key, to: Key): void {
  const known = txn.get(from);
  if (!known || textOf(known.value) !== to) txn.put(from, to);
}

function isSameRegistration(known: JsonObject, now: JsonObject): boolean {
  return ['address', 'port', 'weight', 'metadata'].every(
    (field) => JSON.stringify(known[field]) === JSON.stringify(now[field]),
  );
}

function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ').slice(0, reasonLength);
}

/** Another set of checks of a service. */
export function putChecks(
  txn: RecordTxn,
  { key, json }: Registration,
  checks: readonly CheckRecord[],
  now: number,
): void {
  putInstance(txn, key, { ...json, agent: { ...json.agent, checks } }, json, now);
}

export function forgetCheck(txn: RecordTxn, node: string, { id }: CheckRecord): void {
  txn.delete(checkKey(node, id));
  txn.delete(ttlKey(node, id));
}

/** Writes what is known of a node. Its checks count for all its services. */
export function putNode(txn: RecordTxn, record: NodeRecord, now: number): void {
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
  const { items } = txn.machine.range(rangeQuery(range.key, range.end, everything));
  return items.flatMap(({ value }) => registrationAt(txn, textOf(value) as Key) ?? []);
}

/** A service goes, and takes its checks along. */
export function removeService(txn: RecordTxn, { key, json }: Registration): void {
  const { node, id, checks = [] } = json.agent;
  txn.delete(key);
  txn.delete(serviceKey(node, id));
  for (const check of checks) forgetCheck(txn, node, check);
}
