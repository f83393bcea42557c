import * as z from 'zod';
import {
  amountsOf,
  type QuotaLimits,
  type QuotaTarget,
  quotaResources,
  quotaScopes,
} from '../../../base/quotas/quotas.js';
import { parseSize, sizeHelp } from '../../../base/text/size.js';
import { checkQuotaLimits, checkQuotaTarget } from '../../../core/model/quota.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import type { Cluster } from '../cluster.js';
import type { ResourceKind, Step } from '../resource-kind.js';
import { userKind } from './user.js';

const amount = z.int().min(0);
const size = z
  .string()
  .regex(/^\d{1,6}(?:KiB|MiB|GiB)$/, `must be ${sizeHelp}`)
  .transform(parseSize);
const spec: z.ZodType<QuotaLimits> = z.strictObject({
  ...Object.fromEntries(quotaResources.map((resource) => [resource, amount.optional()])),
  bytes: z.union([amount, size], `must be a number of bytes, or ${sizeHelp}`).optional(),
});

export const quotaKind: ResourceKind<QuotaLimits, QuotaLimits> = {
  kind: 'quota',
  section: 'quotas',
  description: 'Quotas by scope and name, such as "namespace prod", "user ci" or "default-user".',
  spec,
  hasDefaults: true,
  checkName(name) {
    const canonical = nameOf(checkQuotaTarget(targetOf(name)));
    if (canonical !== name) throw new CommandError(`write the name as "${canonical}"`);
  },
  list: async (cluster) => (await readAll(cluster)).map(([name]) => name),
  read: readAll,
  desired(name, limits) {
    checkQuotaLimits(targetOf(name), limits);
    return amountsOf(limits);
  },
  // Limits are raised before the documents are published, and lowered afterward.
  laneOf: ({ name }) => name,
  steps({ name, current = {}, desired = {} }, { cluster }) {
    const limit = (limits: QuotaLimits, resource: keyof QuotaLimits) => limits[resource] ?? Number.POSITIVE_INFINITY;
    const step = (phase: Step['phase'], from: QuotaLimits, to: QuotaLimits): Step[] => {
      const changed = quotaResources.filter((each) => limit(from, each) < limit(to, each));
      const change = Object.fromEntries(changed.map((each) => [each, desired[each] ?? null]));
      return changed.length > 0 ? [{ phase, run: () => cluster.client.quotas.set(targetOf(name), change) }] : [];
    };
    return [...step('prepare', current, desired), ...step('finish', desired, current)];
  },
  async *validate(outcome) {
    if (outcome.changes(quotaKind).length + outcome.changes(userKind).length === 0) return;
    const users = await outcome.after(userKind);
    for (const name of outcome.declared(quotaKind)) {
      const target = targetOf(name);
      if (target.scope === 'user' && !users.has(target.name))
        yield { name, message: `user ${target.name} would not exist, so it cannot have a quota` };
    }
  },
};

async function readAll({ client }: Cluster) {
  return (await client.quotas.list()).map((quota) => [nameOf(quota), quota.limits] as const);
}

function nameOf({ scope, name }: { readonly scope: string; readonly name: string }): string {
  return name === '' ? scope : `${scope} ${name}`;
}

function targetOf(text: string): QuotaTarget {
  const scope = quotaScopes.find((each) => text === each || text.startsWith(`${each} `));
  if (!scope) throw new CommandError(`the name must start with one of ${quotaScopes.join(', ')}`);
  return { scope, name: text.slice(scope.length + 1) };
}
