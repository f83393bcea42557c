/** `npm run example:kubernetes`: an API server on a cluster of three, until Ctrl-C. */
import { leaderPid } from '../../test/protocols/etcd/store.js';
import { onCluster } from '../on-cluster.js';
import { ApiServer } from './api-server.js';

const server = new ApiServer();
await onCluster(server, async (store, interrupted) => {
  console.log(`
The API server is ready. In another terminal:

  export KUBECONFIG=${server.kubeconfig}
  kubectl create configmap before
  kill -9 ${await leaderPid(store)}   # the store's leader
  kubectl create configmap after
  kubectl get configmaps

Ctrl-C ends everything.`);
  await interrupted;
});
