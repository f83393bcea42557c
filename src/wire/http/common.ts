/**
 * Schemas shared by many HTTP routes. They check only shapes; the model validates names and limits for all protocols.
 */
import * as z from 'zod';

export const count = z.int().min(0);
export const time = count.describe('Unix time in milliseconds.');
export const revision = count.describe('Revision of the store.');
export const silent = z
  .array(z.string())
  .describe('Members that did not respond. Their data is missing from the result.');
export const nextPageToken = z.string().optional().describe('`pageToken` for the next page; absent on the last.');

export const Bytes = z
  .union(
    [z.strictObject({ text: z.string() }), z.strictObject({ hex: z.string() })],
    'must be {"text": …} or {"hex": …}',
  )
  .meta({ id: 'Bytes', description: 'Binary-safe data: `text` if it is valid UTF-8, otherwise `hex`.' });
export type Bytes = z.infer<typeof Bytes>;

export const Failure = z
  .object({
    reason: z.string().describe('A stable, machine-readable error reason; see docs/reference/errors.md.'),
    message: z.string(),
    metadata: z.record(z.string(), z.string()),
  })
  .meta({ id: 'Failure' });
export type Failure = z.infer<typeof Failure>;

export const readParams = {
  stale: z.boolean().optional().describe('Allow a stale read from this member, which works without a quorum.'),
};

export const pageParams = {
  limit: z.int().min(1).max(1000).optional().describe('Page size. Default: 100.'),
  pageToken: z.string().optional(),
};

export const writeParams = {
  requestId: z
    .string()
    .optional()
    .describe('An idempotency key: a write that is retried with the same ID is applied once.'),
};

export const ifVersion = count
  .optional()
  .describe('Write only if this is the current version. 0 means only if none exists.');
export const author = z
  .string()
  .optional()
  .describe('The author of the change. Not needed if the caller is authenticated.');
export const commit = z
  .string()
  .optional()
  .describe('The Git commit that the change comes from, followed by `-dirty` if it has uncommitted changes.');
export const authenticatedUser = z
  .string()
  .optional()
  .describe('The authenticated user, as recorded by the cluster. Absent if the caller was anonymous.');

export const Written = z.object({ revision });
export const Merged = z.object({
  name: z.string(),
  removed: z.array(z.string()).describe('Paths that a null value removed.'),
  springDiffers: z
    .array(z.string())
    .optional()
    .describe('Properties that Spring would read differently from the separate files.'),
  quotedKeys: z.array(z.string()).optional().describe('Paths of the YAML keys that became strings, such as numbers.'),
});
export type Merged = z.infer<typeof Merged>;

export const Published = z.object({
  revision,
  version: count,
  merged: z.array(Merged).optional().describe('The layered documents that were published along with this change.'),
});
