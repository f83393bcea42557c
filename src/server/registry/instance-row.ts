import type { AllFields } from '../../base/all-fields.js';
import { conditionOf, type InstanceCondition } from '../../base/registry/condition.js';
import {
  defaultHealth,
  defaultStatus,
  type HealthName,
  healthName,
  type StatusName,
  statusName,
} from '../../core/model/instance-status.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { Instance } from '../../wire/proto/gen/quorate.js';
import { readInstance } from './stored-instance.js';

/** An instance in the service index. It lacks metadata, checks and protocol-specific fields, which can be large. */
export interface InstanceRow
  extends Readonly<
    Omit<Instance, 'metadata' | 'protocolFields' | 'checks' | 'lease' | 'ownStatusReason' | 'status' | 'health'>
  > {
  readonly status: StatusName;
  readonly health: HealthName;
  readonly condition: InstanceCondition;
}

const noPorts = Object.freeze({});

/** @param name the service's name, whose strings all its rows share */
export function rowOf(instance: Instance, name: Pick<Instance, 'namespace' | 'service'> = instance): InstanceRow {
  const { ports, mark } = instance;
  const status = statusName(instance.status) ?? defaultStatus;
  const health = healthName(instance.health) ?? defaultHealth;
  // A literal without a spread keeps all fields inside the object.
  return {
    namespace: name.namespace,
    service: name.service,
    id: instance.id,
    address: instance.address,
    port: instance.port,
    ports: Object.keys(ports).length > 0 ? ports : noPorts,
    weight: instance.weight,
    weightOverride: instance.weightOverride,
    zone: instance.zone,
    version: instance.version,
    origin: instance.origin,
    condition: conditionOf({ status, health, mark }),
    status,
    ownStatus: instance.ownStatus,
    mark,
    health,
    neverPassed: instance.neverPassed,
    statusReason: instance.statusReason,
    healthReason: instance.healthReason,
    registeredAtMs: instance.registeredAtMs,
    statusChangedAtMs: instance.statusChangedAtMs,
    healthChangedAtMs: instance.healthChangedAtMs,
    createRevision: instance.createRevision,
    revision: instance.revision,
  } satisfies AllFields<InstanceRow>;
}

export function readRow(version: KeyVersion): InstanceRow {
  return rowOf(readInstance(version));
}

/** Returns a function that derives a value from a row once. An instance gets a new row with every change. */
export function perRow<Value extends object>(derive: (row: InstanceRow) => Value): (row: InstanceRow) => Value {
  const values = new WeakMap<InstanceRow, Value>();
  return (row) => {
    let value = values.get(row);
    if (!value) {
      value = derive(row);
      values.set(row, value);
    }
    return value;
  };
}
