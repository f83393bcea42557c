import { capacityOf, needsRemote } from '../../base/registry/capacity.js';
import { isRemote } from '../../base/registry/origin.js';
import type { InstanceRow } from './instance-row.js';

/** Counts a service's instances by status and by health. Zero counts are omitted. */
export function tallyOf({ instances }: { readonly instances: { values(): Iterable<InstanceRow> } }) {
  const statuses: Record<string, number> = {};
  const healths: Record<string, number> = {};
  /** Since when self-preservation has kept instances. */
  let sinceMs: number | undefined;
  for (const { status, health, healthChangedAtMs } of instances.values()) {
    statuses[status] = (statuses[status] ?? 0) + 1;
    healths[health] = (healths[health] ?? 0) + 1;
    if (health === 'SUSPECT') sinceMs = Math.min(sinceMs ?? healthChangedAtMs, healthChangedAtMs);
  }
  return { statuses, healths, guardingSinceMs: sinceMs ?? 0 };
}

/** Describes a service's remote instances. It is in failover if it has some, and too few healthy local ones. */
export function remoteTallyOf({ instances }: { readonly instances: { values(): Iterable<InstanceRow> } }) {
  const regions = new Set<string>();
  let remote = 0;
  for (const row of instances.values()) {
    if (row.origin && isRemote(row)) {
      remote++;
      regions.add(row.origin.name);
    }
  }
  return { remote, regions: [...regions].sort(), failover: remote > 0 && needsRemote(capacityOf(instances.values())) };
}
