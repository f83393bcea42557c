/**
 * Compacts a tenant early when old revisions are filling its byte quota, so that it is not locked out for the whole
 * retention period. Its most recent history stays, and other tenants keep all of theirs.
 */
import type { ClusterTime, Revision } from '../base/ids.js';
import { limits } from '../base/limits.js';
import type { Log } from '../base/log.js';
import type { CompactCommand } from '../core/machine/commands/compact.js';
import { nameOfHistory, type TenantHistory } from '../core/machine/quotas/history-floors.js';
import { type HistoryPart, historyParts } from '../core/machine/quotas/key-location.js';
import type { StorageAccount } from '../core/machine/quotas/table.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import { quotaOwnerText } from '../core/model/quota.js';
import { RetentionWindow } from './retention.js';

/** A tenant's early compactions are logged at most this often. */
const logEveryMs = 60_000;
const runbook = 'docs/operations/runbook.md#tenant-quota';

export class QuotaCompaction {
  private readonly recent = new RetentionWindow(limits.tenantHistoryMs);
  /** The floors that have been logged, by tenant. */
  private logged = new Map<string, { readonly revision: Revision; readonly at: number }>();
  private nextReport = 0;

  /**
   * Call periodically on every member.
   * @param now monotonic time. Unlike cluster time, it also advances while a rejected client waits.
   * @returns the revision to compact to, if a compaction is due
   */
  sample(machine: StateMachine, now: number): Revision | undefined {
    const old = this.recent.sample(now as ClusterTime, machine.revision, machine.compactedRevision);
    return old !== undefined && dueHistories(machine, old).length > 0 ? old : undefined;
  }

  /** Returns the commands for a compaction that is due. */
  commands(machine: StateMachine, revision: Revision): CompactCommand[] {
    return dueHistories(machine, revision).map((tenant) => ({ kind: 'compact', revision, tenant }));
  }

  /** Logs the tenants that have been compacted early, by the leader or by the state machine. Call periodically. */
  report(machine: StateMachine, now: number, log: Log): void {
    if (now < this.nextReport) return;
    this.nextReport = now + 1_000;
    const logged: typeof this.logged = new Map();
    for (const floor of machine.floors.all(({ isRemoval }) => !isRemoval)) {
      const { scope, name, part, revision } = floor;
      const known = this.logged.get(nameOfHistory(floor));
      const isNews = !known || (revision > known.revision && now - known.at >= logEveryMs);
      logged.set(nameOfHistory(floor), isNews ? { revision, at: now } : known);
      if (isNews)
        log.warn(
          { scope, owner: name, part, revision, runbook },
          `compacted the history of ${quotaOwnerText(floor)} early, because old revisions were filling its bytes quota`,
        );
    }
    this.logged = logged;
  }
}

function dueHistories(machine: StateMachine, revision: Revision): TenantHistory[] {
  return machine.quotas.storageAccounts().flatMap((account) =>
    historyParts.flatMap((part) => {
      if (!needsCompaction(account, part)) return [];
      const history = { scope: account.scope, name: account.name, part };
      const floor = machine.floors.get(history);
      return floor && (floor.revision >= revision || floor.cursor !== undefined) ? [] : history;
    }),
  );
}

/** Compares the old revisions with the free space, not with the quota, because one large write may need all of it. */
function needsCompaction({ limits, usage }: StorageAccount, part: HistoryPart): boolean {
  if (limits.bytes === undefined) return false;
  const used = part === 'data' ? usage.chargedBytes : usage.bytes;
  return usage.compactableIn(part) > Math.max(0, limits.bytes - used) / 2;
}
