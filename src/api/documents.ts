import * as z from 'zod';
import { Bytes, count, revision, time } from './common.js';

export const DocumentSummary = z
  .object({
    namespace: z.string(),
    key: z.string(),
    version: count,
    revision,
    deleted: z.boolean().describe('This version records a deletion.'),
    contentType: z.string(),
    size: count,
    secret: z.boolean().optional().describe('It is kept sealed; its size is given as 0.'),
    forgotten: z.boolean().optional().describe('This version was emptied.'),
    author: z.string(),
    comment: z.string(),
    publishedAtMs: time,
  })
  .meta({ id: 'DocumentSummary' });
export type DocumentSummary = z.infer<typeof DocumentSummary>;

export const Document = DocumentSummary.extend({
  value: Bytes,
  withheld: z.boolean().optional().describe('A secret without its value.'),
}).meta({ id: 'Document' });
export type Document = z.infer<typeof Document>;
