/** Finds the records that belong to a namespace, for its removal. */
import type { RangeSet } from '../../../base/collections/range-set.js';
import type { Key } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import { ADMIN_OWNER_ROOT, namespaceOfResource, parseOwnerKey } from '../../model/ownership.js';
import { splitQuotaName, type TenantQuota } from '../../model/quota.js';
import type { KeySpace } from '../kv/key-space.js';
import { historyRangesOf } from '../quotas/key-location.js';
import type { QuotaTable } from '../quotas/table.js';
import type { UsageView } from '../views.js';

/** Returns the keys that count toward the namespace. */
export function keysOfNamespace(name: string): RangeSet {
  const owner = { scope: 'namespace', name } as const;
  return historyRangesOf(owner, 'data').union(historyRangesOf(owner, 'services'));
}

/** Returns the ownership records of the namespace's settings, policies and quotas, which do not count toward it. */
export function adminOwnerKeys({ index }: KeySpace, namespace: string): Key[] {
  const found: Key[] = [];
  for (const name of [namespace, `namespace ${namespace}`]) {
    const { key: from, end } = prefixRange((ADMIN_OWNER_ROOT + name) as Key);
    index.scan(from, end, (key, { live }) => {
      const resource = live ? parseOwnerKey(key) : undefined;
      if (resource && namespaceOfResource(resource) === namespace) found.push(key);
      return true;
    });
  }
  return found;
}

/** Returns the quotas of the namespace and of its prefixes. */
export function quotasOfNamespace(quotas: Pick<QuotaTable, 'all'>, namespace: string): TenantQuota[] {
  return quotas
    .all()
    .filter(({ scope, name }) => scope === 'namespace' && splitQuotaName(name).namespace === namespace);
}

export function hasRecords(usage: UsageView, namespace: string): boolean {
  return (usage.namespaces.get(namespace)?.lastingBytes ?? 0) > 0;
}
