/** A small set of names, so that random calls often collide. All hosts and nodes use the same IDs. */
import type { Dice } from '../../../etcd/fuzz/dice.js';

export const serviceNames = ['api', 'web'];
export const serviceIds = ['i1', 'i2', 'i3'];
/** Check IDs that any service, or the node, may take. */
export const sharedCheckIds = ['c1', 'c2'];
/** Nodes without an agent. An agent would undo what others write to its node in the catalog. */
export const externalNodes = ['r-node', 'r-other'];
export const statuses = ['passing', 'warning', 'critical'];

export function usualName(id: string): string {
  return id === 'i2' ? 'api' : 'web';
}

/** Picks a check status, usually one that a session can depend on. */
export function initialStatus(dice: Dice): string {
  return dice.pick(['passing', 'passing', ...statuses]);
}

/** The optional fields of a service, in the agent's API and the catalog's. */
export function serviceFields(dice: Dice): object {
  const tag = () => dice.pick(['a', 'b', 'c']);
  return {
    ...(dice.chance(0.5) && { Port: dice.below(3) }),
    // Never empty: Consul raises the index when `[]` becomes absent, although no response changes.
    ...(dice.chance(0.4) && { Tags: [tag(), ...dice.list(1, tag)] }),
    ...(dice.chance(0.3) && { Address: dice.pick(['192.0.2.9', 'host.example']) }),
    ...(dice.chance(0.3) && { Meta: { k: dice.pick(['1', '2']) } }),
    ...(dice.chance(0.15) && { Weights: { Passing: 1 + dice.below(3), Warning: dice.below(2) } }),
  };
}
