/**
 * Detects outside changes to the resources other than documents. They have no history, so each one's ownership record
 * holds a digest of the state that the last apply left.
 */
import type { OwnedResource, ResourceRef } from '../../core/model/ownership.js';
import { type Change, fingerprintOf, idOf } from './change.js';
import type { Cluster } from './cluster.js';
import type { PlanContext } from './documents/context.js';
import { reportOverwrite } from './documents/outside-edits.js';
import { resourceKinds } from './kinds/all.js';
import { readResources } from './resource-changes.js';
import { masked, SecretValue } from './secret-value.js';

export type Claim = Omit<OwnedResource, 'directory'>;

/** Stands for a resource that an apply has started to change. It has a digest's size, so quotas treat both alike. */
const unknownDigest = '-'.repeat(16);
const driftNote = 'overwrites a change from outside the directory, whose author "quorate audit" shows';

/**
 * @param existing the declared resources' current values, by ID
 * @returns the changes with notes, and the resources whose digests must be recorded after them
 */
export function withDrift(
  context: PlanContext,
  existing: ReadonlyMap<string, object>,
  changes: readonly Change[],
): { changes: Change[]; unrecorded: ResourceRef[] } {
  const { directory, state } = context;
  const own = state.resources.filter((each) => each.directory === directory.name);
  const recorded = new Map(own.map((each) => [idOf(each), each.digest]));
  const differs = (id: string) => recorded.get(id) !== digestOf(existing.get(id));
  const noted = changes.map((change) => {
    const id = idOf(change);
    if (!recorded.get(id) || recorded.get(id) === unknownDigest || !differs(id)) return change;
    // The cluster itself pauses a webhook that fails, which must not hold up deployments.
    if (change.kind !== 'webhook') reportOverwrite(context, change, driftNote);
    return { ...change, notes: [driftNote, ...change.notes] };
  });
  const changed = new Map(changes.map((each) => [idOf(each), each]));
  // A pruned resource stays owned while a release is pending, and its absence is then the directory's own doing.
  const pruned = own.filter((each) => changed.get(idOf(each))?.action === 'delete');
  const unrecorded = [...directory.resources(), ...pruned].filter((each) => {
    const change = changed.get(idOf(each));
    return each.kind !== 'document' && (change ? !change.deferred : differs(idOf(each)));
  });
  return { changes: noted, unrecorded };
}

/** An interrupted apply can leave a resource half changed, which the next one must not take for someone else's work. */
export function asChanging(resources: readonly ResourceRef[]): Claim[] {
  return resources.map(({ kind, name }) => ({ kind, name, digest: unknownDigest }));
}

export async function asStored(cluster: Cluster, resources: readonly ResourceRef[]): Promise<Claim[]> {
  const claims: Claim[] = [];
  for (const kind of resourceKinds) {
    const names = resources.filter((each) => each.kind === kind.kind).map(({ name }) => name);
    const values = await readResources(cluster, kind, names);
    for (const name of names) claims.push({ kind: kind.kind, name, digest: digestOf(values.get(name)) });
  }
  return claims;
}

/** Leaves out the fields that are secrets, because users set their own passwords. */
function digestOf(value: object | undefined): string {
  const fields = value && Object.entries(value).filter(([, each]) => !(each instanceof SecretValue));
  return fingerprintOf(fields && masked(Object.fromEntries(fields)).plain).slice(0, unknownDigest.length);
}
