/** `npm run example:kubernetes`: runs an API server on a three-member cluster until Ctrl-C. */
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

Press Ctrl-C to stop everything.`);
  await interrupted;
});
