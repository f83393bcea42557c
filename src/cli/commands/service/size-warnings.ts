/** Warnings about thresholds that a service is too small for. They are not errors, because the service may grow. */
import { conditionOf } from '../../../base/registry/condition.js';
import { mainAddressOf } from '../../../base/registry/traffic.js';
import type { Instance, ServiceInfo } from '../../../client/index.js';
import { counted } from '../../../terminal/output/table.js';

export function minUsableWarning(
  { namespace, name, minUsable = 0 }: ServiceInfo,
  instances: readonly Instance[],
): string | undefined {
  // As in the cluster's own check, SUSPECT instances do not count, and those with the same address count once.
  const serving = instances.filter((each) => conditionOf(each) === 'serving');
  const usable = new Set(serving.map((each) => mainAddressOf(each) ?? each.id)).size;
  if (usable > minUsable) return undefined;
  return `${namespace}/${name} has ${counted(usable, 'usable instance')} and a minimum of ${minUsable}, so drains and status overrides need --force until it has ${minUsable + 1}`;
}

export function selfPreservationWarning(
  { namespace, name, guard }: ServiceInfo,
  { length }: readonly Instance[],
): string | undefined {
  if (guard.off || length >= guard.atLeast) return undefined;
  return `${namespace}/${name} has ${counted(length, 'instance')}, so self-preservation cannot trigger until it has ${guard.atLeast}`;
}
