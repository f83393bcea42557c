/** Computes load balancing for HTTP clients, so that they need not implement the rules of base/registry/traffic.ts. */

import type { AllFields } from '../../../base/all-fields.js';
import type { AssignedField } from '../../../base/registry/assigned-field.js';
import { defaultBalancingPolicy, isBalancingPolicyName } from '../../../base/registry/balancing-policy.js';
import {
  balancingZoneOf,
  mainAddressOf,
  newestPerAddress,
  preferred,
  splitByVersion,
  trafficShares,
} from '../../../base/registry/traffic.js';
import { isUsable } from '../../../core/model/instance.js';
import { healthName, statusName } from '../../../core/model/instance-status.js';
import type { ResolvedSettings } from '../../../core/model/service-settings.js';
import { rowOf } from '../../../server/registry/instance-row.js';
import type { Endpoint } from '../../../wire/http/services.js';
import type { Instance } from '../../../wire/proto/gen/quorate.js';

export function endpointOf(instance: Instance): Record<keyof Endpoint | 'usable', unknown> {
  const { id, address, port, ports, weight, zone, version, metadata, status, health } = instance;
  const names = { status: statusName(status), health: healthName(health), usable: isUsable(instance) };
  return {
    id,
    address,
    port,
    ports,
    weight,
    zone,
    version,
    metadata,
    ...names,
    origin: instance.origin ?? undefined,
  } satisfies AllFields<Instance, AssignedField | 'namespace' | 'service' | 'checks' | 'protocolFields'>;
}

/** Yields the instances that get the requests of a caller in `zone`. Instances without a main port get none. */
export function* balancedList(
  instances: readonly Instance[],
  { policy, routing }: ResolvedSettings,
  zone: string,
): Generator<object> {
  const { chosen } = preferred(
    instances.map((instance) => ({ ...rowOf(instance), zone: balancingZoneOf(instance), instance })),
  );
  const newest = newestPerAddress(chosen, mainAddressOf);
  const groups = splitByVersion([...newest.values()], routing?.split ?? []);
  const shares = trafficShares(groups, zone, isBalancingPolicyName(policy) ? policy : defaultBalancingPolicy);
  for (const { instance: row, share, standby } of shares) yield { ...endpointOf(row.instance), share, standby };
}
