/** Starts a Quorate cluster for a comparison. */
import { TestCluster } from '../../support/cluster.js';
import type { Store } from './store.js';

/** Uses the default Raft timers, because they determine the minimum lease TTL. */
export async function startQuorate(members: number, settings = ''): Promise<Store> {
  const cluster = await TestCluster.start({ members, settings, timers: 'default' });
  return {
    name: 'quorate',
    endpoints: cluster.endpoints,
    pids: cluster.members.map(({ name }) => cluster.pid(name)),
    get output() {
      return cluster.started.map((name) => cluster.output(name)).join('');
    },
    stop: () => cluster.stop(),
  };
}
