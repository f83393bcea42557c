import type { LeaseId } from '../../base/ids.js';
import { current } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { need } from '../../core/model/grant.js';
import { instanceFromVersion } from '../../core/model/instance.js';
import { instanceKey } from '../../core/model/registry-keys.js';
import { checkInstanceName, checkLease } from '../../core/model/validate.js';
import type { Access } from '../../server/call/access.js';
import { headerOf } from '../../server/call/header.js';
import type { KeepAliveMessages } from '../../server/grpc/keep-alive.js';
import { type InstanceRef, type KeepAliveRequest, KeepAliveResponse } from '../../wire/proto/gen/quorate.js';

export function nativeKeepAlive(
  call: Pick<Access, 'machine' | 'replica' | 'rights'>,
): KeepAliveMessages<KeepAliveRequest> {
  return {
    leaseOf: ({ lease, instance }) => {
      if (instance !== null) checkInstanceName(instance);
      return checkLease(lease);
    },
    encodeResponse: (lease, ttlMs, revision, { instance }) => {
      const mayRead =
        instance !== null && call.rights.allows(need.service('read', instance.namespace, instance.service));
      const owner = mayRead ? ownerOf(call.machine, instance) : lease;
      return KeepAliveResponse.encode({
        header: headerOf(call.replica, revision),
        lease,
        ttlMs: owner === undefined ? 0 : ttlMs,
        replaced: owner !== undefined && owner !== lease,
      });
    },
  };
}

/**
 * Returns the lease of the instance's latest registration, even if that lease has expired and self-preservation retains
 * the instance. Returns undefined if the instance is not registered.
 */
function ownerOf(machine: StateMachine, { namespace, service, id }: InstanceRef): LeaseId | undefined {
  const key = instanceKey(namespace, service, id);
  const lease = machine.leaseOf(key);
  if (lease === undefined || machine.isClientLease(lease)) return lease;
  const version = current(machine, key);
  return version && (instanceFromVersion(version).lease as LeaseId);
}
