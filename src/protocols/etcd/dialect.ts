import { limits } from '../../base/limits.js';
import type { Dialect } from '../../server/call/dialect.js';
import { leaseService } from '../../wire/proto/gen/etcd.js';
import { etcdError, etcdStatusOf } from './errors.js';

/** etcd passes these on to its leader, outside the log: when it has waited for one in vain, it says so. */
const askedOfTheLeader = [leaseService.leaseTimeToLive.path, leaseService.leaseKeepAlive.path];

/**
 * etcd puts no bound on answers (its clients take what comes), and by default lets a request wait five seconds and two election timeouts of one second.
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
