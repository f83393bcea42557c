/**
 * Limits that users can hit, or that depend on each other (asserted at the end of this file). They are defined by
 * subject in `limits/`, and merged into one flat object so that a test can override any of them by name. A limit that
 * only one file needs is defined in that file. A small member scales the sizes of buffers and caches down, so read
 * those from `processMemory`.
 */
import { assert } from './assert.js';
import { apolloLimits } from './limits/apollo.js';
import { auditLimits } from './limits/audit.js';
import { authLimits } from './limits/auth.js';
import { changeLogLimits } from './limits/change-log.js';
import { clusterLimits } from './limits/cluster.js';
import { consulLimits } from './limits/consul.js';
import { consumerLimits } from './limits/consumer.js';
import { documentLimits } from './limits/document.js';
import { etcdLimits } from './limits/etcd.js';
import { eurekaLimits } from './limits/eureka.js';
import { nacosLimits } from './limits/nacos.js';
import { networkLimits } from './limits/network.js';
import { quotaLimits } from './limits/quota.js';
import { registryLimits } from './limits/registry.js';
import { releaseLimits } from './limits/release.js';
import { requestLimits } from './limits/request.js';
import { KiB } from './limits/units.js';
import { watchLimits } from './limits/watch.js';
import { webhookLimits } from './limits/webhook.js';
import { xdsLimits } from './limits/xds.js';
import { zookeeperLimits } from './limits/zookeeper.js';

export const limits = {
  ...requestLimits,
  ...documentLimits,
  ...releaseLimits,
  ...consumerLimits,
  ...registryLimits,
  ...watchLimits,
  ...clusterLimits,
  ...networkLimits,
  ...quotaLimits,
  ...authLimits,
  ...auditLimits,
  ...webhookLimits,
  ...changeLogLimits,
  ...etcdLimits,
  ...consulLimits,
  ...eurekaLimits,
  ...apolloLimits,
  ...zookeeperLimits,
  ...nacosLimits,
  ...xdsLimits,
} as const;

assert(
  limits.configValueBytes + 64 * KiB < limits.commandBytes,
  'a command must hold the largest config value and its labels',
);
assert(
  limits.bulkBytes + 3 * (limits.commentLength + limits.labelLength + limits.requestIdLength) < limits.commandBytes,
  'a command must hold the operations of a bulk write message and its labels',
);
/** The largest ZooKeeper request, with room for the encoding of a multi's operations. */
const largestCommandBytes = Math.max(limits.commandBytes, limits.zookeeperMaxRequestBytes + 512 * KiB);
assert(
  largestCommandBytes + limits.snapshotChunkBytes < limits.clientMessageBytes,
  'a client message must hold the largest command, and a snapshot chunk that ends with the largest value',
);
assert(largestCommandBytes < limits.zookeeperReplyBytes, 'every member must be able to serve the largest znode');
assert(
  Math.max(limits.watchPartBytes, limits.watchMessageBytes) + limits.commandBytes < limits.clientMessageBytes,
  'a client message must hold a watch message that exceeds its limit by one revision',
);
assert(
  limits.appendBytes + largestCommandBytes + limits.entryBytes < limits.peerMessageBytes,
  'a peer message must hold an append and one oversized entry',
);
assert(
  2 * (limits.forwardBytes + limits.appendBytes + largestCommandBytes) < limits.peerQueueBytes,
  'forwarded commands must leave room for Raft messages in the peer queue, even when they are resent',
);
assert(
  limits.bulkPackets * limits.bulkBytes < limits.queueBytes,
  "the unacknowledged messages of a bulk write stream must fit in its connection's queue",
);
assert(
  2 * limits.queueCommands <= limits.pendingCommands && 2 * limits.queueBytes <= limits.pendingBytes,
  'one connection must leave room for others',
);
assert(limits.logTailBytes > limits.inflightBytes, 'log entries in flight must fit in the in-memory log tail');
