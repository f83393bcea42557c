/** Warns when a namespace, key prefix or user nears one of its quotas. */
import type { Component } from '../../base/components.js';
import { ANONYMOUS } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import { type QuotaLimits, type QuotaResource, type QuotaTarget, quotaResources } from '../../base/quotas/quotas.js';
import { nearQuotaShare } from '../../base/quotas/usage.js';
import { quotaOwnerText, type TenantQuota } from '../../core/model/quota.js';
import type { Calls } from '../call/calls.js';
import { rateWindowMs } from './rate.js';

/** An owner is warned about again only after it has fallen below this share. */
const rearmShare = 0.7;
const maxWarningsPerCheck = 20;

export interface QuotaLevel extends QuotaTarget {
  readonly resource: QuotaResource;
  readonly used: number;
  readonly max: number;
}

/** Returns how much of each limit is in use, as this member sees it. Limits of 0 are left out. */
export function quotaLevels({ replica, meters }: Pick<Calls, 'replica' | 'meters'>): QuotaLevel[] {
  const { quotas, auth } = replica.machine;
  if (quotas.size === 0) return [];
  const ofUsers = [ANONYMOUS, ...auth.users.all().map(({ id }) => id)].flatMap((user) => {
    const quota = quotas.ofCaller(user, 0);
    if (!quota) return [];
    const { watches, connections, writes } = meters.users.get(user) ?? {};
    const writesPerSecond = Math.round((writes?.recent ?? 0) / meters.recentSeconds);
    return levelsOf(quota, { ...quotas.usageOfUser(user), watches, connections, writesPerSecond });
  });
  return [...quotas.storageAccounts().flatMap((account) => levelsOf(account, account.usage)), ...ofUsers];
}

function levelsOf({ scope, name, limits }: TenantQuota, usage: QuotaLimits): QuotaLevel[] {
  return quotaResources.flatMap((resource) => {
    const max = limits[resource];
    return max ? { scope, name, resource, used: usage[resource] ?? 0, max } : [];
  });
}

export class QuotaMonitor implements Component {
  readonly waitsUntilCurrent = true;
  readonly periodic = {
    everyMs: rateWindowMs,
    run: () => this.calls.requests.attempt('quota warnings', () => this.check()),
  };
  private warned = new Set<string>();

  constructor(
    private readonly calls: Pick<Calls, 'replica' | 'meters' | 'requests'>,
    private readonly log: Log,
  ) {}

  check(): void {
    const warned = new Set<string>();
    let warnings = 0;
    for (const level of quotaLevels(this.calls)) {
      const { scope, name, resource, used, max } = level;
      const id = `${resource} ${scope} ${name}`;
      if (this.warned.has(id)) {
        if (used >= rearmShare * max) warned.add(id);
      } else if (used >= nearQuotaShare * max && warnings++ < maxWarningsPerCheck) {
        warned.add(id);
        this.log.warn(
          { scope, owner: name, resource, used, max, runbook: 'docs/operations/runbook.md#tenant-quota' },
          `the ${resource} quota of ${quotaOwnerText(level)} is ${Math.floor((100 * used) / max)}% used`,
        );
      }
    }
    this.warned = warned;
  }
}
