import * as z from 'zod';
import { Bytes, count, ifVersion, revision, time } from './common.js';
import { Layer, layering } from './config-rules.js';

export const DocumentSummary = z
  .object({
    namespace: z.string(),
    key: z.string(),
    version: count,
    revision,
    release: count.optional().describe('It is not for all: this release has it, or was taken back.'),
    deleted: z.boolean().describe('This version records a deletion.'),
    contentType: z.string(),
    size: count,
    layers: z.array(Layer).optional().describe('What it was merged from; absent if it is not layered.'),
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

export const DocumentChange = z
  .strictObject({
    key: z.string(),
    value: Bytes.optional(),
    contentType: z.string().optional(),
    secret: z.boolean().optional(),
    ...layering,
    delete: z.literal(true).optional().describe('Instead of a value.'),
    ifVersion,
  })
  .meta({ id: 'DocumentChange' });
export type DocumentChange = z.infer<typeof DocumentChange>;
