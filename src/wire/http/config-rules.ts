/** Types for schemas, layers and namespace settings. */

import * as z from 'zod';
import { count, revision } from './common.js';

export const SchemaSummary = z
  .object({ namespace: z.string(), pattern: z.string().describe('A key, or a prefix followed by `*`.'), revision })
  .meta({ id: 'SchemaSummary' });
export type SchemaSummary = z.infer<typeof SchemaSummary>;

const merge = z.enum(['patch', 'spring']).optional();

export const Layer = z.object({ namespace: z.string(), key: z.string(), version: count }).meta({ id: 'Layer' });

export const Source = z
  .object({
    version: count,
    layers: z.array(Layer).describe('The layers, lowest first. Empty if the document is not layered.'),
    own: z.string().describe('The values that the document applies on top of its layers.'),
    merge: merge.describe('The merge rules; absent for `patch`.'),
    origins: z.array(z.object({ path: z.string(), value: z.string(), name: z.string(), version: count })),
    dependents: z.array(z.string()).describe('Documents that use this one as a layer.'),
  })
  .meta({ id: 'Source' });
export type Source = z.infer<typeof Source>;

export const layering = {
  part: z
    .enum(['own', 'whole'])
    .optional()
    .describe(
      'For a layered document: `own` sets its own values, and `whole` sets the entire value and removes its layers.',
    ),
  layers: z.array(z.string()).optional().describe('The new layers as `namespace/key`, lowest first.'),
  merge: merge.describe(
    'The new merge rules. By default a layered document keeps its rules, and any other document uses those of its namespace.',
  ),
};

export const NamespaceSettings = z
  .object({
    checkForm: z.boolean().describe('Check the syntax of JSON, YAML and TOML documents, even without a schema.'),
    approvals: z
      .uint32()
      .describe(
        'If above 0, documents can only be changed through proposals with this many approvals from other people.',
      ),
    merge: merge.describe('The merge rules for documents that become layered from now on; absent for `patch`.'),
  })
  .meta({ id: 'NamespaceSettings' });
export type NamespaceSettings = z.infer<typeof NamespaceSettings>;
