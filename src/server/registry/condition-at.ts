import type { Key } from '../../base/ids.js';
import type { InstanceCondition } from '../../base/registry/condition.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { conditionOfInstance, instanceFromVersion } from '../../core/model/instance.js';

/** Returns the condition of the instance with this key, or undefined if it is not registered. */
export function conditionAt(machine: StateMachine, key: Key): InstanceCondition | undefined {
  const version = currentVersion(machine, key);
  return version && conditionOfInstance(instanceFromVersion(version));
}
