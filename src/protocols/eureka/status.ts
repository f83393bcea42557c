/** Eureka's instance statuses, and their mapping to the registry's. */
import { QuorateError } from '../../base/errors.js';
import { defaultStatus, type StatusName } from '../../core/model/instance-status.js';
import { shown } from '../../core/model/validate.js';

export const statuses = ['UP', 'DOWN', 'STARTING', 'OUT_OF_SERVICE', 'UNKNOWN'] as const;
export type Status = (typeof statuses)[number];

export function toNative(status: Status): StatusName {
  if (status === 'OUT_OF_SERVICE') return 'DRAINING';
  return status === 'UNKNOWN' ? 'DOWN' : status;
}

export function fromNative(name: StatusName = defaultStatus): Status {
  return name === 'DRAINING' ? 'OUT_OF_SERVICE' : name;
}

/** @throws QuorateError INVALID_FIELD */
export function readStatus(text: string): Status {
  const status = statuses.find((each) => each === text.toUpperCase());
  if (status) return status;
  throw new QuorateError('INVALID_FIELD', `the status ${shown(text)} must be one of ${statuses.join(', ')}`);
}

/**
 * Returns the effective override, if any. In Eureka UNKNOWN means no override, and an override of UP restricts nothing.
 */
export function statusOverrideOf(overriddenStatus: Status | undefined): Status | undefined {
  return overriddenStatus === 'UNKNOWN' || overriddenStatus === 'UP' ? undefined : overriddenStatus;
}

export function countStatuses(instances: readonly { readonly status: Status }[]): Map<Status, number> {
  const counts = new Map<Status, number>();
  for (const { status } of instances) counts.set(status, (counts.get(status) ?? 0) + 1);
  return counts;
}

/**
 * Computes `apps__hashcode`, such as `DOWN_1_UP_7_`. A client whose own hash differs after applying a delta fetches the
 * full registry.
 */
export function hashOf(counts: ReadonlyMap<Status, number>): string {
  return [...counts]
    .map(([status, count]) => `${status}_${count}_`)
    .sort()
    .join('');
}
