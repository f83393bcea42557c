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
    author: z.string(),
    comment: z.string(),
    publishedAtMs: time,
  })
  .meta({ id: 'DocumentSummary' });
export type DocumentSummary = z.infer<typeof DocumentSummary>;

export const Document = DocumentSummary.extend({ value: Bytes }).meta({ id: 'Document' });
export type Document = z.infer<typeof Document>;
