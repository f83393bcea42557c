import * as z from 'zod';
import { AuditEntry } from './access.js';
import { Bytes, count, revision } from './common.js';
import { Lease } from './services.js';

export const KeyValue = z
  .object({
    key: Bytes,
    value: Bytes,
    size: count.describe('Of the whole value.'),
    cut: z.boolean().describe('`value` is only its beginning.'),
    version: count,
    createRevision: revision,
    revision,
    lease: Lease.optional(),
  })
  .meta({ id: 'KeyValue' });
export type KeyValue = z.infer<typeof KeyValue>;

export const KeyDetails = z.object({
  revision,
  compactedRevision: revision,
  current: KeyValue,
  earlier: z.array(KeyValue).describe('Newest first, back to its creation or the last compaction; at most 20, cut.'),
  writes: z
    .array(AuditEntry)
    .describe('Who wrote these revisions and when, as far as the recent audit has it and the caller may read that.'),
});
export type KeyDetails = z.infer<typeof KeyDetails>;
