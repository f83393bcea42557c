/**
 * Compacts early when old revisions are filling a tenant's byte quota, so that a tenant is not locked out for the whole
 * retention period. A compaction affects every tenant, so the most recent history always stays.
 */
import type { ClusterTime, Revision } from '../base/ids.js';
import { limits } from '../base/limits.js';
import type { StorageAccount } from '../core/machine/quotas/table.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import { Retention } from './retention.js';

export class QuotaCompaction {
  private readonly recent = new Retention(limits.tenantHistoryMs);

  /**
   * Call periodically on every member.
   * @param now monotonic time. Unlike cluster time, it also advances while a rejected client waits.
   * @returns the revision to compact to, if a compaction is due
   */
  sample(machine: StateMachine, now: number): Revision | undefined {
    const old = this.recent.sample(now as ClusterTime, machine.revision, machine.compactedRevision);
    if (old === undefined || machine.compacting) return undefined;
    return machine.quotas.storageAccounts().some(needsCompaction) ? old : undefined;
  }
}

/** Compares the old revisions with the free space, not with the quota, because one large write may need all of it. */
function needsCompaction({ limits, usage }: StorageAccount): boolean {
  return limits.bytes !== undefined && usage.compactableBytes > Math.max(0, limits.bytes - usage.bytes) / 2;
}
