/** What many routes of the HTTP API share. Only shapes are checked here: names and limits are the model's, for all protocols alike. */
import * as z from 'zod';

export const count = z.int().min(0);
export const time = count.describe('Milliseconds since 1970.');
export const revision = count.describe('Revision of the store.');
export const silent = z.array(z.string()).describe('Members that did not answer: what only they know is missing.');
export const nextPageToken = z.string().optional().describe('`pageToken` for the next page; absent on the last.');

export const Bytes = z
  .union(
    [z.strictObject({ text: z.string() }), z.strictObject({ hex: z.string() })],
    'must be {"text": …} or {"hex": …}',
  )
  .meta({ id: 'Bytes', description: 'Exact bytes: as text if they are UTF-8, else as hex.' });
export type Bytes = z.infer<typeof Bytes>;

export const Failure = z
  .object({
    reason: z.string().describe('What programs branch on; docs/reference/errors.md has them all.'),
    message: z.string(),
    metadata: z.record(z.string(), z.string()),
  })
  .meta({ id: 'Failure' });
export type Failure = z.infer<typeof Failure>;

export const reading = {
  stale: z.boolean().optional().describe('Read what this member has, also without a majority.'),
};

export const paging = {
  limit: z.int().min(1).max(1000).optional().describe('Of one page; 100 by default.'),
  pageToken: z.string().optional(),
};

export const writing = {
  requestId: z.string().optional().describe('A write that is repeated with the same id counts once.'),
};

export const ifVersion = count.optional().describe('Only if this is the current version; 0: only if there is none.');
export const author = z.string().optional().describe('Who does it. A caller with a name needs none.');

export const Written = z.object({ revision });
export const Merged = z.object({
  name: z.string(),
  removed: z.array(z.string()).describe('What a null has removed.'),
  springDiffers: z
    .array(z.string())
    .optional()
    .describe('Properties that Spring would read differently from the separate files.'),
});
export type Merged = z.infer<typeof Merged>;

export const Published = z.object({
  revision,
  version: count,
  merged: z.array(Merged).optional().describe('The layered documents that were published with it.'),
});
