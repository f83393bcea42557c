/** How a member with many keys starts. Both sides start from the same bytes: one writes the data, and the other gets a copy. */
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
  /** Only if it is asked for. */
  readonly onRequest: boolean;
}

export const startRows: readonly StartRow[] = [
  {
    name: 'start-100000-keys',
    about: 'the start of a member with 100,000 keys, up to its first answer to a linearizable read',
    keys: 100_000,
    onRequest: false,
  },
  {
    name: 'start-million-keys',
    about: 'the same with a million keys: only if it is named',
    keys: 1_000_000,
    onRequest: true,
  },
];

/** Until the engine has given back what only the start needed. */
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

/** Starts both in turns until `isOver`, which is asked after each pair. */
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
    // What a side makes of the data of the other one, and of the end of the log, belongs to the first start.
    for (const cluster of [first, second]) await startOf(cluster, keys);
    for await (const sample of inTurns(first, second, (cluster) => startOf(cluster, keys), isOver))
      for (const { samples } of comparisons) samples.push(sample);
  } finally {
    await first.stop();
    await second?.stop();
  }
}
