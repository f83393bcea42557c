/** `npm run example:patroni`: a primary and a replica of PostgreSQL on a cluster of three, until Ctrl-C. */
import { leaderPid } from '../../test/protocols/etcd/store.js';
import { onCluster } from '../on-cluster.js';
import { Databases } from './databases.js';

const databases = new Databases();
await onCluster(databases, async (store, interrupted) => {
  console.log(`
pg-1 is the primary, and pg-2 follows it. In another terminal, ask which port takes writes:

  psql '${databases.url}' -c 'show port'

Ask again after each of these:

  kill -9 ${await leaderPid(store)}   # the store's leader: pg-1 stays the primary
  kill ${databases.servers[0]?.patroni.pid}   # pg-1: pg-2 takes over

Ctrl-C ends everything.`);
  await interrupted;
});
