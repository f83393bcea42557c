import * as z from 'zod';
import { authenticatedUser, Bytes, commit, count, ifVersion, revision, time } from './common.js';
import { Layer, layering } from './config-rules.js';

export const DocumentSummary = z
  .object({
    namespace: z.string(),
    key: z.string(),
    version: count,
    revision,
    release: count
      .optional()
      .describe(
        'The canary release that this version belongs to, if it is in progress or was rolled back. Absent for a stable version.',
      ),
    first: z
      .boolean()
      .optional()
      .describe('In a history: the document had no earlier version. Its number can be above 1.'),
    deleted: z.boolean().describe('This version records a deletion.'),
    contentType: z.string(),
    size: count,
    layers: z
      .array(Layer)
      .optional()
      .describe('The layers that this version was merged from. Absent if it is not layered.'),
    secret: z.boolean().optional().describe('The value is stored encrypted, and its size is reported as 0.'),
    forgotten: z.boolean().optional().describe('This version was redacted.'),
    author: z.string(),
    user: authenticatedUser,
    commit,
    rollbackTo: count.optional().describe('The version that this one restores, if it is a rollback.'),
    comment: z.string(),
    publishedAtMs: time,
  })
  .meta({ id: 'DocumentSummary' });
export type DocumentSummary = z.infer<typeof DocumentSummary>;

export const Document = DocumentSummary.extend({
  value: Bytes,
  withheld: z.boolean().optional().describe('The document is a secret, and its value is omitted.'),
}).meta({ id: 'Document' });
export type Document = z.infer<typeof Document>;

export const DocumentChange = z
  .strictObject({
    key: z.string(),
    value: Bytes.optional(),
    contentType: z.string().optional(),
    secret: z.boolean().optional(),
    ...layering,
    delete: z.literal(true).optional().describe('Delete the document instead of setting a value.'),
    ifVersion,
  })
  .meta({ id: 'DocumentChange' });
export type DocumentChange = z.infer<typeof DocumentChange>;

export const FoundDocument = z
  .object({
    namespace: z.string(),
    key: z.string(),
    version: count,
    layered: z.boolean().describe('The document has layers, and the lines are those of its merged value.'),
    lines: z
      .array(z.object({ line: count, before: z.string(), match: z.string(), after: z.string() }))
      .describe('The first 10 matching lines, each split around its first match. Long lines are shortened.'),
    moreLines: z.boolean().describe('Further lines match.'),
  })
  .meta({ id: 'FoundDocument' });
export type FoundDocument = z.infer<typeof FoundDocument>;
