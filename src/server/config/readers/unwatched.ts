/** Finds the readers that would get a release's value without canary analysis watching them. */
import { revision } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { namespacePrefix } from '../../../core/model/registry-keys.js';
import type { Access } from '../../call/access.js';
import type { Planned } from '../../releases/plan.js';
import { clusterReaders } from './cluster-readers.js';
import type { Reader } from './local-readers.js';

export async function unwatchedReaders(call: Access, namespace: string, { keys, plan }: Planned): Promise<Reader[]> {
  const { readers } = await clusterReaders(call.replica, { namespace, keys });
  const bakes = plan.steps.some(({ bake }) => bake);
  return readers
    .filter(
      (each) => each.kind === 'anonymous' || (each.kind === 'sync' && !(bakes && hasInstances(call.machine, each))),
    )
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** The bake step can watch the programs behind a sync only if they are registered. */
export function hasInstances(machine: StateMachine, { servesNamespace }: Reader): boolean {
  if (!servesNamespace) return false;
  const range = prefixRange(namespacePrefix(servesNamespace));
  return machine.keysAt({ ...range, revision: revision(0), limit: 1 }).keys.length > 0;
}
