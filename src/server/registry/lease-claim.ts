/** Tells the holder of a lease whether its instance is still registered. */

import type { Key, LeaseId } from '../../base/ids.js';
import { parseObject } from '../../base/json/json-object.js';
import { wallNow } from '../../base/wall-clock.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { formerLeases } from '../../core/machine/registry/instance-json.js';
import { isRestoredInstance } from '../../core/machine/registry/restored.js';
import { otherSharers } from '../../core/machine/registry/sharing.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { forkRevision } from '../../core/model/era.js';

export interface LeaseClaim {
  /** `own` includes a lease that shares the instance, and an expired one whose instance self-preservation retains. */
  readonly state: 'own' | 'replaced' | 'gone';
  /** The `address:port` of the registration that replaced it, if that one is shared. */
  readonly sharedEndpoint?: string;
}

export function claimOf(machine: StateMachine, key: Key, lease: LeaseId): LeaseClaim {
  if (mustRegisterAgain(machine, key, lease)) return { state: 'gone' };
  if (machine.leaseOf(key) === lease) return { state: 'own' };
  const version = currentVersion(machine, key);
  const instance = version && parseObject(version.value);
  if (!instance) return { state: 'gone' };
  if (instance.lease === lease) return { state: 'own' };
  if (instance.lease === undefined && otherSharers(instance).some((each) => each.lease === lease))
    return { state: 'own' };
  if (instance.shared !== true) return { state: 'replaced' };
  return { state: 'replaced', sharedEndpoint: `${instance.address}:${instance.port ?? 0}` };
}

/** After a restore, only the owner knows an instance's latest data. A superseded registration stays superseded. */
function mustRegisterAgain(machine: StateMachine, key: Key, lease: LeaseId): boolean {
  const { era } = machine;
  const version = forkRevision(era) > 0 ? currentVersion(machine, key) : undefined;
  if (!version || !isRestoredInstance(era, version, wallNow())) return false;
  return !formerLeases(parseObject(version.value)).includes(lease);
}
