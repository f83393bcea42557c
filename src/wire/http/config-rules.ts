/** Schemas, layers and the settings of namespaces. */

import * as z from 'zod';
import { count, revision } from './common.js';

export const SchemaSummary = z
  .object({ namespace: z.string(), pattern: z.string().describe('A key, or a prefix and `*`.'), revision })
  .meta({ id: 'SchemaSummary' });
export type SchemaSummary = z.infer<typeof SchemaSummary>;

const merge = z.enum(['patch', 'spring']).optional();

export const Layer = z.object({ namespace: z.string(), key: z.string(), version: count }).meta({ id: 'Layer' });

export const Source = z
  .object({
    version: count,
    layers: z.array(Layer).describe('The lowest first; none if the document is not layered.'),
    own: z.string().describe('What it lays over them.'),
    merge: merge.describe('The merge rules; absent for `patch`.'),
    origins: z.array(z.object({ path: z.string(), value: z.string(), name: z.string(), version: count })),
    dependents: z.array(z.string()).describe('Documents that name it as a layer.'),
  })
  .meta({ id: 'Source' });
export type Source = z.infer<typeof Source>;

export const layering = {
  part: z
    .enum(['own', 'whole'])
    .optional()
    .describe('What the value is of a layered document; `whole` ends the layering.'),
  layers: z
    .array(z.string())
    .optional()
    .describe('`namespace/key` of what it builds on from now on, the lowest first.'),
  merge: merge.describe(
    'The merge rules from now on. By default a layered document keeps its rules, and any other takes those of its namespace.',
  ),
};

export const NamespaceSettings = z
  .object({
    checkForm: z.boolean().describe('JSON, YAML and TOML must be well-formed, also without a schema.'),
    approvals: z.uint32().describe('Above 0, documents change only by proposals that so many other people approve.'),
    merge: merge.describe('The merge rules of documents that get their first layers from now on; absent for `patch`.'),
  })
  .meta({ id: 'NamespaceSettings' });
export type NamespaceSettings = z.infer<typeof NamespaceSettings>;
