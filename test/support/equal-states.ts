import { expect } from 'vitest';
import type { TestCluster } from './cluster.js';
import { until } from './until.js';

/** Waits until all members have applied the same index, then compares their state hashes. */
export async function expectEqualStates(cluster: TestCluster, deadlineMs?: number): Promise<void> {
  const clients = cluster.members.map(({ name }) => cluster.client(name));
  const states = await until(
    'all members have applied the same index',
    async () => {
      const statuses = Promise.all(clients.map((client) => client.cluster.status({ withStateHash: true })));
      const found = await statuses.catch((error) => {
        // The member that a test has just started may not be listening yet.
        if (error.reason !== 'UNREACHABLE') throw error;
      });
      if (!found) return undefined;
      const indexes = new Set(found.map(({ stateHashIndex }) => stateHashIndex));
      return indexes.size === 1 && found.every(({ appliedIndex }) => indexes.has(appliedIndex)) ? found : undefined;
    },
    deadlineMs,
  );
  expect(new Set(states.map(({ stateHash }) => stateHash)).size).toBe(1);
}
