/** Our cluster as a server to compare: its first member is asked. */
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
    // Members write before they answer.
    settled: () => Promise.resolve(),
    stop: () => cluster.stop(),
  };
}
