/** Builds the pinned etcd and etcdctl ahead of the comparisons, and prints their paths. */
import { buildEtcd, buildEtcdctl } from '../../../support/etcd-programs.js';

console.log(buildEtcd());
console.log(buildEtcdctl());
