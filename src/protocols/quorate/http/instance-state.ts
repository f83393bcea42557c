/** Derives an instance's display state and its most recent event. */

import type { AllFields } from '../../../base/all-fields.js';
import { defaultStatus, type StatusName, statusName } from '../../../core/model/instance-status.js';
import type { InstanceRow } from '../../../server/registry/instance-row.js';
import type { Instance, InstanceEvent } from '../../../wire/http/services.js';

export function stateOf({ condition, status, mark: override }: InstanceRow): Instance['state'] {
  switch (condition) {
    case 'serving':
      return 'usable';
    case 'preserved':
      return 'suspect';
    case 'starting':
      return status === 'UP' ? 'unchecked' : 'starting';
    case 'failed':
      return status === 'UP' ? 'failing' : 'down';
    case 'withdrawn':
      if (override && nameOf(override.status) === 'DOWN') return 'outOfService';
      return status === 'DOWN' ? 'down' : status === 'STARTING' ? 'starting' : 'draining';
  }
}

/** Returns why the instance is in its state, and since when. */
export function causeOf(row: InstanceRow): Pick<Instance, 'reason' | 'sinceMs'> {
  if (row.status !== 'UP') return { reason: row.statusReason, sinceMs: row.statusChangedAtMs };
  return { reason: row.healthReason, sinceMs: Math.max(row.healthChangedAtMs, row.statusChangedAtMs) };
}

type OwnFields = Omit<Instance, 'state' | 'called' | 'share' | 'excludedBy' | 'replacedBy' | 'metadata' | 'origin'>;

/** Returns the fields that depend on nothing but the row. */
export function ownFieldsOf(row: InstanceRow): OwnFields {
  const { id, address, port, ports, weight, zone, version, revision, status, health, mark: set } = row;
  const { registeredAtMs, healthReason, healthChangedAtMs, statusReason, statusChangedAtMs } = row;
  const endpoint = { id, address, port, ports, weight, zone, version, revision, status, health };
  const history = { registeredAtMs, healthReason, healthChangedAtMs, statusReason, statusChangedAtMs };
  const override = set
    ? { status: nameOf(set.status), reason: set.reason, by: set.operatorName, atMs: set.setAtMs }
    : undefined;
  const weightOverride = row.weightOverride
    ? { ownWeight: row.weightOverride.ownWeight, by: row.weightOverride.operatorName, atMs: row.weightOverride.setAtMs }
    : undefined;
  const ownStatus = override ? nameOf(row.ownStatus) : status;
  return {
    ...endpoint,
    ...causeOf(row),
    ...history,
    mark: override,
    ownStatus,
    weightOverride,
  } satisfies AllFields<OwnFields>;
}

function nameOf(status: number): StatusName {
  return statusName(status) ?? defaultStatus;
}

export function changedAtMs(row: InstanceRow): number {
  return Math.max(row.registeredAtMs, row.statusChangedAtMs, row.healthChangedAtMs);
}

/** Returns the instance's most recent event: a registration, a status change or a health change. */
export function lastEventOf(row: InstanceRow): InstanceEvent {
  const {
    revision,
    status,
    health,
    version,
    mark: override,
    registeredAtMs,
    statusChangedAtMs,
    statusReason,
    healthReason,
  } = row;
  const atMs = changedAtMs(row);
  const event = { revision, atMs, status, health, version };
  if (atMs === registeredAtMs) return { ...event, what: 'registered', reason: '' };
  if (atMs !== statusChangedAtMs) return { ...event, what: 'health', reason: healthReason };
  return {
    ...event,
    what: 'status',
    reason: statusReason,
    by: override && nameOf(override.status) === status ? override.operatorName : undefined,
  };
}
