/** Reads how an instance was earlier, and how it ended, from the key space's history. */
import type { Key } from '../../base/ids.js';
import { isObject } from '../../base/json/json-object.js';
import { currentVersion, previousVersion } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { agentOfVersion } from '../../core/model/agent-record.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { selfPreservationKey } from '../../core/model/registry-keys.js';
import { type InstanceRow, readRow } from './instance-row.js';
import { readFields, readInstance } from './stored-instance.js';

export interface InstanceEnd {
  /**
   * - `drained`: it was taken out of service first, or its protocol announced the shutdown.
   * - `deregistered`: a request removed it while it was in service.
   * - `lost`: nobody asked for it, or it had reported DOWN.
   */
  readonly kind: 'drained' | 'deregistered' | 'lost';
  readonly revision: number;
  readonly last: InstanceRow;
}

/** Returns the instance as of a revision, or as of the oldest one that has not been compacted. */
export function instanceAt(machine: StateMachine, key: Key, revision: number): InstanceRow | undefined {
  const version = previousVersion(machine, key, Math.max(revision, machine.compactedIn(key)) + 1);
  return version && readRow(version);
}

/** Returns the instance's record, or its last one if it was removed. */
export function lastRecord(machine: StateMachine, key: Key): KeyVersion | undefined {
  const deletedAt = machine.lastDeletion(key);
  return currentVersion(machine, key) ?? (deletedAt > 0 ? previousVersion(machine, key, deletedAt) : undefined);
}

/** Describes the instance's last removal after a revision, even if it has registered again since. */
export function endOf(machine: StateMachine, key: Key, after: number): InstanceEnd | undefined {
  const revision = machine.lastDeletion(key);
  const version = revision > after ? previousVersion(machine, key, revision) : undefined;
  if (!version) return undefined;
  const last = readRow(version);
  if (last.condition === 'withdrawn') return { kind: 'drained', revision, last };
  const isLost = last.status === 'DOWN' || wasReaped(version) || mayHaveExpired(machine, version, revision);
  return { kind: isLost ? 'lost' : 'deregistered', revision, last };
}

/** Whether Consul's DeregisterCriticalServiceAfter applied. */
function wasReaped(version: KeyVersion): boolean {
  const checks = agentOfVersion(version)?.checks ?? [];
  return checks.some(({ status, definition }) => status === 'critical' && definition?.deregisterAfterMs);
}

function mayHaveExpired(machine: StateMachine, version: KeyVersion, deletedAt: number): boolean {
  const { namespace, service, lease } = readInstance(version);
  const { nacos, agent, zookeeper } = readFields(version);
  if (agent !== undefined || !lease) return false;
  // A Nacos client that leaves in order is marked as draining, so this one's connection broke.
  if (isObject(nacos) && nacos.kind === 'connection') return true;
  // A znode ends alike whether its session closed or expired.
  if (zookeeper !== undefined) return true;
  // An expiry leaves a trace only through self-preservation.
  if (lease !== version.lease || machine.service(namespace, service)?.settings.guard.off) return true;
  return previousVersion(machine, selfPreservationKey(version.key), deletedAt + 1) !== undefined;
}
