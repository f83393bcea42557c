import { expect } from 'vitest';
import type { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';
import { Workload } from '../support/workload.js';

/** Runs fifty writers through the followers while something happens to the leader, and checks their writes. */
export async function writeWhile(
  cluster: TestCluster,
  happens: (leader: string) => Promise<unknown>,
): Promise<Workload> {
  const leader = await cluster.leader();
  const clients = cluster.others(leader).map((name) => cluster.client(name));
  const load = new Workload(clients, 50);
  try {
    await until('writes flow', () => load.acknowledged > 500);
    await happens(leader);
    const before = load.acknowledged;
    await until('writes flow again', () => load.acknowledged > before + 500);
  } finally {
    await load.stop();
  }
  expect(await load.violations(cluster.client(...cluster.others(leader)))).toEqual([]);
  return load;
}
