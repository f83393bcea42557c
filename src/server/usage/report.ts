/** Combines the replicated usage, the members' own, and the quotas into one report. */
import { ANONYMOUS, keyOfText } from '../../base/ids.js';
import { amountsOf, type QuotaLimits } from '../../base/quotas/quotas.js';
import { groupOf, type OwnerUsage, type UsageMeasure, type UsageRow, usageMeasures } from '../../base/quotas/usage.js';
import { prefixRange } from '../../base/ranges.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type NamedGrant, need } from '../../core/model/grant.js';
import type { Permissions } from '../../core/model/permissions.js';
import { splitQuotaName } from '../../core/model/quota.js';
import { storageAmounts } from './stored-usage.js';

type Amounts = { [Measure in UsageMeasure]?: number };

interface Entry {
  readonly scope: string;
  readonly name: string;
  readonly totals: Amounts;
  /** The highest amount that one member reported. */
  readonly peaks: Amounts;
  limits: QuotaLimits;
}

const scopeZeros: Amounts = {
  memoryBytes: 0,
  diskBytes: 0,
  historyBytes: 0,
  leases: 0,
  watches: 0,
  requestsPerSecond: 0,
};
const zeros = {
  namespace: { ...scopeZeros, documents: 0, instances: 0 },
  prefix: { ...scopeZeros, keys: 0 },
  user: { watches: 0, connections: 0, requestsPerSecond: 0, writesPerSecond: 0 },
} satisfies Record<string, Amounts>;

/** Adds up rows by owner. The owners do not overlap. */
export function sumByOwner(rows: Iterable<UsageRow>): Map<string, Entry> {
  const entries = new Map<string, Entry>();
  for (const { scope, name, amounts } of rows) {
    const id = `${scope}/${name}`;
    const entry: Entry = entries.get(id) ?? {
      scope,
      name,
      totals: { ...zeros[groupOf({ scope })] },
      peaks: {},
      limits: {},
    };
    entries.set(id, entry);
    for (const measure of usageMeasures) {
      const amount = amounts[measure];
      if (typeof amount !== 'number') continue;
      entry.totals[measure] = (entry.totals[measure] ?? 0) + amount;
      entry.peaks[measure] = Math.max(entry.peaks[measure] ?? 0, amount);
    }
  }
  return entries;
}

/** Adds each owner's limits, and an entry for each quota on a part of a namespace or on a longer prefix. */
export function usageReport(machine: StateMachine, rows: Iterable<UsageRow>): OwnerUsage[] {
  const { quotas, auth } = machine;
  const entries = sumByOwner(rows);
  const unused = quotas
    .all()
    .flatMap((quota) => (quota.scope === 'namespace' ? { ...quota, usage: quotas.usageOfStorage(quota) } : []));
  // The accounts come last, because they include the defaults.
  for (const { scope, name, limits, usage } of [...unused, ...quotas.storageAccounts()]) {
    const id = `${scope}/${name}`;
    const totals: Amounts = {};
    Object.assign(totals, storageAmounts(scope, usage), { ...entries.get(id)?.totals, diskBytes: usage.bytes });
    entries.set(id, { scope, name, totals, peaks: {}, limits });
  }
  for (const entry of entries.values()) {
    const user = entry.scope === 'user' ? auth.users.get(entry.name)?.id : undefined;
    if (user !== undefined || entry.scope === 'anonymous')
      entry.limits = quotas.ofCaller(user ?? ANONYMOUS, 0)?.limits ?? {};
  }
  return [...entries.values()].map(ownerUsageOf);
}

function ownerUsageOf({ scope, name, totals, peaks, limits }: Entry): OwnerUsage {
  const { watches = 0, connections = 0, writesPerSecond = 0 } = peaks;
  const counted = {
    ...totals,
    bytes: totals.diskBytes,
    watches,
    connections,
    writesPerSecond: Math.round(writesPerSecond),
  };
  const used = Object.fromEntries(Object.entries(amountsOf(counted)).filter(([resource]) => resource in limits));
  for (const rate of ['requestsPerSecond', 'writesPerSecond'] as const)
    if (totals[rate] !== undefined) totals[rate] = Math.round(10 * totals[rate]) / 10;
  return { scope, name, totals, limits, used };
}

/**
 * A caller sees its own user, and the namespaces and prefixes in which it may read or write something. The `metrics`
 * permission shows everything, as /metrics does.
 */
export function isVisible(
  { scope, name }: Pick<OwnerUsage, 'scope' | 'name'>,
  permissions: Pick<Permissions, 'allows'>,
  userName: string | undefined,
): boolean {
  if (permissions.allows(need.metrics)) return true;
  const inSome = (...grants: NamedGrant[]): boolean => grants.some((grant) => permissions.allows(need.some(grant)));
  if (scope === 'prefix') {
    const { key, end } = prefixRange(keyOfText(name));
    return inSome(need.keys('read', key, end), need.keys('write', key, end));
  }
  if (scope === 'namespace') {
    const { namespace, prefix } = splitQuotaName(name);
    const documents = need.documents('read', namespace, prefix);
    return inSome(documents, { ...need.services('read', namespace), key: documents.key, end: documents.end });
  }
  return scope === 'user' ? name === userName : scope === 'anonymous' && userName === undefined;
}

/** Orders by a measure, largest first. Ties go by disk space, request rate, memory and name. */
export function largestFirst(measure: UsageMeasure): (a: OwnerUsage, b: OwnerUsage) => number {
  const measures = [measure, 'diskBytes', 'requestsPerSecond', 'memoryBytes'] as const;
  return (a, b) => {
    for (const each of measures) {
      const difference = (b.totals[each] ?? 0) - (a.totals[each] ?? 0);
      if (difference !== 0) return difference;
    }
    return a.name < b.name ? -1 : Number(a.name > b.name);
  };
}
