/** Splits document changes into requests. A layer and its dependents stay together wherever the cluster allows it. */

import { breathe } from '../../../base/async/concurrently.js';
import { fitsInBatch, packed, type Weight } from '../../../base/collections/batches.js';
import { groupBy } from '../../../base/collections/group-by.js';
import type { Pending } from '../change.js';
import { namespaceOf } from '../kinds/names.js';
import type { DocumentChange } from './compare.js';
import type { DocumentContext } from './context.js';
import { addsLayers, checkReleasable, isImmediate, type Route, routeOf } from './route.js';

export interface Batch {
  readonly changes: readonly DocumentChange[];
  readonly route: Route;
  /** A batch depends only on batches with a lower number. */
  readonly wave: number;
  /** True if it depends on a release or proposal, and so cannot be submitted yet. */
  readonly deferred: boolean;
}

export async function batchesOf(context: DocumentContext, pending: ReadonlyMap<string, Pending>): Promise<Batch[]> {
  const parts: (Batch & Weight)[] = [];
  for (const group of context.graph.groups()) {
    await breathe();
    const changes = inLayerOrder(
      context,
      group.filter(({ name }) => !pending.has(name)),
    );
    if (changes.length === 0) continue;
    const related = [
      ...context.graph.withDependents(group.map(({ name }) => name)),
      ...changes.flatMap(({ desired }) => desired?.layers ?? []),
    ];
    let deferred = related.some((name) => pending.has(name));
    for (const [wave, part] of (await split(context, changes)).entries()) {
      const route = await routeOf(context, part);
      await checkReleasable(context, part);
      parts.push({ changes: part, route, wave, deferred, ...(await weightOf(context, part)) });
      deferred ||= !isImmediate(route);
    }
  }
  // Only a plain publication can span namespaces.
  const keyOf = ({ wave, deferred, route, changes }: Batch) =>
    JSON.stringify([wave, deferred, route, isPlain(route) ? '' : namespaceOf(changes[0]?.name ?? '')]);
  const batches = [...groupBy(parts, keyOf).values()]
    .flatMap((alike) => packed(alike, (weight) => weight))
    .flatMap(([first, ...rest]) =>
      first ? { ...first, changes: [first, ...rest].flatMap(({ changes }) => changes) } : [],
    )
    .sort((a, b) => a.wave - b.wave || Number(isImmediate(b.route)) - Number(isImmediate(a.route)));
  const hasPendingWrite = [...pending.keys()].some((name) => context.graph.changes.get(name)?.desired);
  return withDeletionsLast(batches, hasPendingWrite);
}

/** A deletion may be one half of a move, so it takes effect together with the other changes, or after them. */
function withDeletionsLast(batches: readonly Batch[], hasPendingWrite: boolean): Batch[] {
  const writes = ({ changes }: Batch) => changes.some(({ desired }) => desired);
  const slow = batches.filter((batch) => writes(batch) && (batch.deferred || !isImmediate(batch.route)));
  const parts = batches.flatMap((batch) => {
    if (!hasPendingWrite && slow.every((each) => each === batch)) return batch;
    return [
      { ...batch, changes: batch.changes.filter(({ desired }) => desired) },
      { ...batch, changes: batch.changes.filter(({ desired }) => !desired), deferred: true },
    ].filter(({ changes }) => changes.length > 0);
  });
  return parts.toSorted((a, b) => Number(writes(b)) - Number(writes(a)));
}

function isPlain(route: Route): boolean {
  return isImmediate(route) && !route.override;
}

/** Layers come before their dependents. Deletions come last, in the opposite order. */
function inLayerOrder({ graph, results }: DocumentContext, changes: readonly DocumentChange[]): DocumentChange[] {
  const rank = (change: DocumentChange) =>
    change.desired
      ? 2 * results.depthOf(change.name) + Number(addsLayers(change))
      : 1_000 + graph.withDependents([change.name]).size;
  return changes.toSorted((a, b) => rank(a) - rank(b));
}

/** Splits related changes into as few parts as possible, to be submitted in order. */
async function split(context: DocumentContext, changes: readonly DocumentChange[]): Promise<DocumentChange[][]> {
  if (changes.length === 1) return [[...changes]];
  const routes = await Promise.all(changes.map((change) => routeOf(context, [change])));
  const oneNamespace = !routes.every(isPlain);
  const hasRelease = routes.some(({ rollout }) => rollout);
  const canJoin = (a: DocumentChange, b: DocumentChange) =>
    (!oneNamespace || namespaceOf(a.name) === namespaceOf(b.name)) && (!hasRelease || addsLayers(a) === addsLayers(b));
  const parts: DocumentChange[][] = [];
  for (const change of changes) {
    const last = parts.at(-1);
    if (last?.[0] && canJoin(last[0], change) && fitsInBatch(await weightOf(context, [...last, change])))
      last.push(change);
    else parts.push([change]);
  }
  return parts;
}

/** Counts the dependents that the cluster merges again, and the own values that it stores beside each merged value. */
async function weightOf({ graph, results }: DocumentContext, changes: readonly DocumentChange[]): Promise<Weight> {
  const affected = graph.withDependents(changes.map(({ name }) => name));
  let bytes = 0;
  for (const name of affected) {
    const size = (await results.of(name))?.value.length ?? 0;
    const own = graph.layersAfter(name).length > 0 ? (graph.changes.get(name)?.desired?.value?.length ?? size) : 0;
    bytes += name.length + size + own;
  }
  return { documents: affected.size, bytes };
}
