/** Changes the records of a host when its agent joins, leaves or is lost. */
import { isDeepStrictEqual } from 'node:util';
import type { Key } from '../../../base/ids.js';
import {
  type CheckRecord,
  type DeclaredIds,
  isProbed,
  lostHostCheck,
  lostSince,
  type NodeRecord,
} from '../../../core/model/agent-record.js';
import { checkGrowth } from '../../../foreign/consul/record-limits.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import { findCheck, nodeIn, putNode, registrationAt, registrationOf } from '../catalog/registrations.js';
import { deregisterNode, deregisterService, inheritAddress, instancesOn } from '../catalog/service-writes.js';
import { removeCheck, restartTtl, setChecks } from '../checks/check-writes.js';
import { takeOverOwnNode } from '../import/import-takeover.js';

type Host = Pick<NodeRecord, 'name' | 'address' | 'meta'> & { readonly agent: DeclaredIds };

interface Arrival {
  /** The agent is a new process. */
  readonly hasRestarted: boolean;
  /** The previous one stopped on purpose. */
  readonly hasStopped: boolean;
}

const leftReason = 'its agent left';

/** Creates or revives a host's node. Its services, checks and sessions stay, unless their definition file is gone. */
export function joinHost(
  txn: RecordTxn,
  host: Host,
  { hasRestarted, hasStopped }: Arrival,
  now: number,
  maxBytes: number,
): void {
  const { name, address } = host;
  takeOverOwnNode(txn, name);
  const declared = nodeIn(txn, name)?.agent;
  if (declared) removeUndeclared(txn, name, declared, host.agent, now);
  const known = nodeIn(txn, name);
  const node = { ...known, ...host, external: undefined, problem: undefined };
  checkGrowth('node', known, node, maxBytes);
  if (!isDeepStrictEqual(asStored(node), asStored(known ?? {}))) putNode(txn, node, now);
  if (known && known.address !== address) inheritAddress(txn, node, now);
  const checks = node.checks ?? [];
  const others = checks.filter(({ id }) => id !== lostHostCheck.id);
  const wasLost = others.length < checks.length;
  if (!wasLost && !hasStopped) return;
  if (wasLost) setChecks(txn, { node: name, nodeRecord: node }, others, now);
  for (const key of instancesOn(txn, name)) {
    const json = registrationAt(txn, key)?.json;
    const isWithdrawn = json?.statusReason === leftReason;
    if (isWithdrawn) txn.update(key, { ...json, ...statusFields('UP', undefined, now) }, now);
    // After a mere partition, a held instance is in service and its agent has kept probing it.
    if (isWithdrawn || (wasLost && (hasRestarted || !json?.agent.heldUntilMs))) resetProbes(txn, name, key, now);
    setHold(txn, key, undefined, now);
  }
}

/** The stored results of a host that was away may be days old, so its services are critical until a probe passes. */
function resetProbes(txn: RecordTxn, node: string, key: Key, now: number): void {
  const registration = registrationAt(txn, key);
  const checks = registration?.json.agent.checks ?? [];
  if (!registration || !checks.some(isProbed)) return;
  const reset = (check: CheckRecord): CheckRecord =>
    isProbed(check)
      ? { ...check, status: 'critical', output: 'Not probed since the host returned', changedAtMs: now }
      : check;
  setChecks(txn, { node, registration }, checks.map(reset), now);
}

function statusFields(status: 'UP' | 'DRAINING', statusReason: string | undefined, now: number) {
  return { status, statusReason, statusChangedAtMs: String(now) };
}

/** Sets a host's instances to DRAINING, so that no reader takes their end for a failure. Returns those that changed. */
export function withdrawHost(txn: RecordTxn, node: string, now: number): Key[] {
  return instancesOn(txn, node).filter((key) => {
    const json = registrationAt(txn, key)?.json;
    if (json?.status !== 'UP') return false;
    txn.update(key, { ...json, ...statusFields('DRAINING', leftReason, now) }, now);
    return true;
  });
}

/**
 * Removes a host that has left. The agent stores no definitions, so the cluster keeps what its files cannot restore: anything
 * registered through the API, and maintenance mode. The node then stays, as a lost one does.
 */
export function removeLeftHost(txn: RecordTxn, nodeRecord: NodeRecord, now: number): void {
  const { name, agent, checks = [] } = nodeRecord;
  const [services, checkIds] = [new Set(agent?.services), new Set(agent?.checks)];
  const areDeclared = (all: readonly CheckRecord[]) => all.every(({ id }) => checkIds.has(id));
  const registrations = instancesOn(txn, name).flatMap((key) => registrationAt(txn, key) ?? []);
  const restorable = registrations.filter(
    ({ json }) => services.has(json.agent.id) && areDeclared(json.agent.checks ?? []) && !json.mark,
  );
  if (restorable.length === registrations.length && areDeclared(checks)) deregisterNode(txn, name);
  else {
    for (const registration of restorable) deregisterService(txn, registration);
    markLost(txn, nodeRecord, now, 'Agent left');
  }
}

function asStored(record: object): unknown {
  return JSON.parse(JSON.stringify(record));
}

function removeUndeclared(txn: RecordTxn, node: string, before: DeclaredIds, after: DeclaredIds, now: number): void {
  const removed = (kind: keyof DeclaredIds): readonly string[] => {
    const kept = new Set(after[kind]);
    return before[kind].filter((id) => !kept.has(id));
  };
  for (const id of removed('services')) {
    const registration = registrationOf(txn, node, id);
    if (registration) deregisterService(txn, registration);
  }
  for (const id of removed('checks')) {
    const owned = findCheck(txn, node, id);
    if (owned) removeCheck(txn, owned, now);
  }
}

/** Fails the host's `serfHealth` check, which makes its services critical and ends its sessions. */
export function markLost(
  txn: RecordTxn,
  nodeRecord: NodeRecord,
  now: number,
  output: string = lostHostCheck.output,
): void {
  if (lostSince(nodeRecord) !== undefined) return;
  const others = (nodeRecord.checks ?? []).filter(({ id }) => id !== lostHostCheck.id);
  // The first critical check is the node's fault. This one goes last, so that a hold cannot hide another.
  setChecks(
    txn,
    { node: nodeRecord.name, nodeRecord },
    [...others, { ...lostHostCheck, output, changedAtMs: now }],
    now,
  );
}

/** @param heldUntilMs see AgentRecord; undefined when the host has returned */
export function setHold(txn: RecordTxn, key: Key, heldUntilMs: number | undefined, now: number): void {
  const json = registrationAt(txn, key)?.json;
  if (!json || json.agent.heldUntilMs === heldUntilMs) return;
  txn.update(key, { ...json, agent: { ...json.agent, heldUntilMs } }, now);
  if (heldUntilMs !== undefined || !json.agent.heldUntilMs) return;
  // TTL checks did not expire during the hold. Give the service time to report again.
  for (const { id, status, definition } of json.agent.checks ?? [])
    if (definition?.ttlMs !== undefined && status !== 'critical')
      restartTtl(txn, json.agent.node, id, definition.ttlMs);
}
