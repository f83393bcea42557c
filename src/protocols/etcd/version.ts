/**
 * The etcd version that Quorate emulates and reports to clients. It must be a plain x.y.z, because clients parse it as
 * numbers.
 */
export const etcdVersion = '3.7.4';
/** The version reported as etcd's cluster version and storage version. */
export const etcdClusterVersion = '3.7.0';
