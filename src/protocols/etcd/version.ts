/** The etcd whose API and behaviour this is: what clients see that choose by version. Always plain x.y.z: clients take it apart as numbers. */
export const etcdVersion = '3.7.4';
/** The version that a cluster of such members agrees on, and that it gives for its storage. */
export const etcdClusterVersion = '3.7.0';
