/** The record that a host's agent keeps alive with its heartbeats. It also proves which host a request came from. */

import { createHash } from 'node:crypto';
import type { LeaseId } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { forkRevision } from '../../../core/model/era.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { StoredFields } from '../../../core/model/stored-fields.js';
import { consulError } from '../../../foreign/consul/error.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import type { HttpCall } from '../../../server/http/http-call.js';
import { agentHeaders, unknownAgentReason } from '../../../wire/agent.js';
import { agentKey, stoppedKey } from '../names.js';

export interface AgentLeaseRecord {
  readonly address: string;
  /** The hash of the agent's key. */
  readonly sha256: string;
}

export interface AgentLease extends AgentLeaseRecord {
  readonly node: string;
  readonly lease: LeaseId;
}

export function hashOfKey(key: string): string {
  return createHash('sha256').update(key).digest('hex');
}

function parseAgentLease(node: string, version: KeyVersion | undefined): AgentLease | undefined {
  if (!version) return undefined;
  const fields = StoredFields.parse(version.value);
  return { node, address: fields.text('address') ?? '', sha256: fields.text('sha256') ?? '', lease: version.lease };
}

export function agentLeaseIn(txn: RecordTxn, node: string): AgentLease | undefined {
  return parseAgentLease(node, txn.get(agentKey(node)));
}

/** Returns the node's lease if the agent with this key holds it. */
export function leaseHeldWith(machine: StateMachine, node: string, key: string): AgentLease | undefined {
  const found = parseAgentLease(node, currentVersion(machine, agentKey(node)));
  return found?.sha256 === hashOfKey(key) ? found : undefined;
}

/** Returns true if the node's agent last joined before a restore. Its definitions may have changed since the backup. */
export function joinedBeforeRestore(machine: StateMachine, node: string): boolean {
  return (currentVersion(machine, agentKey(node))?.modRevision ?? 0) < forkRevision(machine.era);
}

/** Returns the agent that forwarded a request, `unknown` if its key is not valid, or undefined for a direct request. */
export function forwardingAgent({ metadata, machine }: HttpCall): AgentLease | 'unknown' | undefined {
  const [node] = metadata.get(agentHeaders.node);
  if (node === undefined) return undefined;
  return leaseHeldWith(machine, String(node), String(metadata.get(agentHeaders.key)[0] ?? '')) ?? 'unknown';
}

export function unknownAgent(): Error {
  return consulError(500, "the agent does not hold this node's lease", { agentReason: unknownAgentReason });
}

/** Replaces any earlier lease of the node. */
export function startAgentLease(txn: RecordTxn, { node, address, sha256 }: Omit<AgentLease, 'lease'>): void {
  endAgentLease(txn, node);
  txn.put(
    agentKey(node),
    JSON.stringify({ address, sha256 } satisfies AgentLeaseRecord),
    txn.grant(limits.agentLeaseMs),
  );
}

export function endAgentLease(txn: RecordTxn, node: string): void {
  if (txn.get(stoppedKey(node))) txn.delete(stoppedKey(node));
  const known = agentLeaseIn(txn, node);
  if (!known) return;
  txn.delete(agentKey(node));
  txn.release(known.lease);
}
