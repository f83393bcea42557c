import * as z from 'zod';
import { AuditEntry } from './access.js';
import { Bytes, count, revision } from './common.js';
import { Lease } from './services.js';

export const KeyValue = z
  .object({
    key: Bytes,
    value: Bytes,
    size: count.describe('Size of the complete value.'),
    cut: z.boolean().describe('`value` is truncated.'),
    version: count,
    createRevision: revision,
    revision,
    lease: Lease.optional(),
  })
  .meta({ id: 'KeyValue' });
export type KeyValue = z.infer<typeof KeyValue>;

export const ifRevision = revision
  .optional()
  .describe("Write only if this is the key's `revision`. 0 means only if the key does not exist.");

export const KeyDetails = z.object({
  revision,
  compactedRevision: revision,
  current: KeyValue,
  readOnly: z.string().optional().describe('Why the caller cannot change the key. Absent if it can.'),
  mayDelete: z.boolean(),
  consul: z
    .object({ flags: z.string().describe('An unsigned 64-bit integer.'), locked: z.boolean() })
    .optional()
    .describe('Present if a Consul client has set flags on the key or locked it.'),
  earlier: z
    .array(KeyValue)
    .describe(
      'Up to 20 earlier versions since the creation of the key or the last compaction, newest first, with truncated values.',
    ),
  writes: z.array(AuditEntry).describe('Recent audit log entries for these revisions, if the caller may read them.'),
});
export type KeyDetails = z.infer<typeof KeyDetails>;
