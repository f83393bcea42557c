import { limits } from '../../base/limits.js';
import { processMemory } from '../../base/memory/process-memory.js';
import type { Dialect } from '../../server/call/dialect.js';
import { leaseService } from '../../wire/proto/gen/etcd.js';
import { etcdError, etcdStatusOf } from './errors.js';

/**
 * etcd forwards these RPCs to its leader instead of through the log, and reports "no leader" if it times out waiting
 * for one.
 */
const leaderForwardedPaths = [leaseService.leaseTimeToLive.path, leaseService.leaseKeepAlive.path];

/**
 * etcd-specific request handling. etcd does not limit response size, and its default request timeout is five seconds
 * plus two one-second election timeouts.
 */
export const etcdDialect: Dialect = {
  statusOf: etcdStatusOf,
  mapError({ reason }, { path, replica }) {
    if (reason !== 'NO_QUORUM' || !leaderForwardedPaths.includes(path)) return undefined;
    return replica.status().leader === undefined ? etcdError('NoLeader') : undefined;
  },
  get maxResponseBytes() {
    return processMemory.budget('etcdResponseBytes');
  },
  waitMs: limits.etcdWaitMs,
};
