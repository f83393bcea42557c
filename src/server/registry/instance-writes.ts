/** Helpers for the instances that a RecordTxn registers, updates and deregisters. */

import { isDeepStrictEqual } from 'node:util';
import type { Key } from '../../base/ids.js';
import { type JsonObject, objectBytes, parseObject } from '../../base/json/json-object.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { withInitialState, withResults } from '../../core/machine/registry/instance-json.js';
import { parseStatusOverride } from '../../core/machine/registry/instance-status-json.js';
import { parseWeightOverride } from '../../core/machine/registry/instance-weight-json.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { InstanceWrite } from '../../core/machine/types.js';
import type { InstanceFields } from '../../core/model/instance.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { parseInstanceKey, statusOverrideKey, weightKey } from '../../core/model/registry-keys.js';

/**
 * Returns the record that the state machine would store for this write, computed with the state machine's own
 * functions. Returns undefined for a deregistration.
 */
export function resultOfWrite(
  machine: StateMachine,
  { action, key, json, atMs }: InstanceWrite,
): Uint8Array | undefined {
  if (action === 'deregister') return undefined;
  const known = storedInstance(machine, key);
  const { namespace = '', service = '' } = parseInstanceKey(key) ?? {};
  const serviceChecks = machine.service(namespace, service)?.settings.checked ?? false;
  const context = { serviceChecks, level: machine.level };
  const instance = parseObject(json);
  if (action === 'update') return withResults(instance ?? {}, known, context, atMs);
  if (!instance) return json;
  const overrideRecord = currentVersion(machine, statusOverrideKey(key));
  const weight = currentVersion(machine, weightKey(key));
  return withInitialState(instance, known, {
    ...context,
    mark: overrideRecord && parseStatusOverride(overrideRecord.value),
    weightOverride: weight && parseWeightOverride(weight.value),
    formerLeases: [],
  });
}

/** Returns true if the write would change only the registration time. Skipping it avoids waking watchers. */
export function isRedundant(machine: StateMachine, write: InstanceWrite): boolean {
  const known = storedInstance(machine, write.key);
  const given = parseObject(write.json);
  if (!known || !given) return false;
  const result = resultOfWrite(machine, {
    ...write,
    json: objectBytes(given, { registeredAtMs: known.registeredAtMs }),
  });
  return result !== undefined && isDeepStrictEqual(parseObject(result), known);
}

/** Returns an instance's record with these fields replaced, and all others as they are stored. */
export function withFields({ value }: KeyVersion, ...changes: readonly InstanceFields[]): Uint8Array {
  return objectBytes(parseObject(value) ?? {}, ...changes);
}

function storedInstance(machine: StateMachine, key: Key): JsonObject | undefined {
  const version = currentVersion(machine, key);
  return version && parseObject(version.value);
}
