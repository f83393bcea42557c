/** Translates a Consul check definition into a check of the health-check engine. */

import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { type CheckRecord, isProbed, nodeKey } from '../../../core/model/agent-record.js';
import { networkCheckOf, timingOf } from '../../../foreign/consul/network-check.js';
import type { AliasCheck, AnyCheck } from '../../../probes/check.js';
import type { CheckPlan } from '../../../probes/stored-check.js';
import { indexedInstance } from '../catalog/index-records.js';
import { nodeOfVersion, serviceOf } from '../catalog/views.js';
import { serviceKey } from '../names.js';

/** How often to retry marking a check as critical when its stored definition is invalid. */
const invalidIntervalMs = 60_000;

/** @param hasAgent whether an agent on the node runs its probes */
export function planOf(node: string, record: CheckRecord, machine: () => StateMachine, hasAgent = false): CheckPlan {
  const { id, definition = {} } = record;
  const unprobed = definition.ttlMs !== undefined ? 'ttl' : hasAgent && isProbed(record) ? 'remote' : undefined;
  return {
    subject: `check ${id} of node ${node}`,
    check: unprobed ? { kind: unprobed } : checkOf(node, record, machine),
    deregisterAfterMs: definition.deregisterAfterMs,
  };
}

function checkOf(
  node: string,
  { definition = {}, problem, output = '' }: CheckRecord,
  machine: () => StateMachine,
): AnyCheck {
  const timing = timingOf(definition);
  if (problem !== undefined) return { ...timing, intervalMs: invalidIntervalMs, kind: 'invalid', reason: output };
  const { http, aliasNode, aliasService } = definition;
  if (http !== undefined || (aliasNode === undefined && aliasService === undefined)) return networkCheckOf(definition);
  return { ...timing, kind: 'alias', read: () => aliasTarget(machine(), aliasNode ?? node, aliasService) };
}

function aliasTarget(
  machine: StateMachine,
  node: string,
  serviceId: string | undefined,
): ReturnType<AliasCheck['read']> {
  const version = currentVersion(machine, nodeKey(node));
  const ofNode = version ? nodeOfVersion(version).checks : [];
  // With authentication enabled, treat the target's details as confidential: a caller who can read an alias check may
  // lack permission to read the check that it mirrors.
  const isConfidential = machine.auth.enabled;
  if (serviceId === undefined) return { checks: ofNode, isConfidential };
  const index = currentVersion(machine, serviceKey(node, serviceId));
  const instance = index && indexedInstance(machine, index);
  if (!instance) return { missing: `service ${serviceId} does not exist on node ${node}` };
  return { checks: [...ofNode, ...serviceOf(instance).checks], isConfidential };
}
