/** Compares how long writes pause when the leader is killed, alternating between the two sides' clusters. */
import { Cluster, type StoreKind } from '../cluster/cluster.js';
import { failOver } from '../rows/failover.js';
import type { Comparison, Side } from './comparison.js';
import { fill } from './round.js';
import { inTurns } from './turns.js';

export const failoverRow = {
  name: 'failover',
  about: 'time from kill -9 of the leader until a write sent after it is acknowledged (runs only if named)',
  onRequest: true,
} as const;

async function pauseOf(cluster: Cluster): Promise<Side> {
  return { latencyMs: await failOver(cluster) };
}

/**
 * Each kill replaces a process, so each pair of kills is an independent sample. `isOver` is called before each pair.
 */
export async function compareFailovers(
  [oldKind, newKind]: readonly [StoreKind, StoreKind],
  { samples }: Comparison,
  directory: string,
  isOver: () => boolean,
): Promise<void> {
  const old = await Cluster.start(oldKind, directory);
  let now: Cluster | undefined;
  try {
    now = await Cluster.start(newKind, directory);
    for (const cluster of [old, now]) await fill(cluster);
    for await (const sample of inTurns(old, now, pauseOf, isOver)) samples.push(sample);
  } finally {
    await old.stop();
    await now?.stop();
  }
}
