import { connect } from '../../../src/client/index.js';
import { TestCluster } from '../../support/cluster.js';
import { Java } from './java.js';
import { Rest } from './rest.js';

const password = 'not-a-secret';

/** Starts a cluster with authentication enabled and a user `app` with these grants, and builds the Java programs. */
export async function startFixture(grants: readonly string[], settings = '') {
  await Java.build();
  const cluster = await TestCluster.start({ settings, timers: 'default' });
  try {
    const { auth } = cluster.client();
    await auth.addRole('app', grants);
    await auth.addUser('app', { password, roles: ['app'] });
    await auth.enable('root', password);
    const { session } = await auth.login('root', password);
    const root = connect({ endpoints: cluster.endpoints, token: session });
    const java = new Java(cluster.directory);
    const running = () => cluster.members.find(({ name }) => cluster.isRunning(name))?.client;
    return {
      cluster,
      root,
      java,
      urls: cluster.endpoints.map((address) => `http://app:${password}@${address}/eureka/`),
      rest: () => new Rest(`http://${running()}/eureka/`, { authorization: `Bearer ${session}` }),
      native: (id: string) => root.registry.grant({ ...db(id), address: '127.0.0.1', port: 2 }, { ttlMs: 3_600_000 }),
      async killLeader(): Promise<string> {
        const { leaderName } = await root.cluster.status();
        await cluster.kill(leaderName);
        return leaderName;
      },
      async clear(): Promise<void> {
        await java.endAll();
        await root.close();
        await cluster.stop();
      },
    };
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}

export type EurekaFixture = Awaited<ReturnType<typeof startFixture>>;

export const db = (id: string) => ({ namespace: 'default', service: 'db', id });
