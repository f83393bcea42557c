import { limits } from '../../base/limits.js';
import type { Dialect } from '../../server/call/dialect.js';
import { leaseService } from '../../wire/proto/gen/etcd.js';
import { etcdError, etcdStatusOf } from './errors.js';

/**
 * etcd forwards these RPCs to its leader instead of through the log, and reports "no leader" if it times out waiting
 * for one.
 */
const askedOfTheLeader = [leaseService.leaseTimeToLive.path, leaseService.leaseKeepAlive.path];

/**
 * etcd-specific request handling. etcd does not limit response size, and its default request timeout is five seconds
 * plus two one-second election timeouts.
 */
export const etcdDialect: Dialect = {
  statusOf: etcdStatusOf,
  refusalFor({ reason }, { path, replica }) {
    if (reason !== 'NO_QUORUM' || !askedOfTheLeader.includes(path)) return undefined;
    return replica.status().leader === undefined ? etcdError('NoLeader') : undefined;
  },
  answerBytes: limits.etcdAnswerBytes,
  waitMs: limits.etcdWaitMs,
};
