/**
 * Compares the startup of a member with many keys. One side writes the data and the other gets a copy, so both start
 * from the same bytes.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Cluster, type StoreKind } from '../cluster/cluster.js';
import { fillWith, restartOf } from '../rows/million.js';
import { secondsSinceStart, usage } from '../usage.js';
import type { Comparison, Side } from './comparison.js';
import { inTurns } from './turns.js';

export interface StartRow {
  readonly name: string;
  readonly about: string;
  readonly keys: number;
  /** Whether the row runs only when named. */
  readonly onRequest: boolean;
}

export const startRows: readonly StartRow[] = [
  {
    name: 'start-100000-keys',
    about: 'startup of a member with 100,000 keys, until it serves a linearizable read',
    keys: 100_000,
    onRequest: false,
  },
  {
    name: 'start-million-keys',
    about: 'startup of a member with a million keys (runs only if named)',
    keys: 1_000_000,
    onRequest: true,
  },
];

/** Time for V8 to release the memory that only the startup needed. */
const calmMs = 1_000;

async function startOf(cluster: Cluster, keys: number): Promise<Side> {
  const [member] = cluster.members;
  if (!member) throw new Error('a cluster has a member');
  const latencyMs = await restartOf(cluster, member, keys);
  const cost = 1e6 * (await secondsSinceStart(cluster.pid(member)));
  await delay(calmMs);
  const { residentMiB: memoryMiB } = await usage(cluster.pid(member));
  await cluster.signal(member, 'SIGKILL');
  return { cost, latencyMs, memoryMiB };
}

/** Restarts both sides alternately until `isOver`, which is called before each pair. */
export async function compareStarts(
  [old, now]: readonly [StoreKind, StoreKind],
  keys: number,
  comparisons: readonly Comparison[],
  directory: string,
  isOver: () => boolean,
): Promise<void> {
  const first = await Cluster.start(old, directory, 1);
  let second: Cluster | undefined;
  try {
    await fillWith(keys, first);
    for (const member of first.members) await first.signal(member, 'SIGKILL');
    second = await first.copy(now);
    // Discard the first startup, which includes converting the other side's data and replaying the log's tail.
    for (const cluster of [first, second]) await startOf(cluster, keys);
    for await (const sample of inTurns(first, second, (cluster) => startOf(cluster, keys), isOver))
      for (const { samples } of comparisons) samples.push(sample);
  } finally {
    await first.stop();
    await second?.stop();
  }
}
