/** Counts a service's local and remote instances, for the failover rule and for everything that reports a failover. */
import { conditionOf, isInService, type Vitals } from './condition.js';
import { type HasOrigin, isRemote } from './origin.js';
import { preferred } from './traffic.js';

export interface Capacity {
  /** Local instances that are UP and PASSING. */
  readonly healthy: number;
  /** Local instances that only self-preservation keeps in service. */
  readonly preserved: number;
  /** Local instances that are UP and have been healthy. */
  readonly established: number;
  /** True if the local instances alone would be in panic mode. */
  readonly panic: boolean;
  /** Remote instances that are in service. */
  readonly remote: number;
  /** The number of local instances that those stand in for, or 0 if it is unknown. */
  readonly replaced: number;
}

export function capacityOf(instances: Iterable<Vitals & HasOrigin>): Capacity {
  const counts = { healthy: 0, preserved: 0, established: 0, remote: 0, replaced: 0 };
  const local: Vitals[] = [];
  for (const instance of instances) {
    const condition = conditionOf(instance);
    if (!isRemote(instance)) {
      local.push(instance);
      if (condition === 'serving') counts.healthy++;
      if (condition === 'preserved') counts.preserved++;
      if (instance.status === 'UP' && condition !== 'starting' && !instance.neverPassed) counts.established++;
    } else if (isInService(condition)) {
      counts.remote++;
      counts.replaced = Math.max(counts.replaced, instance.origin?.replaces ?? 0);
    }
  }
  return { ...counts, panic: counts.healthy < local.length && preferred(local).panic };
}

/** Returns true if no local instance is healthy, or fewer than half are, counting those that have expired. */
export function needsRemote({ healthy, panic, replaced }: Capacity): boolean {
  return healthy === 0 || panic || 2 * healthy < replaced;
}
