import * as z from 'zod';
import { count, silent } from './common.js';

const texts = z.array(z.string()).readonly();

export const ProtectionRow = z
  .object({
    kind: z
      .string()
      .describe(
        '`service`, `consumers` (without a service), `anonymous` (without a consumer identity), `sync`, `job` or `unnamed jobs`.',
      ),
    name: z
      .string()
      .describe("`namespace/service`, a sync's or job's consumer name, or otherwise the documents' namespace."),
    readers: count.describe('Number of connected readers.'),
    documents: texts.describe('At most 20 of the documents that they read.'),
    documentCount: count,
    policies: texts.describe('The release policies of those documents, as `namespace/pattern`.'),
    withoutPolicy: count.describe('Number of documents without a policy.'),
    signals: texts.describe(
      '`requests`, `metrics`, `job runs` and `health check`, as far as canary analysis would have them.',
    ),
    outcomes: texts.optional().describe('What they report about requests: `failed`, `refused`, `hung` and `duration`.'),
    nextStep: z.string().describe('The most useful improvement. Empty if none is left.'),
  })
  .meta({ id: 'ProtectionRow' });
export type ProtectionRow = z.infer<typeof ProtectionRow>;

export const Protection = z.object({
  rows: z.array(ProtectionRow).readonly().describe('At most 2,000, by name. Services that read no document come last.'),
  silent: silent.readonly(),
  truncated: z.boolean().describe('There are too many documents, readers or services to cover them all.'),
});
