import { amountsOf } from '../../../base/quotas/quotas.js';
import { ownerUsageOf } from '../../../base/quotas/usage.js';
import type { Quota } from '../../../wire/http/quotas.js';
import { type ChangeQuotaResponse, quotaService } from '../../../wire/proto/gen/quorate.js';
import { onListQuotas, onRemoveQuota, onSetQuota } from '../quotas.js';
import { onUsage } from '../usage.js';
import { readOf } from './fields.js';
import { native, type RouteHandlers } from './router.js';

export const quotaRoutes = {
  'GET /quotas': native(
    quotaService.list,
    onListQuotas,
    (input) => ({ read: readOf(input) }),
    ({ quotas }) => ({ quotas: quotas.map((quota) => quotaOf({ quota })) }),
  ),
  'GET /usage': native(
    quotaService.usage,
    onUsage,
    (input) => ({ ...input, read: readOf(input) }),
    ({ owners, omitted, silentMembers }) => ({ owners: owners.map(ownerUsageOf), omitted, silentMembers }),
  ),
  'PUT /quotas/{scope}': native(quotaService.set, onSetQuota, (input) => input, quotaOf),
  'DELETE /quotas/{scope}': native(quotaService.remove, onRemoveQuota, (input) => input, quotaOf),
} satisfies Partial<RouteHandlers>;

function quotaOf({ quota }: Pick<ChangeQuotaResponse, 'quota'>): Quota {
  const { scope = '', name = '', limits, used } = quota ?? {};
  return { scope, name, limits: amountsOf(limits), used: amountsOf(used) };
}
