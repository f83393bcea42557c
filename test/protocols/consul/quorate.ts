/** Starts a Quorate cluster for a comparison. Requests go to its first member. */
import { TestCluster } from '../../support/cluster.js';
import type { Server } from './server.js';

export async function startQuorate(members: number): Promise<Server> {
  return serverOf(await TestCluster.start({ members, timers: 'default' }));
}

export function serverOf(cluster: TestCluster): Server {
  return {
    name: 'quorate',
    url: `http://${cluster.members[0]?.client}`,
    get output() {
      return cluster.started.map((name) => cluster.output(name)).join('');
    },
    // Members commit a write before they respond.
    settled: () => Promise.resolve(),
    stop: () => cluster.stop(),
  };
}
