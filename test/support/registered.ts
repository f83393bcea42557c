/** Writes instances directly into a fake member's state, without an RPC. */

import { NO_LEASE } from '../../src/base/ids.js';
import { instanceJson } from '../../src/core/model/instance.js';
import { Instance, type InstanceIn } from '../../src/wire/proto/gen/quorate.js';
import type { FakeReplica } from './fake-replica.js';

const named = { namespace: 'prod', service: 'compute', id: 'i1', address: '10.0.0.1', port: 5_000 };

/** Registers an instance (default: prod/compute/i1) on a new lease. */
export function register(
  replica: FakeReplica,
  change: InstanceIn = {},
  extra?: Parameters<typeof instanceJson>[2],
  ttlMs = 60_000,
): void {
  const instance = Instance.decode(Instance.encode({ ...named, ...change }));
  const { namespace, service, id } = instance;
  replica.apply({
    kind: 'register',
    namespace,
    service,
    instance: id,
    json: instanceJson(instance, 1_700_000_000_000, extra),
    lease: NO_LEASE,
    ttlMs,
  });
}

export function deregister(replica: FakeReplica, id = 'i1', service = 'compute', namespace = 'prod'): void {
  replica.apply({ kind: 'deregister', namespace, service, instance: id, lease: NO_LEASE });
}
