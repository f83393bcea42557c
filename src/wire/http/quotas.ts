import * as z from 'zod';
import { count } from './common.js';

const amount = count.optional();

export const QuotaAmounts = z
  .strictObject({
    bytes: amount.describe('The size of the data, including history.'),
    documents: amount,
    instances: amount,
    leases: amount,
    sessions: amount.describe('Consul and ZooKeeper sessions.'),
    proposals: amount.describe('Open proposals.'),
    watches: amount.describe('On each member.'),
    connections: amount.describe('On each member.'),
    writesPerSecond: amount.describe('On each member.'),
  })
  .meta({ id: 'QuotaAmounts' });

export const quotaName = z
  .string()
  .optional()
  .describe('A namespace (`prod`), a part of one (`prod/web/`), a raw key prefix or a user name.');
export const unsetLimits = z.array(QuotaAmounts.keyof()).optional().describe('The limits to remove.');

export const Quota = z
  .object({
    scope: z.string().describe('`namespace`, `prefix`, `default-namespace`, `user`, `anonymous` or `default-user`.'),
    name: z.string(),
    limits: QuotaAmounts,
    used: QuotaAmounts,
  })
  .meta({ id: 'Quota' });
export type Quota = z.infer<typeof Quota>;

const measure = z.enum([
  'memoryBytes',
  'diskBytes',
  'historyBytes',
  'keys',
  'documents',
  'instances',
  'leases',
  'sessions',
  'proposals',
  'watches',
  'connections',
  'requestsPerSecond',
  'writesPerSecond',
]);

export const usageParams = {
  by: z.enum(['namespace', 'prefix', 'user']).optional().describe('Report only one kind of owner.'),
  sort: measure.optional().describe('Default: `diskBytes`, and then `requestsPerSecond`.'),
  limit: amount.describe('The maximum number of namespaces, of prefixes and of users. Default: 100.'),
  search: z.string().optional().describe('Only the owners whose name contains this text, in any case.'),
  nearQuotaFirst: z.boolean().optional().describe('List the owners that use at least 80% of a quota first.'),
};

const OwnerUsage = z
  .object({
    scope: z.string().describe('`namespace`, `prefix`, `other`, `user` or `anonymous`.'),
    name: z.string(),
    totals: z.partialRecord(measure, z.number().optional()).describe('The totals for the cluster.'),
    limits: QuotaAmounts.describe('The limits that apply, including defaults.'),
    used: QuotaAmounts.describe('The amounts that count toward the limits. Per-member ones are those of the busiest.'),
  })
  .meta({ id: 'OwnerUsage' });

export const Usage = z.object({
  owners: z.array(OwnerUsage),
  omitted: count.describe('The number of owners beyond the limit.'),
  silentMembers: z.array(z.string()).describe('The members whose watches, connections and rates are missing.'),
});
