/** Changes the records of a host when its agent joins or is lost. */
import { isDeepStrictEqual } from 'node:util';
import type { Key } from '../../base/ids.js';
import { type Declared, lostHostCheck, type NodeRecord } from '../../core/model/agent-record.js';
import type { RecordTxn } from '../../server/call/record-txn.js';
import { lostSince } from './agent-leases.js';
import { removeCheck, restartTtl, setChecks } from './check-writes.js';
import { takeOverOwnNode } from './import-takeover.js';
import { checkGrowth } from './record-limits.js';
import { findCheck, nodeIn, putNode, registrationAt, registrationOf } from './registrations.js';
import { deregisterService, inheritAddress, instancesOn } from './service-writes.js';

type Host = Pick<NodeRecord, 'name' | 'address' | 'meta'> & { readonly agent: Declared };

/** Creates or revives a host's node. Its services, checks and sessions stay, unless their definition file is gone. */
export function joinHost(txn: RecordTxn, host: Host, now: number, maxBytes: number): void {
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
  if (others.length === checks.length) return;
  setChecks(txn, { node: name, nodeRecord: node }, others, now);
  for (const key of instancesOn(txn, name)) setHold(txn, key, undefined, now);
}

function asStored(record: object): unknown {
  return JSON.parse(JSON.stringify(record));
}

function removeUndeclared(txn: RecordTxn, node: string, before: Declared, after: Declared, now: number): void {
  const removed = (kind: keyof Declared): readonly string[] => {
    const kept = new Set(after[kind]);
    return before[kind].filter((id) => !kept.has(id));
  };
  for (const id of removed('services')) {
    const registration = registrationOf(txn, node, id);
    if (registration) deregisterService(txn, registration);
  }
  for (const id of removed('checks')) {
    const place = findCheck(txn, node, id);
    if (place) removeCheck(txn, place, now);
  }
}

/** Fails the host's `serfHealth` check, which makes its services critical and ends its sessions. */
export function markLost(txn: RecordTxn, nodeRecord: NodeRecord, now: number): void {
  if (lostSince(nodeRecord) !== undefined) return;
  const others = (nodeRecord.checks ?? []).filter(({ id }) => id !== lostHostCheck.id);
  // The first critical check is the node's fault. This one goes last, so that a hold cannot hide another.
  setChecks(txn, { node: nodeRecord.name, nodeRecord }, [...others, { ...lostHostCheck, changedAtMs: now }], now);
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
