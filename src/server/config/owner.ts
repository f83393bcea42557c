import { revision } from '../../base/ids.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import {
  ADMIN_OWNER_ROOT,
  OWNER_ROOT,
  ownerRange,
  parseOwnerKey,
  type ResourceRef,
} from '../../core/model/ownership.js';
import { keysBelow } from '../paging/walk.js';

export const ownershipKeys = keysBelow(OWNER_ROOT).union(keysBelow(ADMIN_OWNER_ROOT));

/** Returns the directory that manages the resource with `quorate apply`. */
export function ownerOf(machine: StateMachine, resource: ResourceRef): string | undefined {
  const [key] = machine.keysAt({ ...ownerRange(resource), revision: revision(0), limit: 1 }).keys;
  return key && parseOwnerKey(key)?.directory;
}
