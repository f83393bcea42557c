/** Derives an instance's display state and its most recent event. */

import { instanceFromVersion } from '../../../core/model/instance.js';
import {
  defaultHealth,
  defaultStatus,
  type HealthName,
  healthName,
  type StatusName,
  statusName,
} from '../../../core/model/instance-status.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import type { Instance, InstanceEvent } from '../../../wire/http/services.js';

/** The catalog's entry for an instance. Excludes metadata, which can be large. */
export interface ListedInstance {
  readonly status: StatusName;
  readonly health: HealthName;
  readonly neverPassed: boolean;
  /** The endpoint as `address:port`. */
  readonly endpoint: string;
  readonly createRevision: number;
  /** The fields that do not depend on the service's other instances. */
  readonly own: Omit<Instance, 'called' | 'replacedBy' | 'ports' | 'metadata'>;
}

const byHealth = { PASSING: 'usable', FAILING: 'failing', SUSPECT: 'suspect', UNCHECKED: 'unchecked' } as const;
const byStatus = { DRAINING: 'draining', STARTING: 'starting', DOWN: 'down' } as const;

export function listedOf(stored: KeyVersion): ListedInstance {
  const instance = instanceFromVersion(stored);
  const { id, address, port, weight, zone, version, revision, createRevision, registeredAtMs } = instance;
  const { healthReason, healthChangedAtMs, statusReason, statusChangedAtMs } = instance;
  const status = nameOf(instance.status);
  const health = healthName(instance.health) ?? defaultHealth;
  const set = instance.mark;
  const mark = set
    ? { status: nameOf(set.status), reason: set.reason, by: set.operatorName, atMs: set.setAtMs }
    : undefined;
  const isUp = status === 'UP';
  const own: ListedInstance['own'] = {
    id,
    address,
    port,
    weight,
    zone,
    version,
    revision,
    status,
    health,
    state: isUp ? byHealth[health] : mark?.status === 'DOWN' ? 'outOfService' : byStatus[status],
    reason: isUp ? healthReason : statusReason,
    sinceMs: isUp ? Math.max(healthChangedAtMs, statusChangedAtMs) : statusChangedAtMs,
    registeredAtMs,
    healthReason,
    healthChangedAtMs,
    statusReason,
    statusChangedAtMs,
    mark,
    ownStatus: mark ? nameOf(instance.ownStatus) : status,
  };
  return { status, health, neverPassed: instance.neverPassed, endpoint: `${address}:${port}`, createRevision, own };
}

function nameOf(status: number): StatusName {
  return statusName(status) ?? defaultStatus;
}

export function changedAtMs({ own }: ListedInstance): number {
  return Math.max(own.registeredAtMs, own.statusChangedAtMs, own.healthChangedAtMs);
}

/** Returns the instance's most recent event: a registration, a status change or a health change. */
export function lastEventOf(listed: ListedInstance): InstanceEvent {
  const { revision, status, health, version, mark, registeredAtMs, statusChangedAtMs, statusReason, healthReason } =
    listed.own;
  const atMs = changedAtMs(listed);
  const event = { revision, atMs, status, health, version };
  if (atMs === registeredAtMs) return { ...event, what: 'registered', reason: '' };
  if (atMs !== statusChangedAtMs) return { ...event, what: 'health', reason: healthReason };
  return { ...event, what: 'status', reason: statusReason, by: mark?.status === status ? mark.by : undefined };
}
