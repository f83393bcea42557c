/** What a service instance tells canary analysis, and how long it needs for that. */

import { limits } from '../../base/limits.js';
import { prefixRange } from '../../base/ranges.js';
import { healthReasonText } from '../../base/registry/health-reason.js';
import { currentVersion, rangeQuery } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { agentOfVersion, type CheckDefinition } from '../../core/model/agent-record.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { servicePrefix, settingsKey, syncNamespace } from '../../core/model/registry-keys.js';
import { settingsFromVersion } from '../../core/model/service-settings.js';
import { instanceAt } from '../registry/instance-history.js';
import { type InstanceRow, readRow } from '../registry/instance-row.js';
import { readFields, readInstance } from '../registry/stored-instance.js';

/**
 * - `failed`: it failed after the given revision.
 * - `alreadyFailed`: it has been failing since before then.
 * - `unsettled`: it looks failed, as an instance also does while it starts or stops.
 * - `failedOrStopping`: it has failed, unless it turns out that its shutdown is slow.
 */
export type InstanceSignal =
  | 'serving'
  | 'unknown'
  | 'withdrawn'
  | 'unsettled'
  | 'alreadyFailed'
  | 'failed'
  | 'failedOrStopping';

/** An idle Eureka client reports DOWN about 3 s before it deregisters. */
const quickShutdownMs = 5_000;
const consulTimeoutMs = 10_000;
const maxSyncReplicas = 16;

export function signalOf(machine: StateMachine, version: KeyVersion, since: number): InstanceSignal {
  const row = readRow(version);
  switch (row.condition) {
    case 'serving':
    case 'withdrawn':
      return row.condition;
    case 'starting':
      return 'unknown';
    case 'preserved':
      return instanceAt(machine, version.key, since)?.condition === 'preserved' ? 'alreadyFailed' : 'failed';
    case 'failed': {
      if (isSameFailure(instanceAt(machine, version.key, since), row)) return 'alreadyFailed';
      if (row.status === 'DOWN' && readFields(version).eureka !== undefined) {
        const downMs = Math.abs(Date.now() - row.statusChangedAtMs);
        if (downMs < quickShutdownMs) return 'unsettled';
        if (downMs < limits.incidents.eurekaShutdownMs) return 'failedOrStopping';
      }
      return row.status === 'UP' && row.neverPassed && row.createRevision > since ? 'unsettled' : 'failed';
    }
  }
}

function isSameFailure(before: InstanceRow | undefined, now: InstanceRow): boolean {
  if (before?.condition !== 'failed' || before.status !== now.status) return false;
  return now.status === 'UP'
    ? before.healthChangedAtMs === now.healthChangedAtMs
    : before.statusChangedAtMs === now.statusChangedAtMs;
}

/** Returns the name of the instance's sync if none of its replicas is serving. The instance's status is then stale. */
export function stoppedSyncOf(machine: StateMachine, version: KeyVersion): string | undefined {
  const { origin } = readInstance(version);
  if (!origin) return undefined;
  const { key, end } = prefixRange(servicePrefix(syncNamespace, origin.name));
  const query = rangeQuery(key, end, { revision: machine.revision, limit: maxSyncReplicas, keysOnly: false });
  return machine.range(query).items.some((each) => readRow(each).condition === 'serving') ? undefined : origin.name;
}

export function podOf(version: KeyVersion): string | undefined {
  const { origin, id } = readInstance(version);
  return origin?.kind === 'kubernetes' ? id.slice(origin.name.length + 1) : undefined;
}

export function failureText({ condition, status, statusReason, healthReason }: InstanceRow): string {
  if (condition === 'preserved') return 'its lease has expired';
  return status === 'UP'
    ? healthReasonText(healthReason) || 'FAILING'
    : `reports ${status}${statusReason && `: ${statusReason}`}`;
}

/** Returns the longest time that the instance's health checks need to fail, or 0 if it has none. */
export function detectionMs(machine: StateMachine, version: KeyVersion): number {
  const consul = (agentOfVersion(version)?.checks ?? []).map(({ definition }) => consulDetectionMs(definition));
  return Math.max(nativeDetectionMs(machine, version), ...consul.filter((ms) => ms <= limits.signalDelayMs));
}

/** Returns the minimum step duration for the instance's native checks to fail, and for the analysis to see that twice. */
export function minStepMs(machine: StateMachine, version: KeyVersion): number {
  return limits.minStepMs + nativeDetectionMs(machine, version);
}

function nativeDetectionMs(machine: StateMachine, version: KeyVersion): number {
  const { namespace, service, checks, origin } = readInstance(version);
  const inherited = () =>
    settingsFromVersion(namespace, service, currentVersion(machine, settingsKey(namespace, service)));
  const inherits = checks.length === 0 && !origin && machine.service(namespace, service)?.settings.checked;
  const all = inherits ? inherited().checks : checks;
  return Math.max(0, ...all.map(({ fall, intervalMs, timeoutMs }) => fall * intervalMs + timeoutMs));
}

function consulDetectionMs({
  ttlMs = 0,
  intervalMs,
  timeoutMs,
  failuresBeforeCritical = 0,
}: CheckDefinition = {}): number {
  return intervalMs ? (failuresBeforeCritical + 1) * (intervalMs + (timeoutMs || consulTimeoutMs)) : ttlMs;
}
