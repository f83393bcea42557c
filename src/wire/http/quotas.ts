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
