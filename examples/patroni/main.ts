/** `npm run example:patroni`: runs a PostgreSQL primary and replica on a three-member cluster until Ctrl-C. */
import { leaderPid } from '../../test/protocols/etcd/store.js';
import { onCluster } from '../on-cluster.js';
import { Databases } from './databases.js';

const databases = new Databases();
await onCluster(databases, async (store, interrupted) => {
  console.log(`
pg-1 is the primary, and pg-2 is its replica. In another terminal, check which port accepts writes:

  psql '${databases.url}' -c 'show port'

Check again after each of these commands:

  kill -9 ${await leaderPid(store)}   # the store's leader: pg-1 stays the primary
  kill ${databases.servers[0]?.patroni.pid}   # pg-1: pg-2 takes over

Press Ctrl-C to stop everything.`);
  await interrupted;
});
