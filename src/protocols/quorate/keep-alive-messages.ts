import { need } from '../../core/model/grant.js';
import { instanceKey } from '../../core/model/registry-keys.js';
import { checkInstanceName, checkLease } from '../../core/model/validate.js';
import type { Access } from '../../server/call/access.js';
import { headerOf } from '../../server/call/header.js';
import type { KeepAliveMessages } from '../../server/grpc/keep-alive.js';
import { claimOf } from '../../server/registry/lease-claim.js';
import { type KeepAliveRequest, KeepAliveResponse } from '../../wire/proto/gen/quorate.js';
import { checkLockName, LockQueue } from './locks/queue.js';

export function nativeKeepAlive(
  call: Pick<Access, 'machine' | 'replica' | 'permissions'>,
): KeepAliveMessages<KeepAliveRequest> {
  return {
    leaseOf: ({ lease, instance, lock }) => {
      if (instance !== null) checkInstanceName(instance);
      if (lock !== '') checkLockName(lock, 'lock');
      return checkLease(lease);
    },
    encodeResponse: (lease, ttlMs, revision, { instance, lock }) => {
      const mayRead =
        instance !== null && call.permissions.allows(need.service('read', instance.namespace, instance.service));
      const claim = mayRead
        ? claimOf(call.machine, instanceKey(instance.namespace, instance.service, instance.id), lease)
        : undefined;
      const isGone = claim?.state === 'gone' || (lock !== '' && !new LockQueue(lock).has(call.machine, lease));
      return KeepAliveResponse.encode({
        header: headerOf(call.replica, revision),
        lease,
        ttlMs: isGone ? 0 : ttlMs,
        replaced: claim?.state === 'replaced',
        sharedEndpoint: claim?.sharedEndpoint,
      });
    },
  };
}
